# SPDX-License-Identifier: MIT
"""Three nodes of a cluster are upgraded one after the other while programs write and watch. The services are real; Corosync and
Pacemaker are those of tests/system/replication."""

import os
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.realpath(__file__)), "../../system/replication"))
from test_faults import Broken, Case


class RollingUpgrade(Case):
    def __init__(self, released, today, programs):
        super().__init__(1, False, count=3)
        self.today = today
        self.load_program = f"{programs.source}/tests/system/replication/load.py"
        self.load_environment = programs.environment()
        for node in self.nodes:
            self.use(node, released)

    @staticmethod
    def use(node, version):
        node.program = version.path("src/service/clusportd")
        node.group_module = version.path("tests/support/net-group.so")

    def run(self):
        for node in self.nodes:
            node.start()
        self.wait_until_well()
        self.start_load()
        for node in self.nodes:
            node.stop()
            self.use(node, self.today)
            node.start()
            self.wait_until_well()
        return self.finish()


def check(released, today, report):
    report.begin(f"Three nodes of {released.name} become today's one after the other")
    for programs in released, today:
        name, case, why = f"programs with the library of {programs.name}", RollingUpgrade(released, today, programs), ""
        try:
            writes = case.run()
        except Broken as error:
            why = f"{error}; see {case.folder}-kept"
        finally:
            case.end(bool(why))
        if why:
            report.failed(name, why)
        else:
            report.passed(f"{name}, {writes} writes")
