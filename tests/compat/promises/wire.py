# SPDX-License-Identifier: MIT
"""The wire interface as released libraries speak it: records their requests, sends them again, and reads the answers. It is
written after docs and interface.txt, and shares no code with src/rpc, so that a change there does not change both sides."""

import mmap
import os
import re
import socket
import struct
import threading
import time

from release import HERE, missing

WAIT = 20  # seconds that the cluster may take for a request
REQUEST, RESPONSE, FAULT, BIND, BIND_ACK = 0, 2, 3, 11, 12
INTERFACES = {b"\xb2\xb8\x7d\xb9": "cmrp", b"\xea\xfe\xe4\xec": "private"}  # the first bytes of their UUIDs
GUID = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}")


def operations():
    """(interface, number) → name and parameters, as promised."""
    found = {}
    with open(os.path.join(HERE, "interface.txt")) as file:
        for line in file:
            if line.startswith("operation "):
                _, interface, number, name, parameters = line.rstrip("\n").split(" ", 4)
                found[interface, int(number)] = name, re.findall(r"\((\w+), (\w+), (\w+)\)", parameters)
    return found


# ---- answers ----


class Answer:
    """Reads the results of an operation from its answer's bytes."""

    def __init__(self, data):
        self.data, self.at = data, 0

    def number(self, size=4, align=None):
        self.at += -self.at % (align or size)
        self.at += size
        return int.from_bytes(self.take(size), "little")

    def take(self, size):
        piece = self.data[self.at - size:self.at]
        if len(piece) != size:
            raise ValueError("the answer is too short")
        return piece

    def raw(self, size):
        self.at += size
        return self.take(size)

    def text(self):
        self.number(), self.number()
        return self.raw(2 * self.number()).decode("utf-16-le").rstrip("\0")

    def data_with_size(self):
        return self.raw(self.number())

    def structs(self, fields):
        """A list: first the fields of all entries, then what they point to, entry by entry."""
        if not self.number():
            return []
        count = self.number()
        self.number()
        entries = [[self.number() for _ in range(sum(2 if kind == "data" else 1 for kind in fields.values()))] for _ in range(count)]
        result = []
        for entry in entries:
            values, shown = iter(entry), {}
            later = []
            for name, kind in fields.items():
                value = next(values)
                if kind == "data":
                    value = next(values)
                shown[name] = value
                if kind != "number":
                    later.append((name, kind, value))
            for name, kind, pointer in later:
                shown[name] = (self.text() if kind == "text" else properties(self.data_with_size())) if pointer else None
            result.append(shown)
        return result

    def result(self, kind):
        if kind.startswith("CONTEXT"):
            self.at += -self.at % 4
            return self.raw(20)
        if kind in ("U32", "STATUS", "BOOL"):
            return self.number()
        if kind == "U16":
            return self.number(2)
        if kind == "I64":
            return self.number(8)
        if kind == "FILETIME":
            self.number(8, 4)
            return "a time"
        if kind == "STRING":
            return self.text() if self.number() else None
        if kind == "COUNTED_BYTES":
            size = self.number()
            return records(self.raw(self.number())) if self.number() else "00" * size
        if kind == "BUFFER":
            self.number(), self.number()
            data = self.raw(self.number())
            self.number()
            return properties(data)
        if kind == "FULL_BUFFER":
            return self.raw(self.number()).hex()
        if kind == "RESIZED_BUFFER":
            data = self.raw(self.number())
            self.number()
            return data.hex()
        if kind == "SECURITY_DESCRIPTOR":
            pointer, _, size = self.number(), self.number(), self.number()
            if pointer:
                self.number(), self.number()
                return self.raw(self.number()).hex()
            return size
        if kind == "ENUM_LIST":
            return self.structs({"type": "number", "name": "text"})
        if kind == "GROUP_ENUM_LIST":
            return self.structs({"name": "text", "id": "text", "state": "number", "owner": "text", "flags": "number",
                                 "properties": "data", "ro_properties": "data"})
        if kind == "RESOURCE_ENUM_LIST":
            return self.structs({"name": "text", "id": "text", "owner_name": "text", "owner_id": "text",
                                 "properties": "data", "ro_properties": "data"})
        if kind == "VERSION_INFO":
            return [self.number() for _ in range(5)] if self.number() else None
        raise ValueError(f"no operation had a result of type {kind}")


