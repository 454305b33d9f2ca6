# SPDX-License-Identifier: MIT
"""A client is served again after a web server has lost its node.

    python3 -m pytest test_web_server.py
    clusport why web --logs --from lab-logs
"""

from http.client import HTTPConnection

import clusport

ADDRESS = "10.0.0.100"
SERVER = {
    "CommandLine": "cd /run/local && uname -n >index.html && python3 -m http.server 80",
    "CheckCommand": "ss -Hltn sport = 80 | grep -q .",  # it is Online only once it listens
}


def fetch_page(lab: clusport.Lab) -> str:
    client = HTTPConnection(ADDRESS)
    with lab.connect(ADDRESS, 80, timeout=30) as client.sock:
        client.request("GET", "/")
        return client.getresponse().read().decode().strip()


def test_client_is_served_again() -> None:
    with clusport.Lab(nodes=3, keep_logs="lab-logs") as lab:
        web = lab.cluster.create_group("web")
        address = lab.cluster.create_resource(
            "address", group="web", type="IP Address", properties={"Address": ADDRESS})
        server = lab.cluster.create_resource(
            "server", group="web", type="Generic Application", properties=SERVER)
        server.depend_on(address)
        web.online(wait=True, timeout=60)
        lost = web.owner
        assert fetch_page(lab) == lost

        lab.kill(lost, wait=True)
        web.wait("Online", timeout=60)
        assert fetch_page(lab) == web.owner != lost
