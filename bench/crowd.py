#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Measures how soon ten thousand programs on encrypted connections have one event: with ClusPort, etcd and NATS.

It needs root, for a network and a KDC of its own, and two process ids for each program."""

import argparse
import ctypes
import os
import shutil
import socket
import statistics
import subprocess
import sys
import time

SOURCE = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))
LIBC = ctypes.CDLL(None)
SIDES = ["clusport", "etcd", "nats", "libnats"]
SETTLE = 1  # seconds after an event; in them the servers finish what belongs to it
SAMPLE = 100  # programs whose memory and CPU time are read

Server = tuple[list[str], "int | str"]  # the command, and the port or socket at which it listens


def servers_of(side: str, build: str, folder: str) -> list[Server]:
    certificate, key, sock = f"{folder}/certificate", f"{folder}/key", f"{folder}/socket"
    if side == "etcd":
        url = "https://127.0.0.1:2379"
        return [(["etcd", "--data-dir", f"{folder}/etcd", "--listen-client-urls", url, "--advertise-client-urls", url,
                  "--cert-file", certificate, "--key-file", key, "--log-level", "error"], 2379)]
    if side in ("nats", "libnats"):
        with open(f"{folder}/nats.conf", "w") as file:  # by default a handshake may take only two seconds
            file.write(f'tls {{ cert_file: "{certificate}", key_file: "{key}", timeout: 60 }}\n')
        return [(["nats-server", "-a", "127.0.0.1", "--config", f"{folder}/nats.conf"], 4222)]
    service = [f"{build}/src/service/clusportd", "--state", f"{folder}/state", "--socket", sock, "--types", "", "--networks", "",
               "--admin-group", "clusport-admin", "--read-group", "clusport-read", "--remote-access", "all"]
    remote = [f"{build}/src/remote/clusport-remote", "--keytab", f"{folder}/keytab", "--socket", sock, "--mapper-port", "0"]
    return [(service, sock), (remote, 12588), ([*remote, "--port", "12589"], 12589)]


def start(server: Server, log: str) -> "subprocess.Popen[bytes]":
    command, place = server
    with open(log, "ab") as file:
        process = subprocess.Popen(command, stdout=file, stderr=file)
    while process.poll() is None:
        with socket.socket(socket.AF_UNIX if isinstance(place, str) else socket.AF_INET) as probe:
            if probe.connect_ex(place if isinstance(place, str) else ("127.0.0.1", place)) == 0:
                return process
        time.sleep(0.05)
    with open(log) as text:
        sys.exit(f"{command[0]} does not start:\n{text.read()}")


def cpu_seconds(pids: list[int]) -> float:
    total, clock = 0.0, ctypes.c_int()
    for pid in pids:
        LIBC.clock_getcpuclockid(pid, ctypes.byref(clock))
        total += time.clock_gettime(clock.value)
    return total


def private_kib(pids: list[int]) -> int:
    total = 0
    for pid in pids:
        with open(f"/proc/{pid}/smaps_rollup") as file:
            total += sum(int(line.split()[1]) for line in file if line.startswith("Private_Dirty"))
    return total


def measure(side: str, build: str, folder: str, count: int, rounds: int) -> float:
    """Prints a line of the table, and returns the median time until the last program has the event."""
    servers = [start(server, f"{folder}/{side}.log") for server in servers_of(side, build, folder)]
    pids = [server.pid for server in servers]
    time.sleep(SETTLE)
    empty, began = private_kib(pids), time.monotonic()
    with subprocess.Popen([f"{build}/bench/crowd", side, str(count), f"{folder}/certificate"], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True, bufsize=1) as crowd:
        assert crowd.stdin and crowd.stdout
        programs = [int(pid) for pid in crowd.stdout.readline().split()]
        logins = time.monotonic() - began
        if len(programs) < count:
            sys.exit(f"the programs of {side} do not all connect")
        times, cpu, sample = [], [], programs[:SAMPLE]
        for _ in range(rounds + 1):  # the first round warms up
            time.sleep(SETTLE)
            cpu.append((cpu_seconds(pids), cpu_seconds(sample)))
            crowd.stdin.write("\n")
            times.append(int(crowd.stdout.readline() or sys.exit(f"the programs of {side} have failed")) / 1e6)
        time.sleep(SETTLE)
        per_event = (cpu_seconds(pids) - cpu[1][0]) / rounds * 1000
        per_program = (cpu_seconds(sample) - cpu[1][1]) / rounds / len(sample) * 1e6
        in_server, in_program = (private_kib(pids) - empty) / count, private_kib(sample) / len(sample)
    for server in servers:
        server.kill()
        server.wait()
    while any(os.path.exists(f"/proc/{pid}") for pid in programs):
        reap_orphans()
    median = statistics.median(times[1:])
    print(f"| {side} | {median:.0f} ({min(times[1:]):.0f} to {max(times[1:]):.0f}) | {per_event:.0f} | {per_program:.0f} | "
          f"{in_server:.0f} | {in_program:.0f} | {logins:.1f} |", flush=True)
    return median


def reap_orphans() -> None:
    try:
        while True:
            os.wait()
    except ChildProcessError:
        time.sleep(0.05)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--programs", type=int, default=10000)
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--sides", nargs="+", choices=SIDES, default=SIDES[:3],
                        help="libnats is NATS with its own library, which takes six process ids for each program")
    arguments = parser.parse_args()
    build = os.path.abspath(arguments.build)
    for program in "etcd", "nats-server", "openssl", f"{build}/bench/crowd":
        if not shutil.which(program, path=os.environ["PATH"] + ":/usr/sbin"):
            sys.exit(f"{program} is missing; run 'sudo tools/setup bench', and build again")
    folder = os.environ.get("CLUSPORT_TEST_REALM")
    if not folder:
        os.execv(sys.executable, [sys.executable, f"{SOURCE}/tests/support/realm.py", build, "--no-node", sys.executable, *sys.argv])
    LIBC.prctl(36, 1)  # PR_SET_CHILD_SUBREAPER: the programs outlive their parent for a moment
    os.environ.update(CLUSPORT_KERBEROS_MODULE=f"{build}/src/kerberos/clusport-kerberos.so", CLUSPORT_SOCKET="/nonexistent",
                      SECOND_CCACHE=f"FILE:{folder}/bob.ccache")
    subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-subj", "/CN=localhost",
                    "-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost", "-keyout", f"{folder}/key", "-out", f"{folder}/certificate"],
                   check=True, capture_output=True)
    print(f"| {arguments.programs} programs | the last has the event, ms | CPU of the servers per event, ms | "
          "CPU of a program per event, us | KiB per program in the servers | KiB in a program | all logins, s |\n" + "| --- " * 7 + "|")
    times = {side: measure(side, build, folder, arguments.programs, arguments.rounds) for side in arguments.sides}
    print()
    for side in times:
        if side != "clusport" and "clusport" in times:
            print(f"{side} takes {times[side] / times['clusport']:.2f} times as long as ClusPort; the target is more than 1.")


if __name__ == "__main__":
    main()
