#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""clusport.reconcile(), and the examples that use it. The library's tests cover when it calls."""

import asyncio
import json
import os
import pickle
import signal
import sys

import clusport
from commands import DUMMY, CliTest
from files import read, write, write_script
from harness import LIMIT, SOURCE, main, until


def names(objects):
    return [each.name for each in objects]


class Reconcile(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()

    def collect(self, *steps, **options):
        """Reconciles, and returns the states. Each call of the handler makes the next step, and
        the call after the last one ends the loop."""
        states = []

        def handler(state):
            states.append(state)
            if len(states) > len(steps):
                sys.exit()
            steps[len(states) - 1]()

        self.assertRaises(SystemExit, clusport.reconcile, handler, **options)
        return states

    def start(self, *arguments):
        # A background job ignores SIGINT.
        return self.spawn_program(sys.executable, "-u", *arguments,
                                  preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))

    def test_the_state_has_the_selected_objects(self):
        self.do("group create web", "group create other",
                f"resource create page --group web {DUMMY} fake=1")
        first, second = self.collect(lambda: self.do("resource set page fake=2"), groups="web")
        self.assertEqual((names(first.groups), names(first.resources), first.nodes, first.turn),
                         (["web"], ["page"], (), 0))
        self.assertEqual([state.resources[0].properties for state in (first, second)],
                         [{"fake": "1"}, {"fake": "2"}])
        page = second.resources[0]
        self.assertEqual((page.state, page.owner, page.group, page.role, page.failure, page.common),
                         ("Offline", "node1", "web", "", None, None))
        self.assertEqual(second.revision, self.revision())
        self.assertEqual(pickle.loads(pickle.dumps(second)), second)
        everything, = self.collect()
        self.assertEqual((names(everything.nodes), names(everything.resources)),
                         (["node1"], ["page"]))
        with self.assertLogs("clusport", "WARNING"):
            nothing, = self.collect(groups="none")
        self.assertEqual(nothing.groups + nothing.resources, ())

    def test_common_properties_failures_and_secrets(self):
        self.do("group create g", "resource create job --group g --type 'Generic Application' "
                "CommandLine='exit 3' WaitForExit=1 RestartAction=0 Description=nightly",
                "group online g")
        self.await_state("Failed", "job")
        job, = self.collect(types="Generic Application", common=True)[0].resources
        self.assertEqual((job.common["Description"], job.failure.exit_code, job.failure.node),
                         ("nightly", 3, "node1"))
        self.assertNotIn("exit 3", str(job.properties))

    def test_an_exception_is_logged_and_the_newest_state_follows(self):
        def fail():
            self.do("group create new")
            raise KeyError("sesame")

        with self.assertLogs("clusport", "ERROR") as logs:
            _, again = self.collect(fail)
        self.assertIn("new", names(again.groups))
        self.assertIn("KeyError: 'sesame'", logs.output[0])

    def test_every_repeats_the_call(self):
        first, second = self.collect(lambda: None, every=0.01)
        self.assertEqual(first.groups, second.groups)

    def test_the_end_of_a_loop_frees_the_turn(self):
        turns = [self.collect(once_per_cluster="dns")[0].turn for _ in range(2)]
        self.assertLess(0, turns[0])
        self.assertLess(*turns)
        self.assertEqual(self.json("reader", "list")["readers"][0]["state"], "free")

    def test_mistakes_are_refused(self):
        self.assertRaisesRegex(TypeError, "yield", clusport.reconcile, lambda state: (yield))
        async def asynchronous(_):
            pass

        self.assertRaisesRegex(TypeError, "reconcile_async", clusport.reconcile, asynchronous)
        self.assertRaisesRegex(TypeError, "must be callable", clusport.reconcile, "group.*")
        for options, said in (({"every": 0}, "`every` must be"), ({"limit": -1}, "`limit` must be"),
                              ({"objects": "web"}, "TYPE/NAME"), ({"socket": "/none"}, "/none"),
                              ({"objects": "network"}, "only nodes, groups and resources"),
                              ({"objects": ["node", "resource-type/*"]}, "not 'resource-type/"),
                              ({"once_per_cluster": ""}, "cannot reconcile")):
            self.assertRaisesRegex(clusport.Error, said, clusport.reconcile, sys.exit, **options)

    def test_asyncio(self):
        async def scenario():
            states, calls = asyncio.Queue(), []

            async def handler(state):
                await asyncio.sleep(0)
                calls.append(state)
                if len(calls) == 1:
                    raise OSError("the first call fails")
                if len(calls) == 2 and sys.version_info >= (3, 11):  # as after awaiting a cancelled task
                    raise asyncio.CancelledError
                await states.put(state)

            task = asyncio.create_task(clusport.reconcile_async(handler, once_per_cluster="dns"))
            self.assertNotIn("new", names((await states.get()).groups))
            self.do("group create new")
            self.assertIn("new", names((await states.get()).groups))
            task.cancel()
            await asyncio.wait([task])
            self.assertTrue(task.cancelled())

        with self.assertLogs("clusport", "ERROR"):
            asyncio.run(asyncio.wait_for(scenario(), LIMIT))
        self.assertEqual(self.json("reader", "list")["readers"][0]["state"], "free")

    def test_ctrl_c_ends_the_loop(self):
        for handler in "print", "lambda state: print(state) or signal.pause()":
            program = self.start("-c", f"import clusport, signal; clusport.reconcile({handler})")
            self.assertIn("ClusterState(", program.stdout.readline())
            until(lambda: program.send_signal(signal.SIGINT) or program.poll() is not None)
            self.assertIn("KeyboardInterrupt", program.stderr.read())

    def test_the_controller(self):
        def listed():
            return os.path.exists(path) and sorted(
                each["labels"]["group"] for each in json.loads(read(path)))

        example, path = f"{SOURCE}/examples/controller.py", f"{self.service.folder}/targets.json"
        self.do("group create tenant-a", "group create tenant-b", "group create other")
        first = self.start(example, path)
        until(lambda: listed() == ["tenant-a", "tenant-b"])
        self.start(example, path)
        self.do("group rename tenant-a gone", "group rename other tenant-c")
        until(lambda: listed() == ["tenant-b", "tenant-c"])
        first.kill()
        self.do("group delete tenant-b")
        until(lambda: listed() == ["tenant-c"])

    def test_the_balancer(self):
        path = f"{self.service.folder}/web.cfg"
        reload = write_script(f"{path}.reload",
                              f"rm {path}.fail 2>/dev/null && exit 1\ncat {path} >>{path}.log\n")
        log = write(f"{path}.log", "")
        self.do("group create g", *(f"resource create {name} --group g {DUMMY} --unchecked ip={ip}"
                                    for name, ip in (("web-1", "192.0.2.1"), ("web-2", "'x y'"),
                                                     ("mail", "192.0.2.3"))))
        self.start(f"{SOURCE}/examples/balancer.py", path, reload)
        until(lambda: read(log) == "backend web\n")
        write(f"{path}.fail", "")
        self.do("group online g --wait")
        until(lambda: read(log) == "backend web\n" * 2 + "    server 192.0.2.1 192.0.2.1:80\n")
        self.assertFalse(os.path.exists(f"{path}.fail"))


if __name__ == "__main__":
    main()
