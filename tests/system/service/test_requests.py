#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""ClusportRequest(), and the one place that judges requests and previews. test_requests.py BUILD"""

import ctypes
import json

import clusport
from commands import DUMMY, CommandTest, outcome
from harness import BUILD, main, until
from scripted_adapter import PacemakerTest, group, resource

DRY_RUN, SAFE, ACCEPT_DATA_LOSS, NO_OTHER_GROUPS = 1, 2, 4, 8
OWNERS, RESUME, ONLINE, OFFLINE, DELETE, DRAIN = 2, 12, 14, 15, 18, 19
INVALID_PARAMETER, IO_PENDING, CAN_NOT_COMPLETE, CANCELLED, RETRY = 87, 997, 1003, 1223, 1237
LOCKED_STATUS = 5960
DEMOTION = {"action": "demote", "resource": "db1", "group": "pair", "from": "node1", "to": None,
            "unasked": False}
OLD_PROMOTION = {"action": "promote", "resource": "db2", "group": "pair", "from": None,
                 "to": "node2", "unasked": True, "old_data": "it lags"}


class Change(ctypes.Structure):
    _fields_ = [("size", ctypes.c_uint32), ("kind", ctypes.c_uint32),
                ("others", ctypes.POINTER(ctypes.c_void_p)), ("count", ctypes.c_uint32),
                ("unused", ctypes.c_void_p * 4)]


class Program:
    """A client of the C API."""

    def __init__(self, test):
        self.api = ctypes.CDLL(f"{BUILD}/src/lib/libclusapi.so")
        self.api.OpenCluster.restype = ctypes.c_void_p
        self.api.ClusportGetReason.restype = ctypes.c_char_p
        self.cluster = ctypes.c_void_p(self.api.OpenCluster(None))
        test.addCleanup(self.api.CloseCluster, self.cluster)

    def open(self, name):
        """Takes a name such as "Node node1"."""
        kind, name = name.split(" ", 1)
        function = getattr(self.api, f"OpenCluster{kind}")
        function.restype = ctypes.c_void_p
        return ctypes.c_void_p(function(self.cluster, name))

    def result(self, code, text):
        """Returns the code, the reason and the effects."""
        answer = code, self.api.ClusportGetReason().decode(), text.value and json.loads(text.value)
        self.api.LocalFree(text)
        return answer

    def request(self, name, kind, flags=0, others=()):
        handles = (ctypes.c_void_p * len(others))(*map(self.open, others))
        change, text = Change(ctypes.sizeof(Change), kind, handles, len(others)), ctypes.c_char_p()
        return self.result(self.api.ClusportRequest(self.open(name), ctypes.byref(change), flags,
                                                    ctypes.byref(text)), text)

    def preview(self, name, kind):
        text = ctypes.c_char_p()
        return self.result(self.api.ClusportPreviewRequest(self.open(name), kind - ONLINE + 1, None,
                                                           ctypes.byref(text)), text)


class OneMachine(CommandTest):
    def setUp(self):
        super().setUp()
        self.program = Program(self)
        self.base, self.top = f"{self.group}-base", f"{self.group}-top"
        self.do(f"resource create {self.base} --group {self.group} {DUMMY}",
                f"resource create {self.top} --group {self.group} {DUMMY}",
                f"resource depend {self.top} {self.base}")

    def test_flags(self):
        def ask(kind, flags=0, name=self.base):
            return self.program.request(f"Resource {name}", kind, flags)

        self.do(f"group online {self.group} --wait")
        code, _, effects = ask(OFFLINE, DRY_RUN)
        self.assertEqual((code, [(a["resource"], a["unasked"]) for a in effects["actions"]]),
                         (0, [(self.top, True), (self.base, False)]))
        code, reason, refused = ask(OFFLINE, SAFE)
        self.assertEqual((code, refused), (CANCELLED, {**effects, "refusal": {"code": code,
                                                                              "reason": reason}}))
        self.assertIn(f"would also stop '{self.top}'", reason)
        self.assertEqual(ask(OFFLINE, SAFE | DRY_RUN), (code, reason, refused))
        self.assertEqual([ask(OFFLINE, 0x100)[0], ask(DRAIN)[0], ask(99)[0]],
                         [INVALID_PARAMETER] * 3)
        self.assertEqual(self.show(self.base)["state"], "Online")
        until(lambda: ask(DELETE, SAFE, self.top)[0] != IO_PENDING)
        self.refused(1, "resource", "show", self.top)
        self.assertEqual(self.show(self.base)["state"], "Online")

    def test_start_without_other_groups(self):
        later = f"{self.group}-later"
        self.do(f"group create {later}", f"resource create {later} --group {later} {DUMMY}",
                f"group depend {later} {self.group}")
        self.addCleanup(self.do, f"group delete {later} --recursive")
        for flags, count in (0, 3), (NO_OTHER_GROUPS, 1):
            effects = self.program.request(f"Group {later}", ONLINE, DRY_RUN | flags)[2]
            self.assertEqual(len(effects["actions"]), count)
        self.program.request(f"Group {later}", ONLINE, NO_OTHER_GROUPS)
        self.await_state("online", later)
        self.assertEqual(self.show(self.base)["state"], "Offline")


