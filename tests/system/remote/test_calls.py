#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Logins and calls through clusport-remote: who is admitted, what passes, and what is refused."""

import itertools
import json
import random
import socket
import struct

import realm
from case import (ADMITTED, CREATE_GROUP, FOLLOW_JOURNAL, GET_CLUSTER_NAME, GET_NOTIFY, LIST_PORTS, OPEN_CLUSTER, READ_JOURNAL,
                  SPEAK_FOR, RemoteTest, create_group, descriptors, open_port, read_fragment, response, status_of)
from client import (ALTER, ALTER_RESPONSE, AUTH3, BIND, BIND_ACK, BIND_NAK, CANCEL, CMRP, DENIED, FAULT, FIRST, KERBEROS, LAST,
                    NDR32, NTLM, ORPHANED, OWN_ID, PRIVATE, REQUEST, RESPONSE, SIGNED, SPNEGO, UNAVAILABLE, Gss, OwnCipher,
                    bind_body, pdu, string, syntax)
from harness import main, until

realm.enter()
CLOSE_CLUSTER, OPEN_GROUP, GET_GROUP_STATE, OFFLINE_GROUP = 1, 41, 45, 50
UNKNOWN_OPERATION, UNKNOWN_INTERFACE = 0x1C010002, 0x1C010003
WAYS = {}, {"is_own": False}, {"is_own": False, "kind": SPNEGO}
MAPPER = syntax("e1af8308-5d1f-11c9-91a4-08002b14a0fa", 3)
NDR64, FEATURES = syntax("71710533-beba-4937-8319-b5dbef9ccc36", 1), syntax("6cb71c2c-9812-4540-0300-000000000000", 1)
HAS_OBJECT = 0x80


def with_minor(interface, minor):
    return interface[:-2] + struct.pack("<H", minor)


def results_of(bind_ack):
    """Returns the result and the reason for each presentation context."""
    return [struct.unpack_from("<HH", bind_ack, 16 + 24 * i) for i in range(bind_ack[12])]


def tower(interface=CMRP, protocols=(0x0B, 0x07, 0x09), port=0, address="0.0.0.0"):
    floors = [(b"\x0d" + name[:18], name[18:]) for name in (interface, NDR32)]
    floors += zip((bytes([protocol]) for protocol in protocols), (bytes(2), struct.pack(">H", port), socket.inet_aton(address)))
    data = struct.pack("<H", len(floors)) + b"".join(struct.pack("<H", len(side)) + side for floor in floors for side in floor)
    return struct.pack("<II", len(data), len(data)) + data + bytes(-len(data) % 4)


