#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The Python package against a real service, its types, and the examples of python/README.md."""

import asyncio
import os
import pickle
import re
import signal
import subprocess
import sys
import threading
import traceback
import typing
from unittest import mock

import clusport
from commands import CommandTest, run
from files import code_blocks, read
from harness import CLUSPORT, LIMIT, SOURCE, main, until

TYPED = """
import clusport
from collections.abc import Mapping

def follow(cluster: clusport.Cluster, kinds: list[str], state: str) -> Mapping[str, clusport.Resource]:
    groups = [cluster.groups["web"]]
    for event in cluster.watch(",".join(kinds + clusport.kinds()), objects=groups):
        assert event.kind == "resource.sate"  # type: ignore[comparison-overlap]
    assert groups[0].state == "online"  # type: ignore[comparison-overlap]
    groups[0].wait(state)
    return cluster.resources
"""


class Python(CommandTest):
    def setUp(self):
        super().setUp()
        self.cluster = clusport.Cluster()
        self.addCleanup(self.cluster.close)

    def start(self, program):
        # A background job ignores SIGINT.
        return self.spawn_program(sys.executable, "-u", "-c", program, cwd=self.service.folder,
                                  preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))

    def test_types(self):
        """With --strict it is an error to ignore one that does not occur."""
        program = f"{self.service.folder}/typed.py"
        with open(program, "w", encoding="utf-8") as file:
            file.write(TYPED)
        result = subprocess.run(["/usr/bin/mypy", "--strict", "--cache-dir", os.devnull, "clusport", program],
                                cwd=os.path.join(SOURCE, "python"), capture_output=True, text=True)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def test_literals_are_the_words_of_the_library(self):
        def words(pattern, path):
            return set(re.findall(r'"([\w.-]+)"', re.search(pattern, read(f"{SOURCE}/src/{path}"), re.S)[0]))

        notices = words(r"event_kind_name\(.*?\n}", "event/event.h")
        self.assertEqual(set(typing.get_args(clusport.Kind)), {*clusport.kinds(), *notices})
        states = set()
        for name in "Resource", "Group", "Node":
            table = words(name.lower() + r"_states\[\] = .*?};", "change/names.c")
            self.assertEqual(set(typing.get_args(getattr(clusport, f"{name}State"))), table - {"Unknown", "Inherited"})
            states |= table
        self.assertEqual(set(typing.get_args(clusport.State)), states)

    def test_the_status_has_the_problems(self):
        page = self.cluster.create_resource("sick", group=self.group, type="ocf:heartbeat:Dummy")
        self.do("resource set sick --common RestartAction=0", f"group online {self.group} --wait",
                "resource fail sick")
        page.wait("Failed", timeout=LIMIT)
        with mock.patch.dict(os.environ, PATH=os.path.dirname(CLUSPORT), CLUSPORT_SOCKET="/none"):
            problem = until(lambda: self.cluster.status().problems)[0]
        self.assertEqual((problem.key, problem.severity), (f"group:{self.group}", "critical"))
        self.assertIn("sick", [each.name for each in problem.affects])
        with mock.patch.dict(os.environ, PATH="/none"):
            status = self.cluster.status()
            self.assertRaisesRegex(clusport.Error, "clusport-cli", lambda: status.problems)

    def test_public_things_have_a_docstring(self):
        for name in set(clusport.__all__) - {"Value"}:
            thing = getattr(clusport, name)
            members = vars(thing).items() if isinstance(thing, type) else ()
            for member, value in [("", thing), *members]:
                if not member.startswith("_") and (callable(value) or isinstance(value, property)):
                    self.assertTrue(value.__doc__, f"{name}.{member}")

    def test_a_traceback_has_the_public_name_of_an_error(self):
        for name in ("Error", "NotFound", "Timeout"):
            kind = getattr(clusport, name)
            self.assertRegex(traceback.format_exception_only(kind, kind("x"))[0], f"^clusport.{name}: ")

    def test_pickles_and_type_hints_need_no_private_module(self):
        for kind in clusport.Event, clusport.Info, clusport.Status:
            value = kind(**dict.fromkeys(typing.get_type_hints(kind), ""))
            self.assertEqual(pickle.loads(pickle.dumps(value)), value)
            self.assertNotIn(b"clusport._", pickle.dumps(value))
        for kind in clusport.Group, clusport.Resource, clusport.Node, clusport.Watch:
            self.assertIs(typing.get_type_hints(kind.__init__)["cluster"], clusport.Cluster)

    def test_objects(self):
        self.resources.append("objects-r")
        resource = self.cluster.create_resource("objects-r", group=self.group, type="ocf:heartbeat:Dummy",
                                                properties={"fake": "a b"})
        group = self.cluster.groups[self.group.upper()]
        self.assertEqual(resource.properties["fake"], "a b")
        resource.set({"fake": None})
        self.assertNotEqual(resource.properties.get("fake"), "a b")
        resource.set_common({"RestartDelay": 250})
        self.assertEqual(resource.common["RestartDelay"], 250)
        with self.assertRaisesRegex(ValueError, "RestartDelay.*soon"):
            resource.set_common({"RestartDelay": "soon"})

        group.online(wait=True, timeout=30)
        self.assertEqual((group.state, group.owner, resource.state), ("Online", "node1", "Online"))
        self.assertEqual((resource.type, resource.group), ("ocf:heartbeat:Dummy", self.group))
        self.assertEqual([r.name for r in group.resources], ["objects-r"])
        group.move("node1", wait=True, timeout=30)
        node = self.cluster.nodes["node1"]
        node.pause()
        node.wait("Paused", timeout=30)
        node.resume()
        node.wait("Up", timeout=30)
        above = self.cluster.create_resource("above", group=self.group, type="ocf:heartbeat:Dummy")
        above.depend_on(resource)
        with self.assertRaises(clusport.Error):
            resource.depend_on(above)
        above.delete()
        status = self.cluster.status()
        self.assertEqual((status.cluster, status.quorate), ("testcluster", True))
        self.assertIn(resource.info, status.resources)
        self.assertEqual([n.state for n in status.nodes], ["Up"])
        self.assertIn(self.group, list(self.cluster.groups))
        self.cluster.wait("objects-r", "Online", timeout=30)
        with self.assertRaisesRegex(clusport.Timeout, "objects-r' is Online, not Failed in time"):
            resource.wait("Failed", timeout=0.01)

        with self.assertRaises(clusport.Error) as refused:
            resource.delete()
        self.assertEqual(refused.exception.code, 5019)
        resource.offline(wait=True, timeout=30)
        resource.delete()
        self.assertNotIn("objects-r", self.cluster.resources)
        group.delete()

    def test_errors_say_why(self):
        with self.assertRaisesRegex(clusport.NotFound, "cannot open group 'none': .*no such group"):
            self.cluster.groups["none"]
        with self.assertRaises(KeyError):
            self.cluster.resources["none"]
        with self.assertRaisesRegex(clusport.Error, "/nowhere"):
            clusport.Cluster("/nowhere")
        with self.assertRaisesRegex(clusport.Error, "resource.sate.*kinds"):
            clusport.watch("resource.sate")
        self.assertIn("resource.state", clusport.kinds())
        with self.assertRaisesRegex(clusport.Error, "has no resources"):
            self.cluster.groups[self.group].online(wait=True)
        self.resources.append("broken")
        self.cluster.create_resource("broken", group=self.group, type="Generic Application",
                                     properties={"CommandLine": "/no/such/program"})
        self.cluster.resources["broken"].set_common({"RestartAction": 0})
        with self.assertRaisesRegex(clusport.Error, "broken' failed: .*program was not found"):
            self.cluster.resources["broken"].online(wait=True, timeout=30)

    def test_a_failure_has_fields(self):
        self.resources.append("job")
        job = self.cluster.create_resource("job", group=self.group, type="Generic Application", properties={"CommandLine": "exit 3", "WaitForExit": 1})
        with self.cluster.watch("resource.state", timeout=LIMIT) as watch:
            job.online()
            failure = next(event.failure for event in watch if event.failure)
        self.assertEqual(failure, clusport.Failure("failed", "start", "node1", result=1, exit_code=3))

    def test_registry(self):
        for value in "text", 7, 1 << 40, b"\0\1", ["a", "b"], []:
            self.cluster.set_value("Software\\Test", "v", value)
            self.assertEqual(self.cluster.get_value("Software\\Test", "v"), value)
        with self.assertRaises(clusport.NotFound):
            self.cluster.get_value("Software\\Test", "none")

    def test_events(self):
        name = self.dummy("events-r")
        other = self.dummy("events-other")
        with clusport.watch("resource.state", objects=[self.cluster.resources[name]]) as events:
            run("resource", "online", other, "--wait")
            run("resource", "online", name, "--wait")
            seen = [next(events), next(events)]
        self.assertEqual([(e.name, e.old, e.new) for e in seen],
                         [(name, "Offline", "OnlinePending"), (name, "OnlinePending", "Online")])
        self.assertEqual((seen[0].group, seen[0].node, seen[0].reason, seen[0].program),
                         (self.group, "node1", "request", "clusport"))
        self.assertEqual([e.uid for e in seen], [os.getuid()] * 2)
        self.assertRegex(str(seen[1]), r"^\d\d:\d\d:\d\d resource.state events-r: OnlinePending → Online")
        self.assertEqual([e.new for e in clusport.watch("resource.*", initial=True, timeout=0) if e.name == name],
                         ["Online"])

    def test_names_are_those_of_the_moment(self):
        with clusport.watch("resource.added") as events:
            run("group", "create", "new group")
            run("group", "rename", "new group", "newer group")
            run("resource", "create", "inside", "--group", "newer group", "--type", "ocf:heartbeat:Dummy")
            self.assertEqual(next(events).group, "newer group")
        run("resource", "delete", "inside")
        run("group", "delete", "newer group")

    def test_a_restart_loses_nothing(self):
        start = self.cluster.status().revision
        with clusport.watch(since=start) as events:
            for round in range(3):
                run("registry", "set", "", "round", str(round))
                self.service.restart()
            last = self.cluster.status().revision
            revisions = []
            while not revisions or revisions[-1] < last:
                event = next(events)
                if event.revision:
                    revisions.append(event.revision)
        self.assertEqual(revisions, list(range(start + 1, last + 1)))

    def test_closing_from_another_thread_ends_the_loop(self):
        events = clusport.watch("registry.value")
        seen, is_waiting = [], threading.Event()

        def read():
            for event in events:
                seen.append(event)
                is_waiting.set()

        threads = [threading.Thread(target=read) for _ in range(3)]
        for thread in threads:
            thread.start()
        self.cluster.set_value("", "v", 1)
        self.assertTrue(is_waiting.wait(LIMIT))
        events.close()
        events.close()
        for thread in threads:
            thread.join(LIMIT)
            self.assertFalse(thread.is_alive())
        self.assertEqual([e.new for e in seen], [1])
        self.assertEqual(list(events), [])

    def test_asyncio(self):
        async def scenario():
            events = clusport.watch_async("registry.value")
            seen = []

            async def read():
                async for event in events:
                    seen.append(event.new)
                    if event.new == 99:
                        threading.Thread(target=events.close).start()

            reader = asyncio.create_task(read())
            await asyncio.sleep(0)
            for value in range(100):
                self.cluster.set_value("", "async", value)
            await asyncio.wait_for(reader, LIMIT)
            self.assertEqual(seen, list(range(100)))

            async with clusport.watch_async("registry.value", timeout=0.01) as quiet:
                self.assertEqual([event async for event in quiet], [])

        asyncio.run(scenario())

    def test_dry_run_and_safe(self):
        page, cache = (self.cluster.resources[self.dummy(name)] for name in ("provider", "cache"))
        group, node = self.cluster.groups[self.group], self.cluster.nodes["node1"]

        def dry(request, *arguments, **options):
            before = self.revision()
            effects = request(*arguments, dry_run=True, **options)
            self.assertEqual(self.revision(), before)
            return sorted(f"{effect}{'!' * effect.unasked}" for effect in effects)

        self.assertEqual(dry(cache.depend_on, page), [])
        self.assertEqual(cache.depend_on(page, safe=True), ())
        both = ["start cache on node1", "start provider on node1"]
        self.assertEqual([dry(each.online, wait=True) for each in (group, cache)], [both] * 2)
        self.assertEqual([e.action for e in group.online(safe=True, wait=True)], ["start"] * 2)
        self.assertEqual(dry(page.offline), ["stop cache on node1!", "stop provider on node1"])
        self.assertEqual(dry(group.offline), ["stop cache on node1", "stop provider on node1"])
        self.assertEqual(dry(self.cluster.reconfigure, {"cache": {"fake": 2}}, wait=True),
                         ["restart cache on node1!"])
        self.assertEqual([dry(page.set, {"fake": 2}), dry(page.set_common, {"Description": "a"}),
                          dry(group.move, "node1"), dry(node.pause)], [[]] * 4)
        self.assertTrue(dry(cache.fail))

        def refusal(request, *arguments, **options):
            with self.assertRaises(clusport.Error) as refused:
                request(*arguments, **options)
            return refused.exception

        before = self.revision()
        unsafe = refusal(page.offline, safe=True)
        self.assertEqual((unsafe.code, [e.resource for e in unsafe.effects if e.unasked]),
                         (1223, ["cache"]))
        self.assertIn("cache", unsafe.reason)
        self.assertEqual(str(refusal(page.offline, safe=True, dry_run=True)), str(unsafe))
        self.assertEqual(refusal(self.cluster.reconfigure, {"cache": {"fake": 2}}, safe=True).code,
                         1223)
        for request, *arguments in ((page.depend_on, cache), (node.resume,), (cache.delete,),
                                    (page.set_common, {"RestartAction": 9})):
            codes = {refusal(request, *arguments, **options).code
                     for options in ({}, {"dry_run": True}, {"safe": True})}
            self.assertEqual(len(codes), 1, (request, codes))
        self.assertEqual(self.revision(), before)

        self.assertEqual(page.set({"fake": 3}, safe=True), ())
        self.assertEqual(page.properties, {"fake": "3"})
        cache.offline(safe=True, wait=True)
        self.assertEqual(dry(cache.delete), [])
        cache.delete(safe=True)
        self.assertNotIn("cache", self.cluster.resources)

    def test_examples(self):
        def output(example):
            process = self.start(example)
            text, errors = process.communicate(timeout=LIMIT)
            self.assertEqual((process.returncode, errors), (0, ""), example)
            return text

        def shown_after(example):
            """Returns the output that the page shows for an example."""
            return read(f"{SOURCE}/python/README.md").split(example)[1].split("```\n")[2]

        reconcile, watch, resume, batches, change, dry_run, history, with_asyncio = code_blocks(
            "python/README.md", "python")
        self.addCleanup(run, "group", "delete", "shop", "--recursive")
        watcher, reconciler = self.start(watch), self.start(reconcile)
        self.await_port(watcher)
        self.assertEqual(reconciler.stdout.readline(), "{}\n")
        self.assertEqual(output(change), shown_after(change))
        self.assertEqual("{}\n" + next(line for line in reconciler.stdout if line != "{}\n"),
                         shown_after(reconcile))
        self.assertEqual([watcher.stdout.readline().strip() for _ in range(2)],
                         shown_after(watch).splitlines())
        for program in watcher, reconciler:
            program.send_signal(signal.SIGINT)
            self.assertIn("KeyboardInterrupt", program.communicate(timeout=LIMIT)[1])

        self.assertRegex(output(resume), r"\d+ - resource.* page: Online")
        self.assertEqual(output(batches), "['page']\n")
        self.assertEqual(output(dry_run).replace(" \n", "\n"), shown_after(dry_run))
        self.assertRegex(output(with_asyncio), r"- group.\w+ shop: Online\n")
        self.assertRegex(output(history), r"(?s)page Online.*request \d+ kernel update\n$")
        self.assertRegex(output(resume), r"\d+ .* resource.state page: Online → OfflinePending")


if __name__ == "__main__":
    main()
