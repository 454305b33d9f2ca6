# SPDX-License-Identifier: MIT
"""An agent for the lab's nodes whose operations a test can hold up, or make fail."""

import os

from files import read
from harness import until
from nodes import FOLDER

AGENT = "ocf:gated:Dummy"
GATES = f"{FOLDER}/gates"
SCRIPT = """#!/bin/sh
gate=@GATES@/${OCF_RESKEY_fake:-$OCF_RESOURCE_INSTANCE} state=/run/gated-$OCF_RESOURCE_INSTANCE
if [ -e "$gate.$1" ]; then
    echo >>"$gate.arrivals"
    while [ -e "$gate.$1" ]; do sleep 0.1; done
fi
case $1 in
meta-data) echo '<resource-agent name="Dummy"><version>1.1</version><parameters>
    <parameter name="fake"><content type="string"/></parameter></parameters><actions/>
    </resource-agent>' ;;
start) [ ! -e "$gate.fails" ] && [ ! -e "$gate.fails-on-$(uname -n)" ] && : >"$state" ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] || exit 7 ;;
esac
"""


def install_agent():
    os.mkdir(GATES)
    os.mkdir(f"{FOLDER}/agents/gated")
    with open(f"{FOLDER}/agents/gated/Dummy", "w") as file:
        file.write(SCRIPT.replace("@GATES@", GATES))
    os.chmod(file.name, 0o755)


class Gate:
    """Within its `with`, the resource's "start" or "stop" waits. With "fails" or "fails-on-NODE"
    its start fails. The embedded engine does not tell agents the name, so `fake` must have it."""

    def __init__(self, resource, what):
        self.path, self.arrivals = f"{GATES}/{resource}.{what}", f"{GATES}/{resource}.arrivals"

    def __enter__(self):
        for path in self.arrivals, self.path:
            open(path, "w").close()
        return self

    def __exit__(self, *_):
        os.remove(self.path)

    def await_arrivals(self, count=1):
        until(lambda: len(read(self.arrivals)) >= count, f"an operation at {self.path}")
