# SPDX-License-Identifier: MIT
"""Programs that repeat each kind of request on real nodes, for test_once.py. Each answer is compared with Pacemaker's configuration
and with the agent's own record, never with what ClusPort shows."""

import collections
import contextlib
import ctypes
import itertools
import os
import struct
import unittest.mock
from dataclasses import dataclass
from typing import Callable

from harness import BUILD, until

DONE = {0, 997, 5024}  # success, ERROR_IO_PENDING, ERROR_RESOURCE_PROPERTIES_STORED
UNKNOWN = {1726, 1460}
AWAY = {1722, 5073}  # the caller's own service does not answer, or is stopping
NOT_ONLINE = 5004  # a leader whose CIB manager is stopped has not seen the probe after a cleanup
SET_PRIVATE_PROPERTIES = 0x01400086
AGENT = "ocf:recorded:Dummy"

library = ctypes.CDLL(f"{BUILD}/src/lib/libclusapi.so")
library.ClusportGetReason.restype = ctypes.c_char_p


class Refused(Exception):
    pass


class WrongAnswer(AssertionError):
    pass


def call(name, *arguments):
    """Returns a handle if the function opens or creates something. Raises Refused with the code and the reason."""
    function, has_handle = library[name], name.startswith(("Open", "Create"))
    function.restype = ctypes.c_void_p if has_handle else ctypes.c_uint32
    result = function(*arguments)
    if not result if has_handle else result not in DONE:
        raise Refused(library.GetLastError() if has_handle else result, library.ClusportGetReason())
    return ctypes.c_void_p(result)


def property_list(name, value):
    def text(syntax, string):
        data = (string + "\0").encode("utf-32-le")
        return struct.pack("<II", syntax, len(data)) + data
    data = struct.pack("<I", 1) + text(0x40003, name) + text(0x10003, value) + bytes(8)
    return data, len(data)


Named = collections.namedtuple("Named", "kind name")  # an argument that is opened for the call
CLUSTER = object()


@dataclass
class Step:
    """A request, and the value that `observe` has once the request has taken effect once."""
    function: str
    arguments: tuple
    observe: Callable
    after: object
    settles: bool = False  # the agent acts after the answer


class Caller:
    """Makes the requests of a course, which is a generator of steps. A step that has had no effect is repeated."""

    def __init__(self, course, environment):
        self.course, self.step = course, next(course)
        self.before = self.doubt = None
        self.tally = collections.Counter()
        with unittest.mock.patch.dict(os.environ, environment):
            self.cluster = call("OpenCluster", None)

    def close(self):
        library.CloseCluster(self.cluster)

    def send(self):
        with contextlib.ExitStack() as handles:
            def value_of(argument):
                if isinstance(argument, list):
                    return (ctypes.c_void_p * len(argument))(*map(value_of, argument))
                if not isinstance(argument, Named):
                    return self.cluster if argument is CLUSTER else argument
                handle = call("OpenCluster" + argument.kind, self.cluster, argument.name)
                handles.callback(library["CloseCluster" + argument.kind], handle)
                return handle
            result = call(self.step.function, *map(value_of, self.step.arguments))
            if self.step.function.startswith("Create"):
                library[self.step.function.replace("Create", "Close")](result)

    def describe(self):
        step = self.step
        return f"{step.function}{step.arguments}: {self.doubt or 'success'}; {self.before} is now {step.observe()}, not {step.after}"

    def require(self, condition, what):
        if not condition:
            raise WrongAnswer(f"{what}: {self.describe()}")

    def take_step(self):
        """Returns whether the request has succeeded. Otherwise resolve() must follow."""
        step = self.step
        self.before = step.observe()
        self.require(self.before != step.after, "an earlier request has acted late")
        try:
            self.send()
        except Refused as refusal:
            self.doubt = refusal.args
            return False
        try:
            until(lambda: step.observe() == step.after)
        except TimeoutError:
            self.require(False, "a success without its effect")
        self.tally[step.function, "success"] += 1
        self.step = next(self.course)
        return True

    def resolve(self):
        """Checks an error, when the cluster is at rest."""
        if not self.doubt:
            self.require(not (self.step.settles and self.step.observe()), "the agent has acted before the request")
            return
        code, now = self.doubt[0], self.step.observe()
        self.require(code in UNKNOWN | AWAY or (self.step.function, code) == ("FailClusterResource", NOT_ONLINE),
                     "a sound request was refused")
        self.require(now == self.before or (code in UNKNOWN and now == self.step.after), "an error with an effect")
        self.tally[self.step.function, f"{code} {'done' if now == self.step.after else 'not done'}"] += 1
        self.doubt = None
        if now == self.step.after:
            self.step = next(self.course)


# ---- the courses. `truth` is the test, which reads the CIB and the agent's record ----

