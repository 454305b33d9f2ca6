cause_sources = files()
cause_io_sources = files('../cause_watch.c')
