risk_sources = files()
risk_io_sources = files('../risk_watch.c')