def properties(data):
    """A property list as name → value; other data as digits."""
    try:
        answer, found = Answer(data), {}
        for _ in range(answer.number()):
            if answer.number() != 0x40003:  # the syntax of a name
                return data.hex()
            name = answer.data_with_size().decode("utf-16-le").rstrip("\0")
            answer.at += -answer.at % 4
            found[name] = [answer.number(), answer.data_with_size().hex()]
            answer.at += -answer.at % 4
            if answer.number() != 0:
                return data.hex()
        return found if found and answer.at == len(data) else data.hex()
    except (ValueError, UnicodeDecodeError):
        return data.hex()


# ---- changes ----

HEAD = struct.Struct("<IHBBQQqIIBBBBIIII7I40x")  # src/change/record_head.h has the same
TEXTS = "object_id", "parent_id", "node_id", "name", "type_name", "actor_node", "actor_program"


def record(data, at=0):
    """A change as the journal, the feed and the wire have it, and where the next one begins."""
    (size, version, _, kind, revision, _, _, _, _, _, old_kind, new_kind, detailed, old_number, new_number, old_size, new_size,
     *lengths) = HEAD.unpack_from(data, at)
    if version != 1 or size < HEAD.size or size % 64 or at + size > len(data):
        raise ValueError("no change")
    change, place = {"kind": kind, "revision": revision}, at + HEAD.size
    for name, length in zip(TEXTS, lengths):
        change[name] = data[place:place + length].decode()
        if data[place + length]:
            raise ValueError("a text without its end")
        place += length + 1
    old_data, new_data = data[place:place + old_size], data[place + old_size:place + old_size + new_size]
    if detailed:
        change["detail"], old_kind, old_data = old_data.decode(), detailed - 1, b""
    for name, value_kind, number, data in ("old", old_kind, old_number, old_data), ("new", new_kind, new_number, new_data):
        change[name] = [value_kind, number, data.decode() if value_kind in (2, 3) else data.hex()]  # texts
    return change, at + size


def records(data):
    """Changes, one after the other; other data as digits."""
    found, at = [], 0
    try:
        while at < len(data):
            change, at = record(data, at)
            found.append(change)
        return found
    except (ValueError, struct.error, IndexError):
        return data.hex()


# ---- calls ----


def read_answer(parameters, stub):
    answer = Answer(stub)
    return {name: answer.result(kind) for direction, kind, name in parameters if direction != "IN"}


# ---- packets ----


def packet(stream):
    """The next whole packet; None at the end."""
    head = receive(stream, 16)
    return head + receive(stream, struct.unpack_from("<H", head, 8)[0] - 16) if head else None


def receive(stream, size):
    data = b""
    while len(data) < size:
        piece, descriptors, _, _ = socket.recv_fds(stream, size - len(data), 4)
        for descriptor in descriptors:
            stream_descriptors.setdefault(stream.fileno(), []).append(descriptor)
        if not piece:
            return b""
        data += piece
    return data


stream_descriptors = {}  # descriptors that came with packets


