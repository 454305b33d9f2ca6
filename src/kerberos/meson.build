# Sealing of PDUs with the keys of a Kerberos login, for both ends of a connection. The library's module links it too: no libsystemd.
kerberos_needs = [rpc_dep, gssapi_dep, nettle_dep]
kerberos_lib = static_library('kerberos', 'cipher.c', 'fips.c', 'seal.c', dependencies: kerberos_needs)
kerberos_dep = declare_dependency(link_with: kerberos_lib, dependencies: kerberos_needs)
