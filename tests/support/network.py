# SPDX-License-Identifier: MIT
"""Stands in for Corosync between the services of a test (tests/support/net_group.c), and behaves as Corosync was seen to
(docs/internals/REPLICATION.md), at its worst.

A "side" is a set of nodes that reach each other: its members get the same messages in the same order. After a cut both sides
continue with the old membership until tell() says who is left, and deliver what the other one never gets."""

import heapq
import itertools
import os
import selectors
import socket
import struct
import threading
import time

FRAME = 512 << 10


class Node:
    def __init__(self, number, path):
        self.number, self.path = number, path
        self.side = 0
        self.listener = self.service = None
        self.waiting = []  # for the service
        self.sent = []  # by the service, not in the order yet
        self.is_slow = self.is_held = False


class Network:
    """Its methods may be called from any thread; each is one step in the order of events."""

    def __init__(self, folder, count):
        self.nodes = [Node(i + 1, os.path.join(folder, str(i + 1))) for i in range(count)]
        self.selector = selectors.DefaultSelector()
        self.lock = threading.RLock()
        self.timers, self.ids = [], itertools.count()
        self.untold = set()
        self.buffer = bytearray(FRAME)
        self.wake, waker = socket.socketpair()
        self.waker = waker
        self.selector.register(self.wake, selectors.EVENT_READ, lambda _: self.wake.recv(64))
        self.is_over = False
        self.messages = 0
        for node in self.nodes:
            self._start(node)
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    # ---- the loop ----

    def _run(self):
        while not self.is_over:
            with self.lock:
                now = time.monotonic()
                while self.timers and self.timers[0][0] <= now:
                    heapq.heappop(self.timers)[2]()
                left = self.timers[0][0] - now if self.timers else None
            ready = self.selector.select(left)
            with self.lock:
                for key, mask in ready:
                    if self.selector.get_map().get(key.fd) is key:
                        key.data(mask)

    def later(self, seconds, action):
        with self.lock:
            heapq.heappush(self.timers, (time.monotonic() + seconds, next(self.ids), action))
        self.waker.send(b"x")

    def close(self):
        self.is_over = True
        self.waker.send(b"x")
        self.thread.join()
        for node in self.nodes:
            for end in node.listener, node.service:
                if end:
                    end.close()
        for end in self.selector, self.wake, self.waker:
            end.close()

    # ---- services ----

    def _start(self, node):
        node.listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        node.listener.setblocking(False)
        node.listener.bind(node.path)
        node.listener.listen()
        self.selector.register(node.listener, selectors.EVENT_READ, lambda _: self._accept(node))

    def _accept(self, node):
        service, _ = node.listener.accept()
        while node.service and self._read(node):  # what the one before has still sent comes first
            pass
        if node.service:  # it is still there
            service.close()
            return
        service.setblocking(False)
        service.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, FRAME)
        node.service = service
        self.selector.register(service, selectors.EVENT_READ, lambda mask: self._on_service(node, mask))
        self._tell(node.side)
        self._tell_ring([node])

    def _on_service(self, node, mask):
        if mask & selectors.EVENT_WRITE:
            self._flush(node)
        if mask & selectors.EVENT_READ and node.service:
            self._read(node)

    def _read(self, node):
        try:
            size = node.service.recv_into(self.buffer)
        except BlockingIOError:
            return False
        except ConnectionError:
            size = 0
        message = bytes(memoryview(self.buffer)[:size])
        if size == 0:
            self._end(node, [node.number])
        elif node.is_slow:
            node.sent.append(message)
        else:
            self._order(node, message)
        return True

    def _end(self, node, ended):
        for message in node.sent:
            self._order(node, message)
        self.selector.unregister(node.service)
        node.service.close()
        node.service, node.waiting, node.sent = None, [], []
        self._tell(node.side, ended)

    # ---- the order ----

    def _members(self, side):
        return [node for node in self.nodes if node.side == side and node.service]

    def _order(self, sender, message):
        self.messages += 1
        frame = struct.pack("=II", ord("m"), sender.number) + message
        for node in self._members(sender.side):
            self._give(node, frame)

    def _give(self, node, frame):
        node.waiting.append(frame)
        if len(node.waiting) == 1:
            self._flush(node)

    def _flush(self, node):
        sent = 0
        try:
            while sent < len(node.waiting) and not node.is_held:
                node.service.send(node.waiting[sent])
                sent += 1
        except BlockingIOError:
            pass
        except ConnectionError:
            sent = len(node.waiting)  # what it has sent is read before its end
        del node.waiting[:sent]
        wanted = selectors.EVENT_READ | (selectors.EVENT_WRITE if node.waiting and not node.is_held else 0)
        if self.selector.get_key(node.service).events != wanted:
            self.selector.modify(node.service, wanted, lambda mask: self._on_service(node, mask))

    def _tell(self, side, ended=(), members=None):
        members = self._members(side) if members is None else members
        frame = struct.pack(f"=II{len(ended) + len(members)}I", ord("g"), len(ended), *ended, *(n.number for n in members))
        for node in members:
            self._give(node, frame)

    def _tell_ring(self, nodes):
        for node in nodes:
            ring = [n.number for n in self.nodes if n.side == node.side and n.listener]
            self._give(node, struct.pack(f"=II{len(ring)}I", ord("r"), 0, *ring))

    # ---- disturbances ----

    def cut(self, sides):
        """sides: a number for each node. Nobody is told yet."""
        with self.lock:
            for node, side in zip(self.nodes, sides):
                if node.side != side:
                    self.untold |= {node.side, side}
                node.side = side

    def tell(self):
        """Corosync notices who is left."""
        with self.lock:
            for side in self.untold:
                self._tell(side)
                self._tell_ring(self._members(side))
            self.untold = set()

    def merge(self):
        """All reach each other again. Who did not know of the cut is told of both at once."""
        with self.lock:
            sides = {node.side for node in self.nodes}
            for side in sides & self.untold:
                self._tell(side)
            self.untold = set()
            for node in self.nodes:
                node.side = 0
            if len(sides) > 1:
                self._tell(0)
                self._tell_ring(self._members(0))

    def slow(self, number, seconds):
        """The node's messages get their place in the order later, also after a change of members."""
        node = self.nodes[number - 1]

        def go_on():
            node.is_slow = False
            sent, node.sent = node.sent, []
            for message in sent:
                self._order(node, message)

        with self.lock:
            node.is_slow = True
        self.later(seconds, go_on)

    def hold(self, number, seconds):
        """The node gets everything later."""
        node = self.nodes[number - 1]

        def go_on():
            node.is_held = False
            if node.service:
                self._flush(node)

        with self.lock:
            node.is_held = True
        self.later(seconds, go_on)

    def refuse(self, number, seconds):
        """Corosync takes nothing from the node for a while."""
        node = self.nodes[number - 1]

        def say(is_busy):
            if node.service:
                self._give(node, struct.pack("=II", ord("b"), is_busy))

        with self.lock:
            say(True)
        self.later(seconds, lambda: say(False))

    def stop(self, number, seconds):
        """The node's Corosync ends, and starts again."""
        node = self.nodes[number - 1]

        def start():
            self._start(node)
            self._tell_ring([n for n in self._members(node.side) if n is not node])

        with self.lock:
            if not node.listener:
                return
            self.selector.unregister(node.listener)
            node.listener.close()
            node.listener = None
            os.unlink(node.path)
            if node.service:
                self._end(node, [])
            self._tell_ring(self._members(node.side))
        self.later(seconds, start)
