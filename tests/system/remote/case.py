# SPDX-License-Identifier: MIT
"""What the tests with client.py share: a realm with one node for each class, and a few operations."""

import os
import socket
import struct
import unittest

import realm
from client import BIND_ACK, RESPONSE, Client, Refused, pdu, string
from harness import BUILD, LIMIT

OPEN_CLUSTER, GET_CLUSTER_NAME, CREATE_GROUP, CREATE_NOTIFY, ADD_NOTIFY_CLUSTER, GET_NOTIFY = 0, 3, 42, 55, 57, 65
READ_JOURNAL, LIST_PORTS, FOLLOW_JOURNAL, SPEAK_FOR = 1, 4, 11, 31  # operations of the private interface
GROUP_ADDED = 0x4000


def status_of(answer):
    return struct.unpack("<I", answer[-4:])[0]


def create_group(client, name):
    """Returns the status."""
    return struct.unpack_from("<I", client.call(CREATE_GROUP, string(name)))[0]


def open_port(client):
    """Returns the handle of a notification port for new groups."""
    cluster, port = client.call(OPEN_CLUSTER)[4:24], client.call(CREATE_NOTIFY)[8:28]
    assert status_of(client.call(ADD_NOTIFY_CLUSTER, port + cluster + struct.pack("<II", GROUP_ADDED, 1))) == 0
    return port


def descriptors(node):
    """Returns how many files its clusport-remote has open."""
    return len(os.listdir(f"/proc/{node.remote.pid}/fd"))


def response(stub, context=1, call=2):
    return pdu(RESPONSE, struct.pack("<IHH", len(stub), context, 0) + stub, call=call)


def read_fragment(connection):
    header = connection.recv(16, socket.MSG_WAITALL)
    return header + connection.recv(struct.unpack_from("<H", header, 8)[0] - 16, socket.MSG_WAITALL)


ADMITTED = pdu(BIND_ACK, b"") + response(bytes(4))


class RemoteTest(unittest.TestCase):
    """self.admin is alice's connection to self.node. It must still work at the end of each test."""

    @classmethod
    def setUpClass(cls):
        cls.realm = realm.Realm()
        cls.addClassCleanup(cls.realm.close)
        cls.node = realm.Node(cls.realm, BUILD).start()

    def setUp(self):
        self.admin = self.connect().log_in()

    def tearDown(self):
        self.assert_works(self.admin)

    def add_node(self, number, **options):
        node = realm.Node(self.realm, BUILD, number, **options)
        self.addCleanup(node.close)
        return node

    def add_remote(self, *options, number=2, **start):
        """Starts another clusport-remote for the service of self.node."""
        node = self.add_node(number)
        node.socket = self.node.socket
        node.start_remote(*options, **start)
        return node

    def add_scripted_service(self, backlog=8):
        """Starts a clusport-remote whose service is the test. Returns its node, and the listening socket."""
        node, service = self.add_node(2), socket.socket(socket.AF_UNIX)
        self.addCleanup(service.close)
        service.bind(node.socket)
        os.chmod(node.socket, 0o777)
        service.listen(backlog)
        service.settimeout(LIMIT)
        node.start_remote("--log-level", "debug")
        return node, service

    def accept_login(self, service, client):
        """Returns the service's end of the client's connection, and the bind and the SpeakFor that have arrived there."""
        client.send(client.bind())
        connection = service.accept()[0]
        self.addCleanup(connection.close)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", LIMIT, 0))
        return connection, read_fragment(connection), read_fragment(connection)

    def connect(self, node=None, **options):
        client = Client(node or self.node, **options)
        self.addCleanup(client.close)
        return client

    def refusal(self, function, *arguments):
        with self.assertRaises(Refused) as caught:
            function(*arguments)
        return caught.exception

    def assert_works(self, client):
        self.assertIn(realm.CLUSTER.encode("utf-16-le"), client.call(GET_CLUSTER_NAME))

    def assert_closed(self, client):
        self.assertRaises((EOFError, ConnectionError), client.read, 1)
