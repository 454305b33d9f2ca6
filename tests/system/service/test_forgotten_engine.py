#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A node of a cluster whose service lacks --engine. The test has its own /run and /etc."""

import os
import shutil
import subprocess
import tempfile

from commands import CliTest
from files import write
from harness import LIMIT, main
from namespaces import enter_namespaces
from service import Service

ASKED = "has several nodes, but clusportd would manage this one alone; add '--engine pacemaker'"


def configure_corosync(count: int) -> None:
    nodes = "".join(f"\tnode {{\n\t\tnodeid: {i + 1}\n\t}}\n" for i in range(count))
    write("/etc/corosync/corosync.conf", f"nodelist {{\n{nodes}\t#node {{\n\t#}}\n}}\n")


class ForgottenEngine(CliTest):
    def on_default_socket(self) -> Service:
        service: Service = self.new_service()
        service.socket = os.environ["CLUSPORT_SOCKET"] = "/run/clusport/clusport.sock"
        return service

    def assert_ends_and_asks(self, service: Service, times: int = 1) -> None:
        self.assertEqual(service.process.wait(LIMIT), 1)
        self.assertEqual(service.read_log().count(ASKED), times)

    def test_it_asks_until_an_engine_is_chosen(self) -> None:
        configure_corosync(2)
        service = self.on_default_socket()
        for times in 1, 2:
            service.launch()
            self.assert_ends_and_asks(service, times)
        service.start(options=["--engine", "embedded"])
        service.stop()
        service.launch()
        self.assert_ends_and_asks(service, 3)

    def test_the_advice_works(self) -> None:
        configure_corosync(2)
        service = self.on_default_socket()
        service.launch()
        self.assert_ends_and_asks(service)
        service.use_adapter("single_node_adapter", "lone-group.so")
        service.start()

    def test_a_state_in_use_keeps_running(self) -> None:
        configure_corosync(1)
        service = self.on_default_socket()
        service.start()
        self.done("group", "create", "web")
        configure_corosync(3)
        service.restart()
        self.done("group", "show", "web")

    def test_a_machine_that_joins_a_cluster_later_asks_at_the_next_start(self) -> None:
        configure_corosync(1)
        service = self.on_default_socket()
        service.start()
        configure_corosync(2)
        self.done("group", "list")
        service.stop()
        service.launch()
        self.assert_ends_and_asks(service)

    def test_a_state_that_has_had_a_resource_keeps_running(self) -> None:
        configure_corosync(1)
        service = self.on_default_socket()
        service.start()
        self.do("group create web")
        self.done("resource", "create", "app", "--group", "web", "--type", "Generic Application", "CommandLine=true")
        configure_corosync(2)
        self.do("resource delete app")
        self.do("group delete web")
        self.done("group", "list")
        service.restart()
        self.do("group create web")

    def test_a_private_service_runs(self) -> None:
        configure_corosync(2)
        self.new_service().start()
        self.done("group", "create", "web")


if __name__ == "__main__":
    enter_namespaces("--mount")
    with tempfile.TemporaryDirectory() as kept:
        for name in "passwd", "group":
            shutil.copy(f"/etc/{name}", kept)
        for folder in "/run", "/etc":
            subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "none", folder], check=True)
        shutil.copytree(kept, "/etc", dirs_exist_ok=True, copy_function=shutil.copyfile)
    os.chmod("/etc", 0o755)
    os.mkdir("/etc/corosync")
    main()
