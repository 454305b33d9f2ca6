# Sealing of PDUs with the keys of a Kerberos login, for both ends of a connection. The library's module links it too: no libsystemd.
kerberos_needs = [rpc_dep, gssapi_dep, nettle_dep]
kerberos_lib = static_library('kerberos', 'cipher.c', 'fips.c', 'seal.c', dependencies: kerberos_needs)
kerberos_dep = declare_dependency(link_with: kerberos_lib, dependencies: kerberos_needs)

# The Kerberos part of libclusapi, which loads it at the first name of another machine.
kerberos_module = shared_module('clusport-kerberos', 'client/backoff.c', 'client/explain.c', 'client/login.c', 'client/tickets.c',
  name_prefix: '', dependencies: [kerberos_dep, dependency('krb5')],
  install: true, install_dir: kerberos_module_dir)
