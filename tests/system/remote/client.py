# SPDX-License-Identifier: MIT
"""A DCE/RPC client with Kerberos that shares no code with the product, and can say what no usual client says."""

import ctypes
import ctypes.util
import socket
import struct
import uuid

from harness import LIMIT
from realm import PORT, SERVICE


def syntax(text, major):
    return uuid.UUID(text).bytes_le + struct.pack("<HH", major, 0)


CMRP = syntax("b97db8b2-4c63-11cf-bff6-08002be23f2f", 3)
PRIVATE = syntax("ece4feea-f0d0-48be-b7f8-7b270b373e0f", 1)
NDR32 = syntax("8a885d04-1ceb-11c9-9fe8-08002b104860", 2)
SPNEGO, NTLM, KERBEROS = 9, 10, 16
SIGNED, SEALED = 5, 6
REQUEST, RESPONSE, FAULT, BIND, BIND_ACK, BIND_NAK, ALTER, ALTER_RESPONSE, AUTH3, CANCEL, ORPHANED = 0, 2, 3, 11, 12, 13, 14, 15, 16, 18, 19
FIRST, LAST, SIGNS_HEADER = 1, 2, 4
OWN_ID = 0x31504C43
DENIED, UNAVAILABLE = 5, 0x1C010014


class Buffer(ctypes.Structure):
    _fields_ = [("length", ctypes.c_size_t), ("value", ctypes.c_void_p)]


class Oid(ctypes.Structure):
    _fields_ = [("length", ctypes.c_uint32), ("elements", ctypes.c_char_p)]


class Part(ctypes.Structure):
    _fields_ = [("type", ctypes.c_uint32), ("buffer", Buffer)]


def buffer_over(memory, start=0, end=None):
    return Buffer((len(memory) if end is None else end) - start, ctypes.addressof(memory) + start)


def writable(data):
    return ctypes.create_string_buffer(data, len(data))


class Gss:
    """The client's side of a context of the system's GSSAPI."""

    library = None
    MECHANISMS = {KERBEROS: bytes.fromhex("2a864886f712010202"), SPNEGO: bytes.fromhex("2b0601050502")}
    FLAGS, DCE_STYLE = 0x103E, 0x1000  # with mutual, replay, sequence, confidentiality and integrity
    TOKEN_SIZE = 76  # with AES and SHA-1

    def __init__(self, ccache, host, kind, flags=FLAGS):
        Gss.library = Gss.library or ctypes.CDLL("libgssapi_krb5.so.2")
        self.ccache, self.flags, self.context, self.name = ccache, flags, ctypes.c_void_p(), ctypes.c_void_p()
        self.mechanism = Oid(len(self.MECHANISMS[kind]), self.MECHANISMS[kind])
        text = writable(f"{SERVICE}/{host}".encode())
        self.call("gss_import_name", ctypes.byref(buffer_over(text)), None, ctypes.byref(self.name))

    def call(self, function, *arguments):
        minor = ctypes.c_uint32()
        major = getattr(self.library, function)(ctypes.byref(minor), *arguments)
        assert major in (0, 1), f"{function}: {major:#x}, {minor.value:#x}"

    def step(self, token=b""):
        memory, out = writable(token), Buffer()
        self.call("gss_krb5_ccache_name", self.ccache.encode(), None)
        self.call("gss_init_sec_context", None, ctypes.byref(self.context), self.name, ctypes.byref(self.mechanism), self.flags, 0,
                  None, ctypes.byref(buffer_over(memory)), None, ctypes.byref(out), None, None)
        return ctypes.string_at(out.value, out.length)

    @staticmethod
    def parts(memory, clear_size):
        header, data, sign_only = 2, 1, 11
        token = len(memory) - struct.unpack_from("<H", memory, 10)[0]
        return (Part * 4)((header, buffer_over(memory, token)), (sign_only, buffer_over(memory, 0, clear_size)),
                          (data, buffer_over(memory, clear_size, token - 8)), (sign_only, buffer_over(memory, token - 8, token)))

    def seal(self, fragment, clear_size, encrypts=True):
        memory = writable(fragment)
        self.call("gss_wrap_iov", self.context, encrypts, 0, None, self.parts(memory, clear_size), 4)
        return memory.raw

    def unseal(self, fragment):
        memory, was_encrypted = writable(fragment), ctypes.c_int()
        self.call("gss_unwrap_iov", self.context, ctypes.byref(was_encrypted), None, self.parts(memory, 24), 4)
        assert was_encrypted.value
        return memory.raw

    def key(self, label):
        for subkey in 1, 0:  # the client's, then the node's
            memory, out = writable(label), Buffer()
            self.call("gss_pseudo_random", self.context, subkey, ctypes.byref(buffer_over(memory)), ctypes.c_ssize_t(32), ctypes.byref(out))
            label = ctypes.string_at(out.value, out.length)
        return label


