#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`resource create` makes one request with the properties, or several if the leader is too old for that."""

from harness import main
from scripted_adapter import PacemakerTest, group, resource

ERROR_NOT_SUPPORTED = 50
ERROR_INVALID_PARAMETER = 87
CREATE = "resource", "create", "data", "--group", "web", "--type", "Physical Disk", "Device=/dev/d", "Directory=/d", "RestartThreshold=7"


class Creation(PacemakerTest):
    def setUp(self):
        super().setUp()
        self.start(groups=[group("web", "Offline")])

    def create_as_old_leader(self, request):
        """An old leader gives this code, and no reason, for a command that it does not know."""
        if "common" in request:
            return ERROR_INVALID_PARAMETER
        return self.report(resources=[resource("data", "web", "Offline", id=request["id"], type="Physical Disk")])

    def test_one_request(self):
        self.done(*CREATE)
        request, = self.requests
        self.assertEqual(request["parameters"], {"device": "/dev/d", "directory": "/d", "fstype": "ext4", "force_unmount": "true"})
        self.assertEqual(request["after"]["RestartThreshold"], 7)
        self.assertNotIn("before", request)

    def test_old_leader(self):
        self.effects["create-resource"] = self.create_as_old_leader
        self.done(*CREATE)
        common, private = self.requests[2:]
        self.assertEqual((common["common"], private["parameters"]), ({"RestartThreshold": "7"}, {"device": "/dev/d", "directory": "/d"}))

    def test_old_leader_refuses_a_property(self):
        self.effects = {"create-resource": self.create_as_old_leader, "set": lambda _: ERROR_NOT_SUPPORTED}
        self.assertIn(f"(error {ERROR_NOT_SUPPORTED})", self.refused(1, *CREATE))
        self.assertEqual([request["command"] for request in self.requests[1:]], ["create-resource", "set", "delete"])


if __name__ == "__main__":
    main()
