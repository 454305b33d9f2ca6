#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Does the work of pacemaker_agents.py within a node: on_node.py prepare APPLICATION, end WHAT NAME, or outage PID. Prints JSON."""

import ctypes
import json
import os
import signal
import socket
import struct
import subprocess
import sys
import time

from applications import APPLICATIONS, Parameters, own, write

LIBC = ctypes.CDLL(None, use_errno=True)
LIMIT = 60
DELETE_ADDRESS, REQUEST_WITH_ANSWER, LOCAL_ADDRESS = 21, 5, 2  # constants of rtnetlink(7)


def bind(path: str, text: str) -> None:
    """Gives the node a file of its own."""
    subprocess.run(["mount", "--bind", write("/run" + path, text), path], check=True)


def prepare(name: str) -> Parameters:
    folder = "/run/apps/" + name
    os.makedirs(folder)
    os.chmod("/run", 0o755)  # servers run as users of their own
    if name == "address":
        return {"ip": "10.0.0.100", "cidr_netmask": "24", "nic": "eth0"}
    if name == "files":
        os.mkdir(folder + "/mounted")
        return {"device": folder, "directory": folder + "/mounted", "fstype": "none", "options": "bind"}
    if name == "unit":
        subprocess.run([sys.executable, os.path.dirname(os.path.realpath(__file__)) + "/../tests/support/machine.py"], check=True,
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        write("/run/units/job.service", "[Service]\nExecStart=sleep 100000\n")
        return {}
    if name == "replicated":
        own(folder, "redis")
        bind("/etc/hosts", "127.0.0.1 localhost\n" + "".join(f"10.0.0.{i} node{i}\n" for i in (1, 2, 3)))
        bind("/etc/resolv.conf", "nameserver 127.0.0.1\n")  # its agent connects replicas to "no-such-master" meanwhile
        return {"rundir": folder, "port": "8103", "config": write(
            folder + "/redis.conf", f"bind 0.0.0.0\nprotected-mode no\nport 8103\ndir {folder}\nsave ''\n"
            f"pidfile {folder}/redis-server.pid\nunixsocket {folder}/redis.sock\n")}
    return APPLICATIONS[name].prepare(folder)


def delete_address(address: str) -> None:
    payload = struct.pack("=BBBBI", socket.AF_INET, 24, 0, 0, socket.if_nametoindex("eth0"))
    payload += struct.pack("=HH4s", 8, LOCAL_ADDRESS, socket.inet_aton(address))
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 0) as link:
        link.send(struct.pack("=IHHII", 16 + len(payload), DELETE_ADDRESS, REQUEST_WITH_ANSWER, 1, 0) + payload)
        error = struct.unpack("=i", link.recv(4096)[16:20])[0]
    if error:
        raise OSError(-error, os.strerror(-error))


def find_unit_process(name: str) -> int:
    pid = subprocess.check_output(["systemctl", "--user", "show", "--value", "--property=MainPID", name], text=True,
                                  env={**os.environ, "XDG_RUNTIME_DIR": "/run", "DBUS_SESSION_BUS_ADDRESS": "unix:path=/run/bus"})
    if int(pid) <= 0:
        raise RuntimeError(f"{name} has no process")
    return int(pid)


def end(what: str, name: str) -> float:
    """Ends what a resource relies on. Returns when that began, in milliseconds."""
    pid = find_unit_process(name) if what == "unit" else int(name) if what == "process" else 0
    start = time.monotonic()
    if what == "address":
        delete_address(name)
    elif what == "mount":
        if LIBC.umount2(name.encode(), 0) < 0:
            raise OSError(ctypes.get_errno(), name)
    elif os.getpgid(pid) == pid:  # workers that live on would keep the port
        os.killpg(pid, signal.SIGKILL)
    else:
        os.kill(pid, signal.SIGKILL)
    return start * 1000


def nginx_answers() -> bool:
    try:
        with socket.create_connection(("127.0.0.1", 8001), LIMIT) as connection:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return connection.recv(64).startswith(b"HTTP/1.1 200")
    except ConnectionError:
        return False


def outage(pid: str) -> float:
    """Kills nginx, and returns the milliseconds until it answers again."""
    if not nginx_answers():
        raise RuntimeError("nginx does not answer")
    start = end("process", pid)
    while not nginx_answers():
        if time.monotonic() > start / 1000 + LIMIT:
            raise TimeoutError("nginx is not restarted")
        time.sleep(0.005)
    return time.monotonic() * 1000 - start


if __name__ == "__main__":
    command, *arguments = sys.argv[1:]
    json.dump(prepare(*arguments) if command == "prepare" else end(*arguments) if command == "end" else outage(*arguments), sys.stdout)
