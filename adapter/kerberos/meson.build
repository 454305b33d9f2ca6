# The Kerberos part of libclusapi, which loads it at the first name of another machine.
kerberos_module = shared_module('clusport-kerberos', 'backoff.c', 'explain.c', 'login.c', 'tickets.c', name_prefix: '',
  dependencies: [kerberos_dep, dependency('krb5')],
  install: true, install_dir: kerberos_module_dir)
