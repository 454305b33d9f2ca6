#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""One request changes the private properties of several resources. The scenarios of the engine and
the adapter have the order of restarts, and tests/cluster/test_reconfigure.py has real nodes."""

import json
import os
from ctypes import byref, c_void_p, string_at

import clusport
from clusport import _api, _values
from commands import CommandTest
from files import read, write_script
from harness import LIMIT, main, until
from scripted_adapter import PacemakerTest, group, guid, resource

INVALID_DATA, INVALID_PARAMETER, NOT_ENOUGH_QUOTA, NOT_FOUND, OLD_DATA = 13, 87, 1816, 5007, 5960


def call(cluster, changes, preview=None):
    """Returns the code and the reason of the C function. A list may be given as bytes."""
    parts = (_api.Parameters * len(changes))()
    for part, (name, values) in zip(parts, changes):
        data = values if isinstance(values, bytes) else _values.write_properties(values, {})
        part.resource, part.list, part.list_size = name and name.encode(), data or None, len(data)
    arguments = c_void_p(cluster._handle), parts, len(parts)
    code = (_api.lib.ClusportReconfigure(*arguments) if preview is None
            else _api.lib.ClusportPreviewReconfigure(*arguments, byref(preview)))
    return code, _api.lib.ClusportGetReason().decode()


def preview(cluster, changes):
    answer = c_void_p()
    assert call(cluster, changes, answer)[0] == 0, _api.lib.ClusportGetReason()
    actions = json.loads(string_at(answer))["actions"]
    _api.lib.LocalFree(answer)
    return [f"{each['action']} {each['resource']}" for each in actions]


class OneMachine(CommandTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(clusport.Cluster())
        self.log = f"{self.service.folder}/{self.group}.log"
        self.program = write_script(
            f"{self.service.folder}/{self.group}",
            f'echo "$1 $2" >>{self.log}\n[ "$2" != bad ] && exec sleep 9000\n')
        # A periodic check would fail while the log is empty.
        rarely = "LooksAlivePollInterval=3600000", "IsAlivePollInterval=3600000"
        for name in "db", "app":
            self.resource(name, "Generic Application", f"CommandLine={self.program} {name} 1",
                          f"CheckCommand=grep -q '^{name} ' {self.log}", "RestartAction=0",
                          *rarely)
        self.do("resource depend app db", f"group online {self.group} --wait")
        os.truncate(self.log, 0)

    def command(self, name, version):
        return {"CommandLine": f"{self.program} {name} {version}"}

    def change(self, **versions):
        changes = {name: self.command(name, version) for name, version in versions.items()}
        self.cluster.reconfigure(changes, wait=True, timeout=LIMIT)

    def starts(self):
        return read(self.log).splitlines()

    def test_one_transaction_and_one_restart(self):
        since = self.revision()
        self.assertEqual(preview(self.cluster, [("db", self.command("db", 2))]),
                         ["restart db", "restart app"])
        self.assertEqual(self.revision(), since)
        with self.cluster.reason("release 2"):
            self.change(app=2, db=2)
        self.assertEqual(self.starts(), ["db 2", "app 2"])
        changes = self.history("--filter", "resource.private-property", since=since)
        self.assertEqual([each["transaction"] for each in changes], [since + 1] * 2)
        incident = self.cluster.history(self.group)[-1]
        self.assertEqual((incident.planned, incident.reason), (True, "release 2"))

    def test_label_restarts_nothing(self):
        self.assertEqual(preview(self.cluster, [("db", {"Team": "shop"})]), [])
        self.assertEqual(call(self.cluster, [("db", {"Team": "shop"})]), (0, ""))
        shown = self.show("db")
        self.assertEqual((shown["state"], shown["needs_restart"]), ("Online", False))
        self.assertEqual(self.cluster.resources["db"].properties["Team"], "shop")

    def test_stock_agent_has_labels_too(self):
        self.do(f"resource online {self.dummy('stock')} --wait")
        self.assertEqual(preview(self.cluster, [("stock", {"Team": "shop"})]), [])
        self.assertEqual(call(self.cluster, [("stock", {"Team": "shop"})]), (0, ""))
        self.service.restart()
        self.cluster.resources["stock"].wait("Online", LIMIT)
        self.assertEqual(preview(self.cluster, [("stock", b"")]), [])
        self.assertEqual(preview(self.cluster, [("stock", {"fake": "2"})]), ["restart stock"])

    def test_path_on_a_disk_is_noticed(self):
        self.resource("files", "Physical Disk", "Device=/dev/none", "Directory=/srv/files")
        self.cluster.resources["db"].offline(wait=True)
        changes = [("files", b""), ("app", {"CurrentDirectory": "/srv/files"})]
        warning = call(self.cluster, changes)[1]
        self.assertEqual(warning.count("has its CurrentDirectory on the disk files"), 1, warning)

    def test_earlier_change_is_applied_without_a_list(self):
        self.cluster.resources["app"].set(self.command("app", 2))
        self.assertEqual(call(self.cluster, [("db", b""), ("app", b"")]), (0, ""))
        self.cluster.resources["app"].wait("Online", LIMIT)
        self.assertEqual(self.starts(), ["app 2"])

    def test_revert(self):
        bad = {**self.command("db", "bad"), "CheckCommand": "false"}
        good = {**self.command("db", 1), "CheckCommand": f"grep -q '^db 1' {self.log}"}
        with self.assertRaisesRegex(clusport.Error, "resource 'db' failed: .*exit"):
            self.cluster.reconfigure({"db": bad}, wait=True, timeout=LIMIT)
        self.cluster.reconfigure({"db": good}, wait=True, timeout=LIMIT)
        self.assertEqual(self.starts(), ["db bad", "db 1", "app 1"])

    def test_revert_of_provider_starts_failed_dependent(self):
        self.cluster.resources["app"].fail()
        self.change(db=2)
        self.assertEqual(self.starts(), ["db 2", "app 1"])

    def test_killed_service_finishes_the_restarts(self):
        self.cluster.reconfigure({name: self.command(name, 2) for name in ("db", "app")})
        self.service.restart()
        self.change(db=2, app=2)
        self.assertEqual(self.starts(), ["db 2", "app 2"])

    def test_refusals_change_nothing(self):
        since = self.revision()
        good = "db", self.command("db", 2)
        for part, code, reason in (
                (("gone", {}), NOT_FOUND, "there is no resource 'gone'"),
                (("DB", {}), INVALID_PARAMETER, "resource 'db' is named twice"),
                (("app", {"WaitForExit": "1"}), INVALID_DATA, "resource 'app': .*WaitForExit"),
                (("app", {"CommandLine": None}), INVALID_PARAMETER, "app could not run after"),
                (("app", {"Big": "x" * (1 << 20)}), NOT_ENOUGH_QUOTA, "resource 'app': .* 1 MiB")):
            for answer in None, c_void_p():
                result = call(self.cluster, [good, part], answer)
                self.assertEqual(result[0], code, result)
                self.assertRegex(result[1], reason)
        self.assertEqual(call(self.cluster, [good, (None, {})])[0], INVALID_PARAMETER)
        self.assertEqual(call(self.cluster, []), (0, ""))
        self.assertEqual((self.revision(), self.starts()), (since, []))

    def test_size_limit(self):
        names = [self.dummy(f"big{i}") for i in range(4)]
        changes = [(name, {"fake": "x" * 500_000}) for name in names]
        self.assertEqual(call(self.cluster, changes),
                         (NOT_ENOUGH_QUOTA, "one request changes at most 3 MiB of properties, with "
                                            "strings in UTF-16"))
        self.assertEqual(call(self.cluster, changes[:3])[0], 0)

    def test_secret_stays_out_of_events(self):
        since = self.revision()
        self.cluster.reconfigure({"app": {"Environment": ["KEY=hunter2"]}}, wait=True)
        events = self.history_text(since=since)
        self.assertIn("Environment", events)
        self.assertNotIn("hunter2", events + self.service.read_log())

    def test_warning_names_its_resource(self):
        code, warning = call(self.cluster, [("app", {"Pacemaker.critical": "maybe"})])
        self.assertEqual(code, 0)
        self.assertRegex(warning, "^resource 'app': the value of Pacemaker.critical is neither")


class Pacemaker(PacemakerTest):
    def setUp(self):
        super().setUp()
        self.start(groups=[group("web"), group("pair")],
                   resources=[self.db(), self.app(),
                              resource("db1", "pair", promotable=True, promoted=True),
                              resource("db2", "pair", node="2", promotable=True)])
        self.cluster = self.enterContext(clusport.Cluster())
        self.effects["reconfigure"] = lambda _: self.report(resources=[self.db(fake="2")])

    def db(self, state="Online", fake="1"):
        return resource("db", "web", state, parameters={"fake": fake})

    def app(self, state="Online"):
        return resource("app", "web", state, depends=[guid("db")])

    def progress(self, name):
        return self.cluster.resources[name]._read(clusport._reading.TO_ONLINE)["to_online"][0].split()[0]

    def test_failed_dependent_is_retried_in_the_same_request(self):
        self.report(resources=[self.app("Failed")])
        self.cluster.resources["app"].wait("Failed", LIMIT)
        self.cluster.reconfigure({"db": {"fake": "2"}, "db1": {}})
        request, = self.requests
        self.assertEqual(request["parts"],
                         [{"command": "set", "object": guid("db"), "parameters": {"fake": "2"}},
                          {"command": "set", "object": guid("app"), "retry": True}])

    def test_nothing_to_do_reaches_no_adapter(self):
        self.cluster.reconfigure({"db": {"fake": "1"}})
        self.cluster.reconfigure({})
        self.assertEqual(self.requests, [])

    def test_wait_lasts_until_the_restart_of_each(self):
        self.cluster.reconfigure({"db": {"fake": "2"}})
        self.assertEqual((self.progress("db"), self.progress("app")), ("checking", "checking"))
        stop = {"id": 1, "kind": "stop", "resource": guid("app"), "node": "1"}
        self.report(resources=[self.app("Offline")], operations=[stop])
        self.report(resources=[self.app()])
        until(lambda: self.progress("app") == "reached")
        self.assertEqual(self.progress("db"), "checking")

    def test_stop_before_the_change_does_not_end_the_wait(self):
        stop = {"id": 1, "kind": "stop", "resource": guid("db"), "node": "1"}
        self.effects["reconfigure"] = lambda _: self.report(
            resources=[self.db("OnlinePending", "2")], operations=[stop])
        self.cluster.reconfigure({"db": {"fake": "2"}})
        self.report(resources=[self.db(fake="2")])
        until(lambda: self.cluster.resources["db"].state == "Online")
        self.assertEqual(self.progress("db"), "checking")

    def test_old_data_needs_consent_for_each_resource(self):
        self.actions = [{"action": "promote", "resource": "db2", "group": "pair", "from": None,
                         "to": "node2", "unasked": True, "old_data": "it lags"}]
        changes = [("db", {"fake": "2"}), ("db1", {"fake": "2"})]
        self.assertEqual(call(self.cluster, changes)[0], OLD_DATA)
        self.enterContext(self.cluster.resources["db"].accept_data_loss())
        self.assertEqual((call(self.cluster, changes)[0], self.requests), (OLD_DATA, []))
        self.enterContext(self.cluster.resources["db1"].accept_data_loss())
        self.assertEqual((call(self.cluster, changes)[0], len(self.requests)), (0, 1))


if __name__ == "__main__":
    main()