class Pacemaker(PacemakerTest):
    hangs = False

    def setUp(self):
        super().setUp()
        self.start(groups=[group("web"), group("pair")],
                   resources=[resource("app", "web"),
                              resource("db1", "pair", promotable=True, promoted=True),
                              resource("db2", "pair", node="2", promotable=True)])
        self.program = Program(self)

    def answer_preview(self, request):
        if not self.hangs:
            super().answer_preview(request)

    def drain(self, flags=0):
        return self.program.request("Node node1", DRAIN, flags)

    def test_preview_has_the_verdict_of_the_request(self):
        self.actions = [OLD_PROMOTION]
        code, reason, effects = self.drain(DRY_RUN)
        self.assertEqual((code, effects), (LOCKED_STATUS, {
            "actions": self.actions, "refusal": {"code": code, "reason": reason}}))
        self.assertEqual(self.drain(), (code, reason, None))
        self.assertEqual(self.program.preview("Node node1", DRAIN), (0, "", effects))
        code, output, errors = outcome("node", "drain", "node1", "--dry-run")
        self.assertEqual((code, "OLD DATA" in output, reason in errors), (1, True, True))
        self.assertEqual((self.drain(DRY_RUN | ACCEPT_DATA_LOSS)[0], self.requests), (0, []))
        self.assertEqual((self.drain(ACCEPT_DATA_LOSS)[0], len(self.requests)), (0, 1))
        self.assertEqual(self.drain()[0], LOCKED_STATUS)

    def test_safe_request_needs_a_prediction(self):
        self.actions = None
        self.assertEqual((self.drain(SAFE)[0], self.requests), (CAN_NOT_COMPLETE, []))

    def test_what_happens_anyway_is_not_listed(self):
        self.actions = [{**DEMOTION, "anyway": True}]
        self.assertEqual(self.drain(DRY_RUN), (0, "", {"actions": []}))

    def test_verdict_holds_for_one_configuration(self):
        def change_configuration(_):
            self.rest_of_preview["configuration"] += 1
            self.actions = later
            return RETRY

        self.effects["pause"] = change_configuration
        for later, tokens, refusal in (([OLD_PROMOTION], [7], "would be promoted with old data"),
                                       ([DEMOTION], [7, 8, 9], "keeps changing")):
            self.actions, self.rest_of_preview = [DEMOTION], {"configuration": 7}
            self.requests.clear()
            code, reason, _ = self.drain()
            self.assertEqual((code, [each["configuration"] for each in self.requests]),
                             (LOCKED_STATUS, tokens))
            self.assertRegex(reason, f"{refusal}.*--accept-data-loss")
        answers = iter((RETRY, 0))
        self.effects = {"resume": lambda _: next(answers)}
        self.do("node pause node3 --accept-data-loss")
        self.assertNotIn("configuration", self.requests[-1])
        self.report(nodes=[{"id": "3", "name": "node3", "state": "Paused"}])
        self.await_state("paused", "node3", "node")
        self.assertEqual(self.program.request("Node node3", RESUME)[0], 0)

    def test_change_of_several_commands_is_judged_once(self):
        self.assertEqual(self.program.request("Resource app", OWNERS, SAFE, ["Node node1"])[0], 0)
        self.assertEqual([[each["command"] for each in seen] for seen in (self.previews, self.requests)],
                         [["exclude"] * 2] * 2)

    def test_start_without_other_groups(self):
        self.do("group depend web pair")
        for flags, count in (0, 3), (NO_OTHER_GROUPS, 1):
            self.assertEqual(self.program.request("Group web", ONLINE, flags)[0], 0)
            self.assertEqual(len(self.requests[-1]["objects"]), count)

    def test_hung_scheduler_holds_up_no_stop(self):
        self.hangs = True
        self.done("resource", "offline", "app")
        self.assertEqual([each["command"] for each in self.requests], ["offline"])

    def test_only_a_property_with_an_effect_waits_for_the_scheduler(self):
        self.report(groups=[group("files")], resources=[
            resource("data", "files", agent="ocf:heartbeat:Filesystem",
                     parameters={"device": "none", "directory": "/srv/data", "fstype": "tmpfs"}),
            resource("job", "web", agent="ocf:clusport:generic-application",
                     type="Generic Application")])
        self.done("wait", "--for", "exists", "resource", "job")
        cluster = self.enterContext(clusport.Cluster())
        web, app, job = cluster.groups["web"], cluster.resources["app"], cluster.resources["job"]

        def is_predicted(change, values):
            self.previews.clear()
            self.requests.clear()
            change(values)
            self.assertEqual(len(self.requests), 1)
            return bool(self.previews)

        for change, values, expected in (
                (app.set_common, {"Description": "shop"}, False),
                (app.set_common, {"description": "shop", "RestartDelay": 700}, False),
                (web.set_common, {"Description": "shop"}, False),
                (web.set, {"Team": "shop"}, False),
                (app.set_common, {"Description": "shop", "restartthreshold": 7}, True),
                (web.set_common, {"Priority": 3000}, True),
                (app.set, {"fake": "1"}, True)):
            with self.subTest(values):
                self.assertEqual(is_predicted(change, values), expected)
        with job.accept_data_loss():  # only the guard of disks is left
            for values, expected in (({"Team": "shop"}, False), ({"CommandLine": "true"}, True),
                                     ({"Pacemaker.priority": "5"}, True)):
                with self.subTest(values):
                    self.assertEqual(is_predicted(job.set, values), expected)


if __name__ == "__main__":
    main()
