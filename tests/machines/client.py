# SPDX-License-Identifier: MIT
"""A client of PostgreSQL outside the cluster. It commits a new number twice a second, and prints a line of JSON for each attempt: the
time, the number, and the node that has confirmed it, if any. It speaks the protocol itself, to tell a slow commit from a dead machine."""

import contextlib
import itertools
import json
import struct
import time

from guests import connect

ADDRESS = "10.0.0.100"


class Database:
    def __init__(self):
        with connect(ADDRESS, 5432) as connection:
            self.stream = connection.makefile("rwb")
        self.exchange(b"", b"\0\3\0\0user\0postgres\0\0")

    def close(self):
        self.stream.close()

    def receive(self, size):
        if len(data := self.stream.read(size)) < size:
            raise ConnectionError("PostgreSQL has closed the connection")
        return data

    def exchange(self, kind, body):
        self.stream.write(kind + struct.pack("!i", len(body) + 4) + body)
        self.stream.flush()
        rows = []
        while kind != b"Z":
            kind, size = struct.unpack("!ci", self.receive(5))
            body = self.receive(size - 4)
            if kind == b"E":
                raise ConnectionError(body)
            if kind == b"D":
                rows.append(body[6:].decode())
        return rows

    def query(self, statement):
        """Returns the rows of a statement with one column."""
        return self.exchange(b"Q", statement.encode() + b"\0")


def stored_numbers():
    with contextlib.closing(Database()) as database:
        return list(map(int, database.query("select number from commits")))


def main():
    database = None
    for number in itertools.count():
        asked = time.time()
        try:
            database = database or Database()
            node, = database.query(f"insert into commits values ({number}) returning pg_read_file('/proc/sys/kernel/hostname')")
            print(json.dumps({"time": time.time(), "number": number, "node": node.strip()}), flush=True)
        except OSError:
            database = None
            print(json.dumps({"time": asked, "number": number, "node": None}), flush=True)
        time.sleep(0.5)


if __name__ == "__main__":
    main()
