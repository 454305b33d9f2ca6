# SPDX-License-Identifier: MIT
"""The application of the judged site: server.py PORT FILE. It returns each datagram with its node, and with whether FILE says that
it is promoted. "grow" makes it need memory. The modules are the built-in ones, which load in a fraction of the time."""

import _socket
import posix
import sys

server = _socket.socket(_socket.AF_INET, _socket.SOCK_DGRAM)
server.bind(("", int(sys.argv[1])))
node = _socket.gethostname().encode()
while True:
    request, client = server.recvfrom(100)
    if request == b"grow":
        request = (b"x" * 20_000_000)[:1]
    try:
        server.sendto(b"%s %s %d" % (request, node, posix.access(sys.argv[2], posix.F_OK)), client)
    except OSError:
        pass  # the node is losing its power
