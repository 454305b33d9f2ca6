#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The service keeps incomplete resources from starting, and running ones complete."""

import os

from commands import CliTest, CommandTest
from files import write_script
from harness import main, until
from scripted_adapter import PacemakerTest, group, guid, resource

LINK = "ocf:heartbeat:symlink"


class Embedded(CommandTest):
    def test_agent_decides_what_is_required(self):
        self.done("group", "create", "files")
        create = "resource create --group files --type ocf:heartbeat:Filesystem".split()
        self.assertIn("directory=VALUE", self.refused(2, *create, "logs", "device=/dev/none"))
        self.refused(2, *create, "logs", "device=/dev/none", "--dry-run")
        self.done(*create, "logs", "device=/dev/none", "--unchecked")
        self.done(*create, "data", "device=/dev/none", "directory=/none")  # fstype is "required"

    def test_start_fails_without_the_agent_and_can_be_repeated(self):
        self.do("group create links",
                f"resource create new --group links --type {LINK} target=/etc --unchecked",
                "resource set new --common RestartAction=0")
        self.assertIn("needs link=VALUE", self.refused(3, "resource", "online", "new", "--wait"))
        self.do(f"resource set new link={self.service.folder}/new", "resource online new --wait")

    def test_running_resource_stays_complete(self):
        self.do("group create web",
                "resource create name --group web --type 'Network Name' Name=web",
                f"resource create link --group web --type {LINK} link={self.service.folder}/link "
                "target=/etc",
                "group online web --wait")
        for name, needed in ("name", "Name"), ("link", "target"):
            for words in ("unset", needed), ("set", needed + "="), ("unset", needed, "--dry-run"):
                self.assertIn(f"needs {needed}=VALUE",
                              self.refused(1, "resource", words[0], name, *words[1:]))
            self.assertTrue(self.show(name)["properties"][needed])
            self.do(f"resource offline {name} --wait", f"resource unset {name} {needed}")


class OwnAgent(CliTest):
    def create(self, name, other_actions, stopped=7):
        """The agent calls a value required, and runs without it. Returns its state file."""
        runs = f"{self.agents}/{name}.runs"
        write_script(f"{self.agents}/site/{name}", f"""case $1 in
            start) touch {runs} ;;
            stop) rm -f {runs} ;;
            monitor) [ -e {runs} ] || exit {stopped} ;;
            meta-data) echo '<parameter name="host" required="1"></parameter>' ;;
            {other_actions}
            esac""")
        self.do(f"group create {name}",
                f"resource create {name} --group {name} --type ocf:site:{name} --unchecked")
        return runs

    def setUp(self):
        service = self.new_service()
        self.agents = f"{service.folder}/ocf"
        os.makedirs(f"{self.agents}/site")
        service.start(options=("--ocf-path", self.agents))

    def test_agent_without_validation_is_restarted(self):
        for usage, stopped in (1, 7), (2, 7), (3, 1):
            runs = self.create(f"app{usage}", f"*) echo usage >&2; exit {usage}", stopped)
            self.do(f"resource set app{usage} --common LooksAlivePollInterval=100 RestartDelay=0",
                    f"resource online app{usage} --wait")
            os.unlink(runs)
            until(lambda: os.path.exists(runs))

    def test_rejection_by_validation_or_probe_counts(self):
        self.create("validates", "validate-all) exit 1 ;; *) exit 3")
        self.create("probes", "*) exit 1", stopped=6)
        for name in "validates", "probes":
            self.do(f"resource set {name} --common RestartAction=0")
            self.assertIn("needs host=VALUE", self.refused(3, "resource", "online", name, "--wait"))


class Pacemaker(PacemakerTest):
    def setUp(self):
        super().setUp()
        self.start(groups=[group("web", "Offline")],
                   resources=[resource("page", "web", "Offline", "", wanted=False), self.link()])

    @staticmethod
    def link(**fields):
        return {**resource("link", "web", "Offline", "", agent=LINK, wanted=False, parked=True,
                           parameters={"link": "/none"}), **fields}

    def test_start_names_what_is_missing(self):
        for options in (), ("--dry-run",):
            errors = self.refused(1, "resource", "online", "link", *options)
            self.assertIn("needs target=VALUE", errors)
        self.assertEqual(self.requests + self.previews, [])

    def test_group_starts_without_it_until_it_is_complete(self):
        self.done("group", "online", "web")
        request = self.requests.pop()
        self.assertEqual(request["incomplete"], [guid("link")])
        self.assertIn("needs target=VALUE", request["warning"])
        self.report(resources=[resource("page", "web"), self.link(wanted=True)])
        self.await_state("online", "page")
        self.assertIn("needs target=VALUE", self.refused(1, "group", "online", "web"))
        self.assertEqual(self.requests, [])
        self.report(resources=[self.link(wanted=True, parameters={"link": "/a", "target": "/b"})])
        request, = until(lambda: self.requests)
        self.assertEqual((request["command"], request["object"]), ("unpark", guid("link")))

    def test_preview_includes_the_start_that_a_last_value_causes(self):
        self.report(resources=[resource("page", "web"), self.link(wanted=True)])
        self.await_state("online", "page")
        self.do("resource unset link link --dry-run", "resource set link target=/b --dry-run")
        self.assertEqual([each.get("unpark") for each in self.previews], [None, True])

    def test_existing_resource_starts_whatever_it_seems_to_lack(self):
        """A rule may give it the value on its node."""
        self.report(resources=[resource("page", "web"), self.link(parked=False)])
        self.await_state("online", "page")
        self.done("resource", "online", "link")
        self.assertNotIn("incomplete", self.requests.pop())

    def test_loss_of_a_value_is_refused_or_parks(self):
        values = {"parked": False, "parameters": {"link": "/a", "target": "/b"}}
        self.report(resources=[self.link(state="Online", node="1", wanted=True, **values)])
        self.await_state("online", "link")
        self.assertIn("needs target=VALUE", self.refused(1, "resource", "unset", "link", "target"))
        self.report(resources=[self.link(**values)])
        self.await_state("offline", "link")
        self.do("resource set link target=/c", "resource unset link target")
        self.assertEqual([request.get("park") for request in self.requests], [None, True])

    def test_only_names_that_a_stock_agent_ignores_are_unread(self):
        self.report(resources=[resource("own", "web", agent="ocf:vendor:Own"),
                               resource("db", "web", agent="ocf:heartbeat:mysql")])
        self.do("wait --for exists resource db --timeout 30s")
        names = "Note=1 datadir=/a datadir_default=/a data=1 trace_ra=0 pcmk_delay_max=1"
        self.do(f"resource set db --unchecked {names}", f"resource set own --unchecked {names}")
        self.assertEqual([request.get("unread") for request in self.requests],
                         [{"Note": "3:1", "data": "3:1"}, None])


if __name__ == "__main__":
    main()