class Calls(RemoteTest):
    def test_each_way_to_log_in(self):
        for way in WAYS:
            self.assert_works(self.connect(**way).log_in())
        self.assert_works(self.connect(host=realm.CLUSTER).log_in())

    def test_event_names_the_user(self):
        before = json.loads(self.node.clusport("status", "--format", "json"))["revision"]
        self.assertEqual(create_group(self.admin, "named"), 0)
        lines = self.node.clusport("watch", "--since", str(before), "--count", "1", "--format", "json", "--filter", "group.added")
        self.assertEqual(json.loads(lines)["actor"]["program"], "alice@CLUSTER.TEST")

    def test_groups_and_level_decide(self):
        def rights(node, user):
            c = self.connect(node, user=user).log_in()
            group = c.call(OPEN_GROUP, string("Cluster Group"))[8:28]
            return struct.unpack_from("<I", c.call(OFFLINE_GROUP, group), 4)[0] != DENIED, create_group(c, "of " + user) != DENIED

        self.assertEqual(rights(self.node, "bob"), (False, False))
        self.assertEqual(rights(self.node, "alice"), (True, True))
        for number, level, expected in (2, None, (False, False)), (3, "operate", (True, False)):
            self.assertEqual(rights(self.add_node(number, level=level).start(), "alice"), expected)

    def test_refused_users_are_told_and_logged(self):
        self.realm.admin(f"addprinc -pw {realm.PASSWORD} alice/admin", f"addprinc -pw {realm.PASSWORD} root")
        self.realm.kinit("alice/admin", name="instance")
        self.realm.kinit("root")
        for user, reason in (("carol", "is not in the group"), ("root", "is not in the group"), ("dave", "no such account"),
                             ("instance", "no local name.*auth_to_local")):
            refusal = self.refusal(self.connect(user=user).log_in)
            self.assertEqual((refusal.code, refusal.is_sealed), (DENIED, True))
            self.assertRegex(refusal.text, reason)
            self.node.wait_for_log("user_refused .*" + reason)
        for way in WAYS[1:]:
            refusal = self.refusal(lambda: self.connect(user="carol", **way).log_in().call(GET_CLUSTER_NAME))
            self.assertEqual((refusal.code, refusal.is_sealed), (DENIED, False))

    def test_weak_protection_is_refused(self):
        for change, flags, advice in (({"level": SIGNED}, 7, "must seal"), ({"kind": NTLM}, 7, "NTLM"), ({}, 3, "must sign the headers")):
            c = self.connect()
            token = c.first_token()
            vars(c).update(change)
            c.send(c.leg(BIND, token, flags))
            refusal = self.refusal(c.receive)
            self.assertEqual((refusal.code, advice in refusal.text, c.answered_call), (8, True, 1))
            self.assert_closed(c)
            self.node.wait_for_log("cause=weak_protection .*" + advice)
        c = self.connect()
        c.send(pdu(BIND, bind_body({0: CMRP})))
        self.assertIn("does not log in", self.refusal(c.receive).text)

    def test_recorded_login_is_useless(self):
        c = self.connect()
        first = c.first_token()
        last = c.bind(first)
        c.send(last)
        self.assert_works(c.finish_login())
        again = self.connect()
        again.send(again.leg(BIND, first))
        again.receive()
        again.send(last)
        self.assertEqual(self.refusal(again.receive).code, DENIED)

        one_leg = self.connect()
        self.assertEqual(self.refusal(one_leg.bind, one_leg.first_token(Gss.FLAGS & ~Gss.DCE_STYLE)).code, 9)
        replay, sequence = 4, 8
        for left_out in replay, sequence, replay | sequence:
            c = self.connect()
            c.send(c.bind(c.first_token(Gss.FLAGS & ~left_out)))
            if left_out != replay | sequence:
                self.assert_works(c.finish_login())
        self.assertEqual(self.refusal(c.finish_login).code, DENIED)

    def test_call_before_the_last_leg(self):
        c = self.connect()
        c.bind()
        c.send(c.request(GET_CLUSTER_NAME))
        self.assert_closed(c)

    def test_fragments_out_of_order_end_the_connection(self):
        def assert_ends(c, fragment):
            c.send(fragment)
            self.assert_closed(c)

        c = self.connect()
        assert_ends(c, c.leg(ALTER, c.first_token()))
        c = self.connect(most=1431)
        assert_ends(c, c.leg(BIND, c.first_token()))
        c = self.connect()
        assert_ends(c, c.leg(BIND, b"token")[:-11] + b"\xff" + bytes(10))  # more padding than there is
        for at, value in (2, BIND), (24, 0), (116, SPNEGO), (117, SIGNED), (120, 1):  # the kind, the number of contexts, the verifier
            c = self.connect()
            last = c.bind()
            assert_ends(c, last[:at] + bytes([value]) + last[at + 1:])
        for fragment in pdu(AUTH3, bytes(4)), pdu(BIND, bind_body({0: CMRP})), pdu(ALTER, bind_body({})):
            assert_ends(self.connect().log_in(), fragment)

    def test_the_answer_to_a_bind(self):
        for offered, agreed in ((2000, 3000), (3000, 2000)), ((65535, 65535), (65528, 65528)):
            c = self.connect(is_own=False)
            c.call_id = 77
            bind = c.leg(BIND, c.first_token())
            c.send(bind[:16] + struct.pack("<HH", *offered) + bind[20:])
            self.assertEqual((struct.unpack_from("<HH", c.receive()[2]), c.answered_call), (agreed, 77))
        c = self.connect(is_own=False).log_in()
        for number, interface, transfer, result in (
                (0, CMRP, NDR32, (0, 0)), (1, CMRP, NDR32, (2, 1)), (0, CMRP, NDR64, (2, 2)), (0, CMRP, FEATURES, (3, 0)),
                (0, with_minor(CMRP, 1), NDR32, (2, 1)), (0, CMRP[:16] + b"\2\0\0\0", NDR32, (2, 1)), (0, CMRP[:15] + b"\0\3\0\0\0", NDR32, (2, 1)),
                (1, PRIVATE, NDR32, (2, 1))):
            c.send(pdu(ALTER, bind_body({number: interface}).replace(NDR32, transfer)))
            self.assertEqual(results_of(c.receive()[2]), [result])
        self.assertEqual(self.refusal(c.call, LIST_PORTS, b"", 1).code, UNKNOWN_INTERFACE)
        self.assertEqual(self.refusal(self.connect().log_in().call, LIST_PORTS, b"", 2).code, UNKNOWN_INTERFACE)

    def test_endpoint_mapper(self):
        def ask(wanted, most=4, target=bytes(4), opnum=3, flags=FIRST | LAST, cut=None):
            stub = target + (b"\2\0\0\0" + wanted if wanted else bytes(4)) + bytes(20) + struct.pack("<I", most)
            c.send(pdu(REQUEST, struct.pack("<IHH", 0, 5, opnum) + stub[:cut], flags, call=9))
            return c.answer()

        c = self.connect(port=135)
        for kind, answer in (BIND, BIND_ACK), (ALTER, ALTER_RESPONSE):
            c.send(pdu(kind, bind_body({4: CMRP, 5: MAPPER}), call=8))
            answered, _, body, _ = c.receive()
            self.assertEqual((answered, c.answered_call, body[:8], results_of(body)), (answer, 8, struct.pack("<HHI", 1432, 1432, 1), [(2, 1), (0, 0)]))
        found = bytes(20) + struct.pack("<5I", 1, 4, 0, 1, 3) + tower(port=realm.PORT, address=self.node.address) + bytes(4)
        for answer in ask(tower()), ask(tower(protocols=(0x0B, 0x07))), ask(tower(), target=b"\1" * 20):
            self.assertEqual((answer, c.answered_call, c.answered_context), (found, 9, 5))
        for wanted, most in ((tower(), 0), (None, 4), (tower(PRIVATE), 4), (tower(CMRP[:16] + b"\2\0\0\0"), 4), (tower(CMRP[:15] + b"\0\3\0\0\0"), 4),
                             (tower(protocols=(0x0A, 0x07)), 4), (tower(protocols=(0x0B, 0x0F)), 4), (tower().replace(b"\5\0", b"\3\0", 1), 4)):
            self.assertEqual(ask(wanted, most), bytes(20) + struct.pack("<5I", 0, most, 0, 0, 0x16C9A0D6))
        self.assertEqual(self.refusal(lambda: ask(tower(), opnum=0)).code, UNKNOWN_OPERATION)
        self.assertEqual(self.refusal(lambda: ask(tower(), cut=-1)).code, 0x6F7)
        c.send(c.leg(BIND, b"token"))
        self.assertEqual(self.refusal(c.receive).code, 8)
        for flags in FIRST, LAST:
            c = self.connect(port=135)
            self.assertRaises(EOFError, ask, tower(), flags=flags)
        for fragment in pdu(BIND, bind_body({})), pdu(CANCEL, b""), pdu(REQUEST, b""):
            c = self.connect(port=135)
            c.send(fragment)
            self.assert_closed(c)

    def test_lookup_in_the_endpoint_mapper(self):
        def call(opnum, stub):
            c.send(pdu(REQUEST, struct.pack("<IHH", 0, 0, opnum) + stub))
            return c.answer()

        def ask(inquiry, interface=None, option=1, target=None, handle=bytes(20), most=500, cut=None):
            pointers = b"".join(b"\1\0\0\0" + value if value else bytes(4) for value in (target, interface))
            return call(2, (struct.pack("<I", inquiry) + pointers + struct.pack("<I", option) + handle + struct.pack("<I", most))[:cut])

        c = self.connect(port=135)
        c.send(pdu(BIND, bind_body({0: MAPPER})))
        c.receive()
        found = struct.pack("<20x4I16x3I12s", 1, 500, 0, 1, 3, 0, 9, b"ClusPort") + tower(port=realm.PORT, address=self.node.address) + bytes(4)
        missing = struct.pack("<20x5I", 0, 500, 0, 0, 0x16C9A0D6)
        for answer in ask(0), ask(0, PRIVATE, 0, b"o" * 16), ask(2), ask(3, CMRP, target=bytes(16)):
            self.assertEqual(answer, found)
        for answer in ask(1), ask(1, PRIVATE), ask(2, target=b"o" * 16), ask(4), ask(0, handle=ask(0, most=1)[:20]):
            self.assertEqual(answer, missing)
        for version, options in ((3, 0), [1, 2, 3, 4, 5]), ((3, 1), [1, 4, 5]), ((2, 0), [1]), ((4, 0), [1, 5]):
            self.assertEqual([option for option in range(7) if ask(1, CMRP[:16] + struct.pack("<HH", *version), option) == found], options)
        self.assertEqual(ask(0, most=0), bytes(36) + missing[-4:])
        self.assertEqual(call(4, ask(0, most=1)[:20]), bytes(24))
        self.assertEqual(self.refusal(lambda: ask(0, cut=-1)).code, 0x6F7)

    def test_what_the_service_gets(self):
        node, service = self.add_scripted_service()
        c = self.connect(node, most=3000, interfaces={0: CMRP, 1: with_minor(PRIVATE, 1), 2: PRIVATE})
        _, bind, speak_for = self.accept_login(service, c)
        self.assertEqual(bind[16:], struct.pack("<HH", 65528, 3000 - 128) + bind_body({0: CMRP, 1: with_minor(PRIVATE, 1)})[4:])
        self.assertEqual(speak_for[20:], struct.pack("<HH", 1, SPEAK_FOR) + string("alice@CLUSTER.TEST") + string("alice") + struct.pack("<I", c.group))

        c = self.connect(node, is_own=False, interfaces={0x1234: CMRP})
        end, bind, _ = self.accept_login(service, c)
        self.assertEqual(bind[20:], bind_body({0: CMRP, 1: PRIVATE})[4:])
        end.sendall(ADMITTED)
        node.wait_for_log("user_admitted client=127.0.0.1 user=.*alice@CLUSTER.TEST")
        for flags, target in (FIRST | LAST, b""), (FIRST | LAST | HAS_OBJECT, b"o" * 16):
            c.send(c.sealed(REQUEST, struct.pack("<IHH", 3, 0x1234, 7) + target, b"abc", flags))
            self.assertEqual(read_fragment(end), pdu(REQUEST, struct.pack("<IHH", 3, 0, 7) + target + b"abc", flags))
        c.send(pdu(CANCEL, b"") + c.sealed(ORPHANED, b""))
        self.assertEqual(read_fragment(end), pdu(ORPHANED, b""))
        end.sendall(response(b"xyz", 0) + response(b"", 0))
        self.assertEqual((c.answer(), c.answered_context, c.answer()), (b"xyz", 0x1234, b""))
        end.sendall(response(b"last", 0))
        end.close()
        self.assertEqual(c.answer(), b"last")
        self.assert_closed(c)

        c = self.connect(node)
        end, _, _ = self.accept_login(service, c)
        end.sendall(ADMITTED)
        c.finish_login().send(pdu(REQUEST, bytes(8)) + c.request(GET_CLUSTER_NAME))
        self.assertEqual(end.recv(1), b"")  # a refused client loses its handles at once

    def test_what_the_service_answers(self):
        node, service = self.add_scripted_service()
        before = descriptors(node)
        for answer, code, text in ((response(struct.pack("<I", 5)), DENIED, "does not know the account"),
                                   (response(struct.pack("<I", 87)), DENIED, "does not know the account"),
                                   (response(struct.pack("<I", 8)), UNAVAILABLE, "cannot accept another connection from this user (error 8)"),
                                   (pdu(BIND_NAK, bytes(2)), DENIED, "does not know the account"),
                                   (pdu(FAULT, bytes(16)), UNAVAILABLE, "older than clusport-remote"), (b"", UNAVAILABLE, "has closed the connection")):
            for way in WAYS[:2]:
                c = self.connect(node, **way)
                c.call_id = 7
                end, _, _ = self.accept_login(service, c)
                end.sendall(answer)
                end.close()
                refusal = self.refusal(lambda: c.finish_login().call(GET_CLUSTER_NAME))
                self.assertEqual((refusal.code, text in refusal.text, c.answered_call), (code, not way, 8 if way else 7))
                self.assert_closed(c)
                c.close()
        unexpected = pdu(REQUEST, bytes(8)), response(b""), pdu(RESPONSE, b""), ADMITTED + pdu(BIND_ACK, bytes(8)), ADMITTED + pdu(FAULT, bytes(7))
        for answer in unexpected:
            c = self.connect(node, is_own=False)
            self.accept_login(service, c)[0].sendall(answer)
            self.assert_closed(c)
        self.assertEqual(node.log().count("clusportd has sent something unexpected"), len(unexpected))
        until(lambda: descriptors(node) == before, "the end of all connections")

    def test_association_ends_during_a_login(self):
        node, service = self.add_scripted_service()
        maker = self.connect(node)
        maker.bind()
        late = self.connect(node, group=maker.group)
        last, before = late.bind(), descriptors(node)
        maker.close()
        until(lambda: descriptors(node) < before, "the end of the first connection")
        late.send(last)
        refusal = self.refusal(late.finish_login)
        with service.accept()[0] as end:
            self.assertEqual((refusal.code, refusal.text, end.recv(1)), (UNAVAILABLE, "the association has ended", b""))

    def test_association_belongs_to_one_user(self):
        maker = self.connect().log_in()
        group = maker.call(OPEN_GROUP, string("Cluster Group"))[8:28]
        self.assertEqual(status_of(self.connect(group=maker.group, kind=SPNEGO).log_in().call(GET_GROUP_STATE, group)), 0)
        self.refusal(self.connect().log_in().call, GET_GROUP_STATE, group)
        self.assertIn("another user", self.refusal(self.connect(user="bob", group=maker.group).log_in).text)
        self.assertEqual(self.refusal(self.connect(group=maker.group ^ 1).bind).code, 0)
        self.assert_works(maker)

    def test_second_connection_overtakes_the_first(self):
        maker = self.connect()
        last = maker.bind()
        handle = self.connect(group=maker.group).log_in().call(OPEN_CLUSTER)[4:24]
        maker.send(last)
        self.assertEqual(status_of(maker.finish_login().call(CLOSE_CLUSTER, handle)), 0)

    def test_service_is_down_or_does_not_know_the_account(self):
        node = self.add_node(4).start()
        before = self.connect(node).log_in()
        node.stop_service()
        self.assert_closed(before)
        refusal = self.refusal(self.connect(node).log_in)
        self.assertEqual(refusal.code, UNAVAILABLE)
        node.wait_for_log("service_unavailable .*clusportd does not answer")
        node.service_options += ["--remote-user", "carol"]
        node.start_service()
        self.assertIn("systemctl reload clusportd", self.refusal(self.connect(node).log_in).text)

    def test_damaged_logins(self):
        """Kerberos itself reads these tokens, which the fuzzer replaces."""
        chance = random.Random(1)
        for i in range(200):
            c = self.connect(**WAYS[i % 3])
            leg = bytearray(c.leg(BIND, c.first_token()) if i % 2 else c.bind())
            leg[chance.randrange(len(leg))] ^= 1 << chance.randrange(8)
            c.send(leg)
            c.socket.shutdown(socket.SHUT_WR)
            while c.socket.recv(65536):
                pass
            c.close()
        self.assert_works(self.connect().log_in())

    def test_long_request_and_long_answer(self):
        for i in range(30):
            create_group(self.admin, f"{i} " + "long" * 50)
        self.assertEqual(self.admin.call(GET_CLUSTER_NAME, bytes(300000)), self.admin.call(GET_CLUSTER_NAME))
        answers = [self.connect(most=most).log_in().call(READ_JOURNAL, struct.pack("<qI", 1, 1 << 20), 1) for most in (1432, 5840, 65535)]
        self.assertGreater(len(answers[0]), 2 * 5840)
        self.assertEqual(answers, answers[:1] * 3)

    def test_calls_overtake_one_that_waits(self):
        revision = json.loads(self.node.clusport("status", "--format", "json"))["revision"]
        self.admin.send(self.admin.request(FOLLOW_JOURNAL, struct.pack("<qIII", revision + 1, 1 << 16, 30000, 1), 1))
        waiting = self.admin.call_id
        self.assert_works(self.admin)
        self.node.clusport("group", "create", "awaited")
        self.assertIn(b"awaited", self.admin.answer())
        self.assertEqual(self.admin.answered_call, waiting)

    def test_faults_are_sealed_for_our_library(self):
        for way in WAYS:
            c = self.connect(**way).log_in()
            fault = self.refusal(c.call, 999)
            self.assertEqual((fault.code, fault.is_sealed), (UNKNOWN_OPERATION, not way))
            self.assert_works(c)

    def test_bind_cannot_swap_interfaces(self):
        """A bind is not signed, so an attacker could rewrite it."""
        c = self.connect(interfaces={0: PRIVATE, 1: CMRP}).log_in()
        self.assertEqual(c.results, [2, 2])
        self.assertEqual(self.refusal(c.call, GET_CLUSTER_NAME).code, UNKNOWN_INTERFACE)
        c = self.connect(is_own=False, interfaces={0: PRIVATE, 1: CMRP}).log_in()
        self.assertEqual(c.results, [2, 0])
        self.assertEqual(c.call(GET_CLUSTER_NAME, context=1), self.admin.call(GET_CLUSTER_NAME))
        self.assertEqual(c.answered_context, 1)
        self.assertEqual(self.refusal(c.call, GET_CLUSTER_NAME).code, UNKNOWN_INTERFACE)

    def test_verification_trailer(self):
        def command(number, body):
            return struct.pack("<HH", number, len(body)) + body

        def header(call_id, opnum):
            return command(must | last | 3, struct.pack("<IIIHH", REQUEST, 0x10, call_id, 7, opnum))

        signature, last, must = bytes.fromhex("8ae3137102f43671"), 0x4000, 0x8000
        client = self.connect(is_own=False, interfaces={7: CMRP}).log_in()
        bitmask, unknown = command(must | 1, struct.pack("<I", 1)), command(must | last | 0x7F, bytes(4))
        client.call(GET_CLUSTER_NAME, bytes(4) + signature + bitmask + command(0x7F, bytes(8)) + command(must | 2, CMRP + NDR32) +
                    header(client.call_id + 1, GET_CLUSTER_NAME), 7)
        self.assertEqual(self.refusal(client.call, GET_CLUSTER_NAME, signature + header(client.call_id + 1, OPEN_CLUSTER), 7).code, DENIED)
        for wrong in (unknown, bitmask + unknown, header(1, GET_CLUSTER_NAME), command(last | 2, PRIVATE + NDR32), command(last | 2, CMRP + CMRP),
                      command(last | 2, CMRP), command(last | 1, b""), command(last | 0x7F, bytes(3)), bitmask, unknown[:-1], b""):
            with self.subTest(wrong):
                self.assertEqual(self.refusal(client.call, CREATE_GROUP, string("unverified") + signature + wrong, 7).code, DENIED)
        self.assertNotIn("unverified", self.node.clusport("group", "list"))
        # The same bytes in a parameter are data.
        client.call(OPEN_GROUP, struct.pack("<III", 9, 0, 9) + signature + command(must | last | 0x7F, b"a\0b\0") + bytes(2), 7)

    def test_later_alter_context(self):
        c = self.connect(is_own=False, interfaces={0: PRIVATE}).log_in()
        c.send(pdu(ALTER, bind_body({7: CMRP})))
        self.assertEqual(c.receive()[0], ALTER_RESPONSE)
        self.assertEqual(status_of(c.call(GET_CLUSTER_NAME, context=7)), 0)
        c.send(c.leg(ALTER, Gss(c.ccache, c.host, KERBEROS).step()))
        self.assertEqual(self.refusal(c.receive).code, DENIED)

    def test_user_cannot_speak_for_another(self):
        answer = self.connect(user="bob").log_in().call(SPEAK_FOR, string("alice@CLUSTER.TEST") + string("alice") + bytes(4), 1)
        self.assertEqual(struct.unpack_from("<I", answer)[0], DENIED)

    def test_only_what_is_sealed_reaches_the_service(self):
        def changed(at):
            def forge(c):
                fragment = bytearray(c.request(CREATE_GROUP, stub))
                fragment[at] ^= 1
                return fragment
            return forge

        def repeated(c):
            once = c.request(GET_CLUSTER_NAME)
            c.send(once)
            c.answer()
            return once

        def of_another_connection(c):
            return self.connect(is_own=c.id == OWN_ID).log_in().request(CREATE_GROUP, stub)

        def with_the_other_cipher(c):
            c.cipher = c.gss if c.id == OWN_ID else OwnCipher(c.gss)
            return c.request(CREATE_GROUP, stub)

        def with_changed_padding(c):
            fragment = bytearray(c.request(CREATE_GROUP, stub))
            fragment[-c.sealer().TOKEN_SIZE - 6] ^= 4
            return fragment

        stub = string("forged")
        forgeries = {
            "operation": changed(22), "context": changed(20), "call": changed(12), "stub": changed(30), "token": changed(-1),
            "salt": changed(-20), "padding": with_changed_padding, "other cipher": with_the_other_cipher,
            "other connection": of_another_connection,
            "reordered": lambda c: c.request(GET_CLUSTER_NAME) and c.request(CREATE_GROUP, stub),
            "only signed": lambda c: c.request(CREATE_GROUP, stub, encrypts=False),
            "repeated": repeated,
            "plain": lambda c: pdu(REQUEST, struct.pack("<IHH", 0, 0, CREATE_GROUP) + stub),
        }
        for (name, forge), way in itertools.product(forgeries.items(), WAYS[:2]):
            with self.subTest(name, **way):
                c = self.connect(**way).log_in()
                c.send(forge(c))
                fault = self.refusal(c.receive)
                self.assertEqual((fault.code, fault.is_sealed), (DENIED, False))
                self.assert_closed(c)
        self.node.wait_for_log("call_refused .*alice.*not sealed, or was modified")
        self.assertNotIn("forged", self.node.clusport("group", "list"))

    def test_token_must_be_inside_its_fragment(self):
        c = self.connect().log_in()
        body = struct.pack("<IHH", 0, 0, GET_CLUSTER_NAME) + struct.pack("<BBBBI", c.kind, c.level, 0, 0, c.id) + bytes(8)
        c.send(c.sealer().seal(pdu(REQUEST, body, token_size=8) + bytes(OwnCipher.TOKEN_SIZE - 8), 24))
        self.assertEqual(self.refusal(c.receive).code, DENIED)
        self.node.wait_for_log("call_refused .*alice.*not sealed, or was modified")

    def test_cancel_and_orphaned(self):
        c = self.connect().log_in()
        port = open_port(c)
        c.send(c.request(GET_NOTIFY, port) + c.sealed(CANCEL, b"") + pdu(ORPHANED, b"", call=c.call_id))
        self.assert_works(c)
        create_group(self.admin, "heard")
        self.assertIn("heard".encode("utf-16-le"), c.answer())

        c.send(c.request(GET_NOTIFY, port) + c.sealed(ORPHANED, b""))
        self.assert_works(c)
        create_group(self.admin, "unheard")
        self.assert_works(c)

    def test_client_that_leaves_takes_its_port_along(self):
        def ports():
            return len(self.admin.call(LIST_PORTS, context=1))

        before = ports()
        c = self.connect().log_in()
        c.send(c.request(GET_NOTIFY, open_port(c)))
        self.assertGreater(ports(), before)
        c.close()
        until(lambda: ports() <= before, "the end of the port")
        self.refusal(self.connect(group=c.group).bind)


if __name__ == "__main__":
    main()
