#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""impacket, with its own RPC, NDR and Kerberos, waits on a notification port of the service.

It needs two adaptations, which Adapted makes on the bytes of the connection: impacket does not sign headers, and it puts
a header of GSSAPI around its ticket, which MIT Kerberos refuses in DCE style."""

import hashlib
import hmac
import select
import struct
import sys
import unittest
from unittest import mock

import realm
from client import ALTER, BIND, REQUEST, RESPONSE, SIGNS_HEADER
from harness import BUILD, LIMIT, skip, until

try:
    from impacket.dcerpc.v5 import epm, rpcrt, transport
    from impacket.dcerpc.v5.dtypes import DWORD, LPWSTR, WSTR
    from impacket.dcerpc.v5.ndr import NDRCALL, NDRSTRUCT
    from impacket.krb5 import kerberosv5
    from impacket.spnego import SPNEGO_NegTokenInit
    from impacket.uuid import uuidtup_to_bin
except ImportError:
    skip("this test needs python3-impacket; tools/setup installs it")

realm.enter()
CMRP = uuidtup_to_bin(("b97db8b2-4c63-11cf-bff6-08002be23f2f", "3.0"))
GROUP_ADDED, KEY = 0x4000, 77
ERROR_ALREADY_EXISTS = 183
ACCEPTOR_SEAL, INITIATOR_SEAL = 22, 24  # the usages of keys in RFC 4121
make_token, finish_login = kerberosv5.getKerberosType1, kerberosv5.getKerberosType3


class Adapted(transport.TCPTransport):
    group, unread = 0, b""

    @staticmethod
    def make_bare_token(*arguments, **options):
        cipher, key, token = make_token(*arguments, **options)
        negotiation = SPNEGO_NegTokenInit(token)
        inner = negotiation["MechToken"]
        if inner[0] == 0x60:
            negotiation["MechToken"] = inner[inner.index(b"\x01\x00\x6e") + 2:]
        return cipher, key, negotiation.getData()

    def keep_key(self, *arguments):
        self.cipher, self.key, token = finish_login(*arguments)
        return self.cipher, self.key, token

    def convert_checksum(self, fragment, usage, to_signed_header):
        """Checks the checksum of a sealed fragment, and replaces it by the one with, or without, header and trailer."""
        token_at = len(fragment) - struct.unpack_from("<H", fragment, 10)[0]
        header, stub, trailer = fragment[:24], fragment[24:token_at - 8], fragment[token_at - 8:token_at]
        filler, checksum, confounder = fragment[token_at + 16:-28], fragment[-28:-16], fragment[-16:]
        encryption, integrity = (self.cipher.derive(self.key, struct.pack(">IB", usage, n)) for n in (0xAA, 0x55))
        plain = self.cipher.basic_decrypt(encryption, confounder + stub + filler)
        end = 16 + len(stub)
        sums = [hmac.digest(integrity.contents, text, hashlib.sha1)[:12]
                for text in (plain, plain[:16] + header + plain[16:end] + trailer + plain[end:])]
        assert checksum == sums[not to_signed_header]
        return fragment[:-28] + sums[to_signed_header] + confounder

    def send(self, data, *arguments, **options):
        if data[2] in (BIND, ALTER):
            data = data[:3] + bytes([data[3] | SIGNS_HEADER]) + data[4:20] + struct.pack("<I", self.group) + data[24:]
        elif data[2] == REQUEST:
            data = self.convert_checksum(data, INITIATOR_SEAL, True)
        super().send(data, *arguments, **options)

    def recv(self, forceRecv=0, count=0):
        if not self.unread:
            self.unread = super().recv(count=16)
            self.unread += super().recv(count=struct.unpack_from("<H", self.unread, 8)[0] - 16)
            if self.unread[2] == RESPONSE:
                self.unread = self.convert_checksum(self.unread, ACCEPTOR_SEAL, False)
        data, self.unread = (self.unread[:count], self.unread[count:]) if count else (self.unread, b"")
        return data


class Handle(NDRSTRUCT):
    structure = (("Data", '20s=b""'),)

    def getAlignment(self):
        return 4


STATUS = ("rpc_status", DWORD), ("result", DWORD)
OPENED = ("status", DWORD), ("rpc_status", DWORD), ("handle", Handle)
OPERATIONS = {
    "OpenCluster": (0, (), (("status", DWORD), ("handle", Handle))),
    "CreateGroup": (42, (("name", WSTR),), OPENED),
    "SetGroupName": (46, (("group", Handle), ("name", WSTR)), STATUS),
    "CreateNotify": (55, (), OPENED),
    "AddNotifyCluster": (57, (("port", Handle), ("cluster", Handle), ("filter", DWORD), ("key", DWORD)), STATUS),
    "GetNotify": (65, (("port", Handle),), (("key", DWORD), ("filter", DWORD), ("sequence", DWORD), ("name", LPWSTR), *STATUS)),
    "UnblockGetNotifyCall": (107, (("port", Handle),), (("result", DWORD),)),
}


def begin(connection, operation, **arguments):
    """Sends a request. Returns a function that waits for its results."""
    number, parameters, results = OPERATIONS[operation]
    request = type(operation, (NDRCALL,), {"structure": parameters})()
    for name, value in arguments.items():
        request[name] = value
    connection.call(number, request)
    return lambda: type(operation, (NDRCALL,), {"structure": results})(connection.recv())


def call(connection, operation, **arguments):
    return begin(connection, operation, **arguments)()


class Impacket(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.realm = realm.Realm()
        cls.addClassCleanup(cls.realm.close)
        cls.node = realm.Node(cls.realm, BUILD).start()
        # impacket cannot read the answers of an MIT KDC, so its cache has the ticket already. It takes any service's.
        cls.ccache = cls.realm.kinit("alice", "-S", f"{realm.SERVICE}/{cls.node.host}", name="impacket").removeprefix("FILE:")

    def connect(self, kind, group=0):
        t = kind(self.node.host, realm.PORT)
        t.group = group
        t.set_credentials("alice", "", realm.REALM)
        t.set_kerberos(True, self.node.address)
        t.set_connect_timeout(LIMIT)
        connection = t.get_dce_rpc()
        connection.set_auth_type(rpcrt.RPC_C_AUTHN_GSS_NEGOTIATE)
        connection.set_auth_level(rpcrt.RPC_C_AUTHN_LEVEL_PKT_PRIVACY)
        connection.connect()
        self.addCleanup(connection.disconnect)
        with mock.patch.dict("os.environ", KRB5CCNAME=self.ccache), \
                mock.patch.multiple(kerberosv5, getKerberosType1=Adapted.make_bare_token, getKerberosType3=getattr(t, "keep_key", finish_login)):
            return connection, rpcrt.MSRPCBindAck(connection.bind(CMRP).getData())["assoc_group"]

    def test_waits_on_a_port_and_is_told(self):
        waiter, group = self.connect(Adapted)
        other, _ = self.connect(Adapted, group)
        port = call(waiter, "CreateNotify")["handle"]
        cluster = call(waiter, "OpenCluster")["handle"]
        self.assertEqual(call(waiter, "AddNotifyCluster", port=port, cluster=cluster, filter=GROUP_ADDED, key=KEY)["result"], 0)
        results = begin(waiter, "GetNotify", port=port)
        self.assertEqual(call(other, "CreateGroup", name="web\0")["status"], 0)
        event = results()
        self.assertEqual((event["result"], event["key"], event["filter"], event["name"]), (0, KEY, GROUP_ADDED, "web\0"))

        results = begin(waiter, "GetNotify", port=port)

        def unblock():
            self.assertEqual(call(other, "UnblockGetNotifyCall", port=port)["result"], 0)
            return select.select([waiter.get_rpc_transport().get_socket()], [], [], 0)[0]
        until(unblock, "the end of the call")  # the other connection may be faster
        self.assertNotEqual(results()["result"], 0)

    def test_an_answer_ends_with_the_documented_code(self):
        connection, _ = self.connect(Adapted)
        call(connection, "CreateGroup", name="taken\0")
        group = call(connection, "CreateGroup", name="other\0")["handle"]
        begin(connection, "SetGroupName", group=group, name="taken\0")
        self.assertEqual(connection.recv(), struct.pack("<II", 0, ERROR_ALREADY_EXISTS))

    def test_unsigned_headers_are_refused(self):
        with self.assertRaises(rpcrt.DCERPCException):
            self.connect(transport.TCPTransport)
        self.node.wait_for_log("login_failed .*must sign the headers")

    def test_endpoint_mapper(self):
        self.assertEqual(epm.hept_map(self.node.address, CMRP, protocol="ncacn_ip_tcp"), f"ncacn_ip_tcp:{self.node.address}[{realm.PORT}]")
        with self.assertRaisesRegex(rpcrt.DCERPCException, "not_registered"):
            epm.hept_map(self.node.address, epm.MSRPC_UUID_PORTMAP, protocol="ncacn_ip_tcp")
        self.assertEqual([epm.PrintStringBinding(entry["tower"]["Floors"]) for entry in epm.hept_lookup(self.node.address)],
                         [f"ncacn_ip_tcp:{self.node.address}[{realm.PORT}]"])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], warnings="ignore")  # impacket leaves sockets open
