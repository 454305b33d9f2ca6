#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Measures the memory of `clusport serve` with many readers of /api/v1/events, and whether readers that stall delay the others."""

import argparse
import asyncio
import base64
import os
import re
import resource
import ssl
import statistics
import subprocess
import tempfile
import time
from typing import Optional

MAX_MB = 100
ROUNDS = 11
STALLED_SHARE = 10  # one in this many readers stops reading
FILLING = 60  # this many values of 10 KB fill the sockets of those
AT_A_TIME = 100  # readers that connect; with more handshakes this program would itself be an idle client

Reader = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class Server:
    def __init__(self, clusport: str, options: list[str], context: Optional[ssl.SSLContext]) -> None:
        self.clusport, self.context = clusport, context
        self.process = subprocess.Popen([clusport, "serve", "--listen", "127.0.0.1:0", *options], stdout=subprocess.PIPE, text=True)
        assert self.process.stdout
        self.port = int(self.process.stdout.readline().rstrip("/\n").rpartition(":")[2])

    def peak_mb(self) -> float:
        with open(f"/proc/{self.process.pid}/status", encoding="ascii") as status:
            return int(re.findall(r"VmHWM:\s*(\d+)", status.read())[0]) * 1024 / 1e6

    async def open_reader(self, query: str) -> Reader:
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port, ssl=self.context)
        login = base64.b64encode(b"bench:secret").decode()
        # HTTP/1.0 has no chunks, which could split a word.
        writer.write(f"GET /api/v1/events?{query} HTTP/1.0\r\nAuthorization: Basic {login}\r\n\r\n".encode())
        status = await reader.readline()
        if b" 200 " not in status:
            raise SystemExit(f"a reader was refused: {status!r}")
        await reader.readuntil(b"event: caught-up")
        return reader, writer

    async def time_event(self, readers: list[Reader]) -> float:
        """Returns the milliseconds from a command until the last reader has its event."""
        word, began = f"round-{time.monotonic_ns()}-end", time.perf_counter()
        subprocess.run([self.clusport, "group", "set", "group0", f"Description={word}"], stdout=subprocess.DEVNULL, check=True)
        await asyncio.gather(*(reader.readuntil(word.encode()) for reader, _ in readers))
        return (time.perf_counter() - began) * 1000

    async def measure(self, title: str, count: int) -> None:
        query = "initial=1&filter=group.common-property&object=group/group0"
        queries = [query] * (count - count // STALLED_SHARE) + ["filter=registry.value"] * (count // STALLED_SHARE)
        everyone: list[Reader] = []
        for first in range(0, count, AT_A_TIME):
            everyone += await asyncio.gather(*map(self.open_reader, queries[first:first + AT_A_TIME]))
        readers = everyone[:queries.count(query)]
        usual = statistics.median([await self.time_event(readers) for _ in range(ROUNDS)])
        usual_mb = self.peak_mb()
        for _, writer in everyone[len(readers):]:
            assert isinstance(writer.transport, asyncio.Transport)
            writer.transport.pause_reading()
        for i in range(FILLING):
            subprocess.run([self.clusport, "registry", "set", "", "long", f"{i:05}" * 2000], stdout=subprocess.DEVNULL, check=True)
        stalled = statistics.median([await self.time_event(readers) for _ in range(ROUNDS)])
        print(f"  {title:20}{usual_mb:8.0f}{usual:8.0f}{self.peak_mb():12.0f}{stalled / usual:8.1f}" + "  TOO LARGE" * (self.peak_mb() > MAX_MB))
        for _, writer in everyone:
            writer.transport.abort()


def make_credentials(folder: str) -> list[str]:
    """Returns the server's options for TLS and a password."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=bench",
                    "-addext", "subjectAltName=IP:127.0.0.1", "-out", f"{folder}/crt", "-keyout", f"{folder}/key"],
                   capture_output=True, check=True)
    with open(f"{folder}/passwords", "w", encoding="ascii") as file:
        file.write("bench:" + subprocess.check_output(["openssl", "passwd", "-6", "secret"], text=True))
    return ["--tls-cert", f"{folder}/crt", "--tls-key", f"{folder}/key", "--passwords", f"{folder}/passwords"]


def measure_all(clusport: str, folder: str, count: int, groups: int) -> None:
    subprocess.run([clusport, "wait", "--for", "service", "--timeout", "30s"], stdout=subprocess.DEVNULL, check=True)
    for i in range(groups):
        subprocess.run([clusport, "group", "create", f"group{i}"], stdout=subprocess.DEVNULL, check=True)
    secure = make_credentials(folder)
    print(f"{count:,} readers and {groups:,} groups; then a tenth of the readers stall")
    print(f"  {'':20}{'peak MB':>8}{'ms':>8}{'stalled: MB':>12}{'ratio':>8}")
    for title, context in ("plain", None), ("TLS and password", ssl.create_default_context(cafile=f"{folder}/crt")):
        server = Server(clusport, secure if context else [], context)
        with server.process:
            try:
                asyncio.run(server.measure(title, count))
            finally:
                server.process.terminate()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--readers", type=int, default=1000)
    parser.add_argument("--groups", type=int, default=1000)
    arguments = parser.parse_args()
    build = os.path.abspath(arguments.build)
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with tempfile.TemporaryDirectory(prefix="clusport-readers-") as folder:
        os.environ["CLUSPORT_SOCKET"] = f"{folder}/socket"
        with subprocess.Popen([f"{build}/src/service/clusportd", "--state", f"{folder}/state", "--socket", f"{folder}/socket",
                               "--types", "", "--networks", "", "--node-name", "node1", "--log-level", "warning"]) as service:
            try:
                measure_all(f"{build}/src/cli/clusport", folder, arguments.readers, arguments.groups)
            finally:
                service.terminate()


if __name__ == "__main__":
    main()
