#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""How soon a program knows what Pacemaker says, beside an alert agent and crm_mon: pacemaker.py BUILD. Root; `make
bench BENCH=cluster` runs it."""

import os
import shutil
import subprocess
import sys
import tempfile

build = os.path.realpath(sys.argv[1])
tool = os.path.join(os.path.dirname(os.path.realpath(__file__)), "../tools/lab")
name = f"bench-{os.getpid()}"
folder = tempfile.mkdtemp(prefix="clusport-bench-")  # alert agents run as hacluster, who cannot read the lab's
CHANGES, BURST = 20, 500


def lab(*arguments: str, stdout: int | None = None) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([tool, "--name", name, *arguments], check=True, text=True, env={**os.environ, "BUILD": build}, stdout=stdout)


def node(*command: str) -> str:
    return lab("node1", *command, stdout=subprocess.PIPE).stdout


def cpu_ms(program: str) -> float:
    """Returns the CPU time that the program has used so far."""
    pid = node("pgrep", "-x", program[:15]).strip()
    return int(node("cat", f"/proc/{pid}/schedstat").split()[0]) / 1e6


lab("up", "1", stdout=subprocess.DEVNULL)
try:
    os.mkfifo(folder + "/alerts")
    with open(folder + "/agent", "w", encoding="ascii") as agent:
        agent.write(f'#!/bin/sh\n[ "$CRM_alert_kind" != attribute ] || echo "$CRM_alert_attribute_value" >{folder}/alerts\n')
    os.chmod(folder, 0o755)
    os.chmod(folder + "/alerts", 0o666)
    os.chmod(folder + "/agent", 0o755)
    node("cibadmin", "--modify", "--allow-create", "--scope", "alerts", "--xml-text",
         f'<alerts><alert id="bench" path="{folder}/agent"><select><select_attributes/></select></alert></alerts>')
    node("crm_mon", "--daemonize", "--show-node-attributes", "--output-as=html", f"--output-to={folder}/crm_mon.html")
    made = 0
    for resources in 10, 100, 500:
        node("cibadmin", "--modify", "--allow-create", "--scope", "resources", "--xml-text", "<resources>" + "".join(
            f'<primitive id="r{i}" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="r{i}-meta">'
            f'<nvpair id="r{i}-role" name="target-role" value="Stopped"/></meta_attributes></primitive>'
            for i in range(made, resources)) + "</resources>")
        made = resources
        node("clusport", "wait", "--for", "exists", "resource", f"r{resources - 1}")
        node("crm_resource", "--wait")
        before = [cpu_ms("clusport-pacemaker"), cpu_ms("clusportd")]
        print(f"== {resources} resources")
        lab("node1", build + "/bench/pacemaker", folder, str(CHANGES), "0")
        used = [cpu_ms("clusport-pacemaker") - before[0], cpu_ms("clusportd") - before[1]]
        print(f"CPU time per change: adapter {used[0] / CHANGES:.2f} ms, service {used[1] / CHANGES:.2f} ms")
        lab("node1", build + "/bench/pacemaker", folder, "0", str(BURST))
finally:
    lab("down")
    shutil.rmtree(folder)