class Recorder:
    """Stands between programs and the service, and notes each packet: [connection, is it an answer, its bytes]."""

    def __init__(self, path, service):
        self.service, self.packets, self.lock = service, [], threading.Lock()
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(path)
        self.listener.listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        number = 0
        while True:
            program, _ = self.listener.accept()
            service = socket.socket(socket.AF_UNIX)
            service.connect(self.service)
            for source, to, is_answer in (program, service, False), (service, program, True):
                threading.Thread(target=self.carry, args=(number, source, to, is_answer), daemon=True).start()
            number += 1

    def carry(self, number, source, to, is_answer):
        try:
            while data := packet(source):
                with self.lock:
                    self.packets.append([number, is_answer, data])
                descriptors = stream_descriptors.pop(source.fileno(), [])
                socket.send_fds(to, [data], descriptors)
                for descriptor in descriptors:
                    os.close(descriptor)
        except OSError:
            pass
        for end in source, to:
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass


def calls_of(packets):
    """The recorded packets as calls in the order in which they were sent: [connection, interface, number, requests, answer].
    The first of a connection is its bind, whose interface is None."""
    calls, open_calls, contexts = [], {}, {}
    for connection, is_answer, data in packets:
        kind, flags, call = data[2], data[3], struct.unpack_from("<I", data, 12)[0]
        if is_answer:
            place = open_calls[connection, call]
            place[4] += data if kind == BIND_ACK else data[24:]
            if kind == FAULT:
                place[4] = None
        elif kind == BIND:
            at = 28
            for _ in range(data[24]):
                contexts[connection, struct.unpack_from("<H", data, at)[0]] = INTERFACES.get(data[at + 4:at + 8])
                at += 24 + 20 * data[at + 2]
            open_calls[connection, call] = [connection, None, 0, [data], b""]
            calls.append(open_calls[connection, call])
        elif kind == REQUEST and flags & 1:
            context, number = struct.unpack_from("<HH", data, 20)
            open_calls[connection, call] = [connection, contexts[connection, context], number, [data], b""]
            calls.append(open_calls[connection, call])
        elif kind == REQUEST:
            open_calls[connection, call][3].append(data)
    return calls


class Player:
    """Sends recorded calls to a service. The handles and ids that this service returns replace the recorded ones."""

    def __init__(self, path):
        self.path, self.connections, self.names = path, {}, {}

    def translate(self, data):
        for old, new in self.names.items():
            data = data.replace(old, new)
        return data

    def bind(self, connection, request, answer):
        stream = self.connections[connection] = socket.socket(socket.AF_UNIX)
        stream.connect(self.path)
        stream.settimeout(30)
        group = self.names.get(answer[20:24], request[20:24])
        stream.sendall(request[:20] + group + request[24:])
        self.names[answer[20:24]] = packet(stream)[20:24]

    def call(self, connection, requests):
        """The answer's bytes; None: the service refuses the call's form."""
        stream = self.connections[connection]
        stream.sendall(b"".join(self.translate(request) for request in requests))
        answer = b""
        while True:
            data = packet(stream)
            if not data:
                raise ValueError("the service has closed the connection")
            if data[2] == FAULT:
                return None
            answer += data[24:]
            if data[3] & 2:
                return answer

    def learn(self, old, new):
        """Both are the same answer, as it was recorded and as it is now."""
        if isinstance(old, dict) and isinstance(new, dict):
            for name in old.keys() & new.keys():
                self.learn(old[name], new[name])
        elif isinstance(old, list) and isinstance(new, list):
            for pair in zip(old, new):
                self.learn(*pair)
        elif isinstance(old, bytes) and any(old):
            self.names[old[4:]] = new[4:]
        elif isinstance(old, str) and isinstance(new, str) and old != new:
            for one, other in zip(GUID.findall(old), GUID.findall(new)):
                self.names[one.encode("utf-16-le")] = other.encode("utf-16-le")

    def renamed(self, old):
        """A recorded answer with the names of today."""
        if isinstance(old, dict):
            return {name: self.renamed(value) for name, value in old.items()}
        if isinstance(old, list):
            return [self.renamed(value) for value in old]
        if isinstance(old, bytes):
            return self.names.get(old[4:], old[4:]).hex()
        if isinstance(old, str) and GUID.search(old):
            return self.translate(old.encode("utf-16-le")).decode("utf-16-le")
        return old

    def take_descriptor(self, connection):
        """Returns the one that came with the last answer."""
        return stream_descriptors.pop(self.connections[connection].fileno()).pop()

    def close(self):
        for stream in self.connections.values():
            for descriptor in stream_descriptors.pop(stream.fileno(), []):
                os.close(descriptor)
        for stream in self.connections.values():
            stream.close()


