#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Whom `clusport serve` answers: hosts, TLS, passwords, proxies, and clients that misbehave."""

import base64
import concurrent.futures
import contextlib
import os
import pathlib
import re
import select
import shutil
import ssl
import subprocess

from commands import CommandTest, run_shell
from gateway import Gateway, next_event
from harness import LIMIT, main, need, until

LISTEN = "--listen", "127.0.0.1:0"


def output_of(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def login(user, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


class Access(CommandTest):
    def path(self, name):
        return f"{self.service.folder}/{self.group}-{name}"

    def certificate(self, name, authority=None, purpose="serverAuth"):
        """Makes NAME.crt and NAME.key, and returns their paths."""
        paths = self.path(name + ".crt"), self.path(name + ".key")
        signed = ["-CA", authority[0], "-CAkey", authority[1], "-addext", "extendedKeyUsage=" + purpose] if authority else []
        output_of("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=" + name,
                  "-addext", "subjectAltName=IP:127.0.0.1", "-out", paths[0], "-keyout", paths[1], *signed)
        return paths

    def trusting(self, server, client=None):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(server[0])
        if client:
            context.load_cert_chain(*client)
        return context

    def test_requests_as_rfc_9112_says(self):
        gateway = Gateway(self)
        for target, headers, status in (
                ("/status", [], 400), ("/status", ["Host: localhost", "host: localhost"], 400), ("/status", ["Host: local host"], 400),
                ("/status", ["Host: localhost:x"], 400), ("/status", ["Host: a@localhost"], 400), ("/status", ["Host: [::1"], 400),
                ("/status", ["Host : localhost"], 400), ("/status", ["Host: localhost. "], 200), ("/status", ["Host:"], 200),
                ("http://localhost/api/v1/incidents?limit=1", ["Host: evil.example"], 200), ("HTTP://[::1]:80", ["Host: a"], 200),
                ("http://localhost/api/v1/incidents?limit=x", ["Host: localhost"], 400), ("http://localhost/none", ["Host: a"], 404),
                ("http://evil.example/status", ["Host: localhost"], 403), ("http://localhost/status", [], 400),
                ("http://localhost@evil.example/status", ["Host: localhost"], 400), ("http:///status", ["Host: localhost"], 400),
                ("https://localhost/status", ["Host: localhost"], 421),
                ("/status", ["Host: localhost", "Content-Length: 1000000000"], 413),
                ("/status", ["Host: localhost", "Cookie: " + "x" * 33000], 431), ("/" + "x" * 33000, ["Host: localhost"], 414)):
            self.assertEqual(gateway.status_of("\r\n".join([f"GET {target} HTTP/1.1", *headers])), status, (target[:50], str(headers)[:50]))
        self.assertEqual(gateway.status_of("GET /status HTTP/1.0\r\nHost: localhost\r\nHost: localhost"), 400)

    def test_own_names_and_warnings_beyond_loopback(self):
        if subprocess.run(["unshare", "--net", "--uts", "--mount", "true"], capture_output=True).returncode != 0:
            self.skipTest("this user cannot make namespaces")
        pathlib.Path(self.path("hosts")).write_text("127.0.1.1 node1.lan monitor # comment\n192.0.2.1 other\n")
        script = """ip link set lo up && hostname node1.example.org && mount --bind "$0" /etc/hosts && mkfifo "$0.url" || exit
            clusport serve --listen 0.0.0.0:12587 "$@" >"$0.url" &
            read -r url <"$0.url" && rm "$0.url"
            for name in node1.example.org NODE1 node1.lan monitor. other comment node1.evil.example; do
                curl -s --noproxy '*' -o /dev/null -w '%{http_code} ' -H "Host: $name:12587" http://127.0.1.1:12587/metrics
            done
            kill $! && wait $!"""

        def serve(*options):
            result = run_shell("--net", "--uts", "--mount", "sh", "-c", script, self.path("hosts"), *options, shell="unshare")
            self.assertEqual(result.returncode, 0, result.stderr)
            return result

        result = serve()
        self.assertEqual(result.stdout, "200 200 200 200 403 403 403 ")
        self.assertIn("warning: anyone who can reach http://0.0.0.0:12587/", result.stderr)
        server = self.certificate("server")
        tls, passwords = ("--tls-cert", server[0], "--tls-key", server[1]), ("--passwords", self.path("passwords"))
        output_of("htpasswd", "-cbB", passwords[1], "ann", "secret")
        for options, warning in (tls, "anyone who can reach https:"), (passwords, "unencrypted"):
            self.assertIn(warning, serve(*options).stderr)
        self.assertEqual([serve(*tls, *more).stderr for more in (passwords, ("--client-ca", server[0]))], ["", ""])

    def test_certificates_are_renewed(self):
        old, new, used = self.certificate("old"), self.certificate("new"), (self.path("used.crt"), self.path("used.key"))
        for source, target in zip(old, used):
            shutil.copy(source, target)
        gateway = Gateway(self, *LISTEN, "--tls-cert", used[0], "--tls-key", used[1], stderr=subprocess.PIPE, context=self.trusting(old))
        self.assertTrue(gateway.url.startswith("https://"))
        stream = self.enterContext(gateway.open("/api/v1/events?filter=group.added", Host="any.example"))
        half = pathlib.Path(new[1]).read_text()[:100]
        steps = (lambda: shutil.copy(new[0], used[0]), lambda: os.remove(used[1]), lambda: pathlib.Path(used[1]).touch(),
                 lambda: pathlib.Path(used[1]).write_text(half))
        for step in steps:
            step()
            self.assertEqual([gateway.get("/status")[0] for _ in range(2)], [200, 200])
        shutil.copy(new[1], used[1])
        self.assertRaises(ssl.SSLCertVerificationError, gateway.get, "/status")
        gateway.context = self.trusting(new)
        self.assertEqual(gateway.get("/status")[0], 200)
        self.do("group create renewed")
        self.assertEqual([next_event(stream)[2].get("name") for _ in range(3)], [None, None, "renewed"])
        self.assertEqual(gateway.end(), 0)
        self.assertEqual(gateway.process.stderr.read().count("the previous certificates stay in use"), len(steps))

    def test_client_certificates(self):
        server, ours, theirs = map(self.certificate, ("server", "ours", "theirs"))
        ann, bob = self.certificate("ann", ours, "clientAuth"), self.certificate("bob", theirs, "clientAuth")
        clients = ann, bob, None, self.certificate("web", ours, "serverAuth")
        gateway = Gateway(self, *LISTEN, "--tls-cert", server[0], "--tls-key", server[1], "--client-ca", ours[0])

        def is_accepted(client):
            gateway.context = self.trusting(server, client)
            with contextlib.suppress(ssl.SSLError, ConnectionError):
                return gateway.get("/status")[0] == 200
            return False

        self.assertEqual(list(map(is_accepted, clients)), [True, False, False, False])
        shutil.copy(theirs[0], ours[0])
        self.assertEqual(list(map(is_accepted, clients)), [False, True, False, False])
        self.assertEqual(gateway.end(), 0)

    def test_passwords(self):
        file = pathlib.Path(self.path("passwords"))
        file.write_text("\ufeffbob:" + output_of("openssl", "passwd", "-6", "b:é") + "# comment\n\n" +
                        output_of("htpasswd", "-nbB", "ann", "secret"))
        gateway = Gateway(self, *LISTEN, "--passwords", str(file), stderr=subprocess.DEVNULL)
        for path in "/", "/status", "/metrics", "/api/v1/events", "/api/v1/openapi.json", "/none":
            with gateway.open(path) as response:
                self.assertEqual((response.status, response.getheader("WWW-Authenticate")[:12]), (401, "Basic realm="), path)
        for headers, status in 2 * ((login("ann", "wrong"), 401), (login("ann", "secret"), 200), (login("bob", "b:é"), 200),
                                    (login("bob", "secret"), 401), (login("nobody", "secret"), 401), (login("", ""), 401),
                                    (login("ann", "secret\0x"), 401), (login("ann", "x" * 9000), 401), ({"Authorization": "Basic !"}, 401)):
            self.assertEqual(gateway.get("/status", **headers)[0], status, headers)
        output_of("htpasswd", "-bB", file, "ann", "other")
        self.assertEqual([gateway.get("/status", **login("ann", word))[0] for word in ("secret", "other")], [401, 200])
        for change, status in (lambda: file.write_text("ann:$2y$05$\nann:other\n"), 401), (lambda: file.write_text(""), 401), (file.unlink, 503):
            change()
            self.assertEqual(gateway.get("/status", **login("ann", "other"))[0], status)
        self.assertEqual(gateway.end(), 0)

    def test_an_unusable_line_locks_out_only_its_user(self):
        file, log = pathlib.Path(self.path("passwords")), pathlib.Path(self.path("log"))
        good = output_of("openssl", "passwd", "-6", "secret").strip()
        hashes = {option: output_of("htpasswd", "-nb" + option, "x", "secret").strip()[2:] for option in "msdp"}  # m is the default
        hashes.update(cut=good[:-1], empty="", locked="!" + good, other="$none$secret")
        lines = [*(f"{user}:{text}" for user, text in hashes.items()), "secret", f"s:{good}", f"ann:{hashes['m']}"]
        file.write_text(f"# comment\r\n\r\nann:{good}\r\n")

        def start():
            with log.open("w") as errors:
                return Gateway(self, *LISTEN, "--passwords", str(file), stderr=errors)

        def check(gateway, expected):
            until(lambda: re.findall(r"line (\d+) of .*(cannot log in|same user)", log.read_text()) == expected, log.read_text)
            for user, text in hashes.items():
                self.assertEqual({gateway.get("/status", **login(user, word))[0] for word in ("secret", text, "")}, {401}, user)
            self.assertEqual([gateway.get("/status", **login(*each))[0] for each in (("ann", "secret"), ("secret", ""))], [200, 401])
            self.assertEqual(gateway.end(), 0)
            self.assertEqual(len(log.read_text().splitlines()), len(expected))
            self.assertNotIn("secret", log.read_text())

        running = start()
        pathlib.Path(f"{file}.new").write_bytes(file.read_bytes() + "\n".join(lines).encode())
        os.replace(f"{file}.new", file)
        reports = [(str(number), "cannot log in" if number < 13 else "same user") for number in range(4, 15)]
        check(running, reports)
        check(start(), reports)

    def test_a_known_password_does_not_wait_for_wrong_ones(self):
        file = pathlib.Path(self.path("passwords"))
        file.write_text(output_of("htpasswd", "-nbB", "ann", "secret"))
        gateway = Gateway(self, *LISTEN, "--passwords", str(file))
        self.assertEqual(gateway.get("/", **login("ann", "secret"))[0], 200)
        file.write_text(file.read_text() + "slow:$2y$31$" + "." * 53 + "\n")  # its hash takes days
        threads = concurrent.futures.ThreadPoolExecutor()
        attempts = [threads.submit(gateway.get, "/", **login("slow", word)) for word in ("one", "two")]
        self.assertEqual(next(concurrent.futures.as_completed(attempts, LIMIT)).result()[0], 429)
        self.assertEqual(gateway.get("/", **login("ann", "secret"))[0], 200)

    def test_unusable_files_and_options(self):
        one, other, file = self.certificate("one"), self.certificate("other"), pathlib.Path(self.path("passwords"))
        for options, code, message in (
                (["--tls-cert", one[0]], 2, "must be given together"), (["--client-ca", one[0]], 2, "needs --tls-cert"),
                (["--tls-cert", one[0], "--tls-key", other[1]], 1, "cannot use"), (["--tls-cert", one[0], "--tls-key", file], 1, "cannot read"),
                (["--tls-cert", one[0], "--tls-key", one[1], "--client-ca", one[1]], 1, "no usable"), (["--passwords", file], 1, "cannot read")):
            self.assertIn(message, self.refused(code, "serve", *LISTEN, *options))
        for content in "", "ann:plain secret", "secret", output_of("htpasswd", "-nbm", "ann", "secret"):
            file.write_text(content)
            self.assertRegex(self.refused(1, "serve", *LISTEN, "--passwords", file), "^(?!.*secret).*USER:HASH")

    def test_events_pass_a_plain_nginx(self):
        if not shutil.which("nginx"):
            self.skipTest("this test needs nginx in PATH; tools/setup installs it")
        gateway, folder = Gateway(self), self.path("nginx")
        os.mkdir(folder)
        temporary = " ".join(f"{kind}_temp_path {folder};" for kind in ("proxy", "client_body", "fastcgi", "uwsgi", "scgi"))
        pathlib.Path(folder, "conf").write_text(f"""daemon off; master_process off; pid {folder}/pid; error_log stderr; events {{}}
            http {{ access_log off; {temporary} server {{
                listen unix:{folder}/web;
                location /plain/ {{ proxy_pass {gateway.url}; }}
                location /buffered/ {{ proxy_pass {gateway.url}; proxy_ignore_headers X-Accel-Buffering; }} }} }}""")
        self.spawn_program("nginx", "-c", f"{folder}/conf", stderr=None)
        until(lambda: os.path.exists(f"{folder}/pid"))

        def stream(path):
            return self.spawn_program("curl", "-sN", "-m", str(LIMIT), "--unix-socket", f"{folder}/web", "http://localhost" + path, text=False).stdout

        events = stream("/plain/api/v1/events?filter=group.added")
        self.assertEqual(next_event(events)[1], "begin")
        self.do("group create proxied")
        until(lambda: next_event(events)[2].get("name") == "proxied")
        self.assertRegex(stream("/buffered/api/v1/events?since=0&follow=0").read(), rb"(?s)proxied.*event: caught-up")

    def test_idle_connections_make_room(self):
        gateway = Gateway(self, max_files=490)  # room for 161 connections
        stream = self.enterContext(gateway.open("/api/v1/events?filter=group.added"))
        idle = []
        for _ in range(40):
            idle += [self.enterContext(gateway.connect()) for _ in range(5)]
            self.assertEqual(gateway.get("/api/v1/openapi.json")[0], 200)
        self.assertEqual([idle[0].recv(1), idle[-1].recv(1)], [b"", b""])
        self.do("group create crowded")
        self.assertEqual([next_event(stream)[2].get("name") for _ in range(3)], [None, None, "crowded"])

    def test_a_request_that_never_ends(self):
        with Gateway(self).connect() as slow, contextlib.suppress(ConnectionError):
            slow.sendall(b"GET / HTTP/1.1\r\nHost: localhost\r\nCookie: ")
            until(lambda: slow.send(b"x") and select.select([slow], [], [], 0)[0], "the end of the connection")


if __name__ == "__main__":
    need("curl", "openssl", "htpasswd")
    main()