class OwnCipher:
    """Seals as src/kerberos/cipher.h describes, with OpenSSL in place of the product's Nettle."""

    library = None
    TOKEN_SIZE, GET_TAG, SET_TAG = 20, 0x10, 0x11

    def __init__(self, gss):
        OwnCipher.library = OwnCipher.library or ctypes.CDLL(ctypes.util.find_library("crypto"))
        self.library.EVP_CIPHER_CTX_new.restype = self.library.EVP_chacha20_poly1305.restype = ctypes.c_void_p
        self.keys = {True: gss.key(b"ClusPort 1 to the node"), False: gss.key(b"ClusPort 1 to the client")}
        self.counts = {True: 0, False: 0}

    def crypt(self, fragment, clear_size, is_sent):
        ssl, trailer_at = self.library, len(fragment) - self.TOKEN_SIZE - 8
        header, trailer = fragment[:clear_size], fragment[trailer_at:trailer_at + 8]
        stub, tag = writable(fragment[clear_size:trailer_at]), writable(fragment[-16:])
        salt = b"salt" if is_sent else fragment[-20:-16]
        state, size = ctypes.c_void_p(ssl.EVP_CIPHER_CTX_new()), ctypes.byref(ctypes.c_int())
        nonce = salt + struct.pack("<Q", self.counts[is_sent])
        self.counts[is_sent] += 1
        assert ssl.EVP_CipherInit_ex(state, ctypes.c_void_p(ssl.EVP_chacha20_poly1305()), None, self.keys[is_sent], nonce, is_sent)
        assert is_sent or ssl.EVP_CIPHER_CTX_ctrl(state, self.SET_TAG, len(tag), tag)
        assert ssl.EVP_CipherUpdate(state, None, size, header + trailer, clear_size + 8)
        assert ssl.EVP_CipherUpdate(state, stub, size, stub, len(stub))
        assert ssl.EVP_CipherFinal_ex(state, stub, size), "an answer has a wrong token"
        assert not is_sent or ssl.EVP_CIPHER_CTX_ctrl(state, self.GET_TAG, len(tag), tag)
        ssl.EVP_CIPHER_CTX_free(state)
        return header + stub.raw + trailer + salt + tag.raw

    def seal(self, fragment, clear_size):
        return self.crypt(fragment, clear_size, True)

    def unseal(self, fragment):
        return self.crypt(fragment, 24, False)


class Refused(Exception):
    """A bind_nak with its reason, or a fault with its status."""

    def __init__(self, code, text, is_sealed=False):
        super().__init__(code, text)
        self.code, self.text, self.is_sealed = code, text.decode(), is_sealed


def pdu(kind, body, flags=FIRST | LAST, call=1, token_size=0):
    return struct.pack("<BBBBIHHI", 5, 0, kind, flags, 0x10, 16 + len(body), token_size, call) + body


def bind_body(interfaces, most=5840, group=0):
    """`interfaces` maps the ids of presentation contexts to interfaces."""
    return struct.pack("<HHII", most, most, group, len(interfaces)) + b"".join(
        struct.pack("<HH", number, 1) + interface + NDR32 for number, interface in interfaces.items())


def string(value):
    units = (value + "\0").encode("utf-16-le")
    return struct.pack("<III", len(value) + 1, 0, len(value) + 1) + units + bytes(-len(units) % 4)


