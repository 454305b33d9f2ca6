foreach part : ['headers', 'promises', 'programs', 'portability']
  subdir(part)
endforeach