def play(path, calls, is_corrected):
    """Sends the calls to the service, and yields what an old library would miss in each answer. A line that is_corrected()
    accepts is no loss."""
    known, player, patience = operations(), Player(path), WAIT
    try:
        for connection, interface, number, requests, answer in calls:
            if interface is None:
                player.bind(connection, requests[0], answer)
                continue
            name, parameters = known[interface, number]
            old = read_answer(parameters, answer)
            end = time.monotonic() + patience
            while True:
                data = player.call(connection, requests)
                if data is None:
                    yield [f"{name} is refused"]
                    break
                new = read_answer(parameters, data)
                for result in old, new:  # how many changes there are depends on what the service did itself
                    if isinstance(result.get("changes"), list):
                        result["changes"] = ["changes"]
                player.learn(old, new)
                lost = [line for line in missing(player.renamed(old), new, name) if not is_corrected(line)]
                # An earlier request may still be under way.
                if not lost or not name.startswith("Get") or time.monotonic() > end:
                    patience = 0 if lost else patience  # later answers are wrong, too
                    yield lost
                    break
                time.sleep(0.05)
    finally:
        player.close()


# ---- the feed ----

FILLER = 0xF1F1F1F1F1F1F1F1


class Feed:
    """The ring of changes in shared memory, as the library of the first release reads it."""

    def __init__(self, descriptor):
        self.memory = mmap.mmap(descriptor, 0, prot=mmap.PROT_READ)
        magic, version, index_size, self.ring_size = struct.unpack_from("<QIIQ", self.memory)
        if (magic, version) != (int.from_bytes(b"CCLFEED1", "little"), 1) or index_size != self.ring_size // (128 * 64) * 2:
            raise ValueError(f"the library refuses this feed: {magic:x}, version {version}")
        self.ring = 4096 + -(-index_size * 8 // 4096) * 4096
        # The index says where to begin for a revision, if the ring still has it.
        reserved, head, revision = struct.unpack_from("<QQQ", self.memory, 64)
        indexed = struct.unpack_from("<Q", self.memory, 4096 + revision // 64 % index_size * 8)[0]
        self.position = indexed if reserved - indexed <= self.ring_size and indexed < head else head

    def next_changes(self):
        """Those since the last call, while nothing is written."""
        reserved, head, head_revision, quorum_lost = struct.unpack_from("<QQQI", self.memory, 64)
        found, last = [], head_revision
        if reserved - self.position > self.ring_size or quorum_lost:
            raise ValueError("the library goes to the journal")
        while self.position < head:
            at = self.ring + self.position % self.ring_size
            mark, size, revision = struct.unpack_from("<QQQ", self.memory, at)
            if mark != FILLER:
                size = struct.unpack_from("<I", self.memory, at)[0]
                found.append(record(self.memory[at:at + size])[0])
                revision = found[-1]["revision"]
            self.position += size
            last = revision or last
        if last != head_revision:
            raise ValueError(f"the feed says that {head_revision} is the last change, and has {last}")
        return found


def open_feed(path, calls):
    """As the release's library does it, with its own words."""
    player = Player(path)
    try:
        for connection, interface, number, requests, answer in calls:
            if interface is None:
                player.bind(connection, requests[0], answer)
            elif (interface, number) == ("private", 0):
                player.call(connection, requests)
                return Feed(player.take_descriptor(connection))
        raise ValueError("the library opened no feed")
    finally:
        player.close()