class Client:
    """By default it behaves as the product's library does. `is_own=False` makes it another client, which ends a login with
    auth3 unless it uses SPNEGO."""

    def __init__(self, node, user="alice", kind=KERBEROS, is_own=True, group=0, most=5840, host=None, interfaces=None,
                 source=None, port=PORT):
        self.socket = socket.create_connection((node.address, port), LIMIT, source and (source, 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.ccache, self.host = node.realm.ccache(user), host or node.host
        self.kind, self.level, self.id, self.group, self.most = kind, SEALED, OWN_ID if is_own else 1, group, most
        self.interfaces = interfaces or ({0: CMRP, 1: PRIVATE} if is_own else {0: CMRP})
        self.gss, self.cipher, self.call_id, self.rest = None, None, 1, b""

    def sealer(self):
        if self.id == OWN_ID and not self.cipher:
            self.cipher = OwnCipher(self.gss)
        return self.cipher or self.gss

    def close(self):
        self.socket.close()

    def send(self, data):
        self.socket.sendall(data)

    def leg(self, kind, token, flags=FIRST | LAST | SIGNS_HEADER):
        body = bytes(4) if kind == AUTH3 else bind_body(self.interfaces, self.most, self.group)
        return pdu(kind, body + struct.pack("<BBBBI", self.kind, self.level, 0, 0, self.id) + token, flags, self.call_id, len(token))

    def first_token(self, flags=Gss.FLAGS):
        self.gss = Gss(self.ccache, self.host, self.kind, flags)
        return self.gss.step()

    def bind(self, token=None):
        """Returns the last leg."""
        self.send_bind(token)
        return self.read_bind_ack()

    def send_bind(self, token=None):
        self.send(self.leg(BIND, token or self.first_token()))

    def read_bind_ack(self):
        kind, flags, body, token = self.receive()
        assert kind == BIND_ACK and flags & SIGNS_HEADER
        self.group, count = struct.unpack_from("<4xI4xI", body)
        self.results = [struct.unpack_from("<H", body, 16 + 24 * i)[0] for i in range(count)]
        self.last_leg = ALTER if self.id == OWN_ID or self.kind == SPNEGO else AUTH3
        return self.leg(self.last_leg, self.gss.step(token))

    def finish_login(self):
        if self.last_leg == ALTER:
            kind, _, _, token = self.receive()
            assert kind == ALTER_RESPONSE
            if token:
                self.gss.step(token)
        return self

    def log_in(self):
        self.send(self.bind())
        return self.finish_login()

    def read(self, size):
        while len(self.rest) < size:
            more = self.socket.recv(65536)
            if not more:
                raise EOFError
            self.rest += more
        data, self.rest = self.rest[:size], self.rest[size:]
        return data

    def receive(self):
        """Returns the kind, flags, body and token of a fragment. Raises Refused for a bind_nak or a fault."""
        fragment = self.read(16)
        _, _, kind, flags, _, size, token_size, self.answered_call = struct.unpack("<BBBBIHHI", fragment)
        assert size <= self.most, size
        fragment += self.read(size - 16)
        assert token_size or kind != RESPONSE or not self.gss, "an answer is not sealed"
        if token_size and kind in (RESPONSE, FAULT):
            fragment = self.sealer().unseal(fragment)
        end = size - token_size - 8 - fragment[-token_size - 6] if token_size else size
        body = fragment[16:end]
        if kind == BIND_NAK:
            raise Refused(struct.unpack_from("<H", body)[0], body[21:])
        if kind == FAULT:
            raise Refused(struct.unpack_from("<I", body, 8)[0], body[16:], token_size > 0)
        return kind, flags, body, fragment[size - token_size:]

    def sealed(self, kind, clear, stub=b"", flags=FIRST | LAST, encrypts=True):
        padding, token_size = -len(stub) % 16, self.sealer().TOKEN_SIZE if encrypts else 28
        verifier = bytes(padding) + struct.pack("<BBBBI", self.kind, self.level, padding, 0, self.id) + bytes(token_size)
        fragment, clear_size = pdu(kind, clear + stub + verifier, flags, self.call_id, token_size), 16 + len(clear)
        return self.sealer().seal(fragment, clear_size) if encrypts else self.gss.seal(fragment, clear_size, False)

    def request(self, opnum, stub=b"", context=0, encrypts=True):
        """Returns the fragments of the next call."""
        room = self.most - 128
        parts = [stub[i:i + room] for i in range(0, len(stub), room)] or [b""]
        self.call_id += 1
        return b"".join(self.sealed(REQUEST, struct.pack("<IHH", len(part), context, opnum), part,
                                    (i == 0) * FIRST | (i == len(parts) - 1) * LAST, encrypts) for i, part in enumerate(parts))

    def answer(self):
        stub, flags = b"", 0
        while not flags & LAST:
            _, flags, body, _ = self.receive()
            self.answered_context = struct.unpack_from("<H", body, 4)[0]
            stub += body[8:]
        return stub

    def call(self, opnum, stub=b"", context=0):
        self.send(self.request(opnum, stub, context))
        return self.answer()