def configuring(truth, suffix, node):
    for round_ in itertools.count():
        names = [f"{name}{round_}{suffix}" for name in ("left", "right", "disk", "site")]
        left, right, disk, site = map(Named, ("Group", "Group", "Resource", "Resource"), names)

        def step(function, arguments, path, count):
            return Step(function, arguments, lambda: len(truth.cib().findall(".//" + path)), count)

        def existence(function, arguments, named, count):
            """A second primitive for the same request would have an id with a suffix."""
            return Step(function, arguments, lambda: sum(
                each.get("id").split("-")[0] in [one.name for one in named] for each in truth.cib().iter("primitive")), count)

        for group in left, right:
            yield existence("CreateClusterGroup", (CLUSTER, group.name), [group], 1)
        for resource in disk, site:
            yield existence("CreateClusterResource", (left, resource.name, AGENT, 0), [resource], 1)
        own, order = f"primitive[@id='{site.name}']//nvpair", f"rsc_order[@first='{disk.name}']"
        yield step("ClusterResourceControl", (site, None, SET_PRIVATE_PROPERTIES, *property_list("fake", "new"), None, 0, None),
                   f"{own}[@value='new']", 1)
        for function, other, count in (("AddClusterResourceDependency", disk, 1), ("RemoveClusterResourceDependency", disk, 0),
                                       ("SetClusterResourceDependencyExpression", f"[{disk.name}]", 1),
                                       ("SetClusterResourceDependencyExpression", "", 0)):
            yield step(function, (site, other), order, count)
        for function, count in ("RemoveClusterResourceNode", 1), ("AddClusterResourceNode", 0):
            yield step(function, (site, node), f"rsc_location[@rsc='{site.name}'][@node='{node.name}']", count)
        truth.await_owners(left.name, right.name)
        yield step("ChangeClusterResourceGroup", (site, right), f"{own}[@value='{right.name}']", 1)
        for function, count in ("AddClusterGroupDependency", 1), ("RemoveClusterGroupDependency", 0):
            yield step(function, (right, left), f"rsc_order//resource_ref[@id='{site.name}']", count)
        for owners, count in ([node], 3), ([], 0):
            yield step("SetClusterGroupNodeList", (left, len(owners), owners), f"rsc_location[@rsc='{left.name}']", count)
        yield step("SetClusterResourceName", (site, f"new{suffix}"), f"{own}[@name='clusapi-name']", 1)
        yield existence("DeleteClusterResource", (Named("Resource", f"new{suffix}"),), [site], 0)
        yield existence("DeleteClusterGroup", (right,), [right], 0)
        yield existence("DestroyClusterGroup", (left,), [left, disk], 0)


def acting(truth, name, requests):
    """Each request is a function, its arguments, and what it adds to the agent's record."""
    count = len(truth.record(name))
    for function, arguments, actions in itertools.cycle(requests):
        truth.await_state(name)
        yield Step(function, arguments, lambda start=count: truth.record(name)[start:], actions, settles=True)
        count += len(actions)


def restarting(truth, name, host):
    return acting(truth, name, [("RestartClusterResource", (Named("Resource", name), 0), [f"stop {host}", f"start {host}"])])


def switching(truth, name, host):
    resource, group, stop, start = Named("Resource", name), Named("Group", name), [f"stop {host}"], [f"start {host}"]
    return acting(truth, name, [("OfflineClusterResource", (resource,), stop), ("OnlineClusterResource", (resource,), start),
                                ("OfflineClusterGroup", (group,), stop), ("OnlineClusterGroup", (group, None), start)])


def moving(truth, name, here, there):
    return acting(truth, name, [
        ("MoveClusterGroup", (Named("Group", name), Named("Node", truth.name_of(to))), [f"stop {away}", f"start {to}"])
        for away, to in ((here, there), (there, here))])


def failing(truth, name, host):
    resource = Named("Resource", name)

    def has_fail_count():
        return any(pair.get("name").startswith(f"fail-count-{name}#") and pair.get("value", "0") != "0"
                   for pair in truth.cib().iter("nvpair"))

    def has_failed_operation():
        return truth.cib().find(f".//lrm_rsc_op[@id='{name}_last_failure_0'][@operation='asyncmon']") is not None
    for failure in acting(truth, name, [("FailClusterResource", (resource,), [f"stop {host}", f"start {host}"])]):
        yield failure
        truth.await_state(name)
        try:
            until(has_fail_count, "the fail count", limit=30)
            has_failure = has_fail_count
        except TimeoutError:  # Pacemaker does not count a failure that arrives during an election
            until(has_failed_operation, "the failed operation")
            has_failure = has_failed_operation
        yield Step("ClusportCleanUpResource", (resource,), has_failure, False)
        until(lambda: truth.cib().find(f".//lrm_rsc_op[@id='{name}_last_0'][@operation='monitor'][@rc-code='0']") is not None,
              "the probe after the cleanup")


def pausing(truth, node):
    def attributes():
        return sorted(pair.get("name") for pair in truth.cib().findall(f".//node[@uname='{node.name}']//nvpair"))
    while True:
        for drains, attribute in (True, "standby"), (False, "clusapi-closed"):
            yield Step("PauseClusterNodeEx", (node, drains, 0, None), attributes, [attribute])
            yield Step("ResumeClusterNode", (node,), attributes, [])


def maintaining(truth):
    def is_on():
        return truth.cib().find(".//nvpair[@name='maintenance-mode'][@value='true']") is not None
    for wanted in itertools.cycle((True, False)):
        yield Step("ClusportSetMaintenanceMode", (CLUSTER, wanted), is_on, wanted)
