#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`resource create` makes one request with the properties."""

from harness import main
from scripted_adapter import PacemakerTest, group

CREATE = "resource", "create", "data", "--group", "web", "--type", "Physical Disk", "Device=/dev/d", "Directory=/d", "RestartThreshold=7"


class Creation(PacemakerTest):
    def setUp(self):
        super().setUp()
        self.start(groups=[group("web", "Offline")])

    def test_one_request(self):
        self.done(*CREATE)
        request, = self.requests
        self.assertEqual(request["parameters"], {"device": "/dev/d", "directory": "/d", "fstype": "ext4", "force_unmount": "true"})
        self.assertEqual(request["after"]["RestartThreshold"], 7)
        self.assertNotIn("before", request)


if __name__ == "__main__":
    main()
