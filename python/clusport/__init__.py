# SPDX-License-Identifier: MIT
"""Watch a cluster, keep something equal to it, and change it.

    import clusport

    for event in clusport.watch("resource.state"):
        print(event.name, event.old, "->", event.new)

    def update_dns(state):
        print({group.name: group.owner for group in state.groups})

    clusport.reconcile(update_dns, groups="shop-*")

    with clusport.Cluster() as cluster:
        cluster.groups["web"].online(wait=True, timeout=30)

A request that can start or stop something takes two more arguments:

    dry_run=True  changes nothing. It returns a tuple of Effect, or raises the Error with which the
                  request would be refused
    safe=True     refuses the request if it has a side effect, such as the stop of a resource that
                  it does not name, or if that cannot be predicted. It returns the effects too

Any thread may call any function. A failure raises clusport.Error with the reason. A NUL in a string
raises ValueError. After fork() the child must open the cluster and its watches again; those of the
parent continue undisturbed.
"""

from . import _events, _words
from ._answers import Forecast, Gap, GroupForecast, GroupHealth, Incident, Obstacle, Outage, Step
from ._cluster import Cluster, Status, reconcile, reconcile_async, watch, watch_async
from ._errors import Error, NotFound, Timeout
from ._events import Event, Failure, kinds
from ._lab import Lab
from ._objects import Group, Node, Resource
from ._position import Position
from ._problems import Affected, Condition, Problem
from ._reading import Info, Selected
from ._reconcile import ClusterState, ObjectState
from ._requests import Effect
from ._values import Value
from ._watch import AsyncWatch, Watch

__all__ = ["Affected", "AsyncWatch", "Cluster", "ClusterState", "Condition", "Effect", "Error",
           "Event", "Failure", "Forecast", "Gap", "Group", "GroupForecast", "GroupHealth",
           "Incident", "Info", "Lab", "Node", "NotFound", "ObjectState", "Obstacle", "Outage",
           "Position", "Problem", "Resource", "Selected", "Status", "Step", "Timeout", "Value",
           "Watch", "kinds", "reconcile", "reconcile_async", "watch", "watch_async"]

Change = _events.Change  # the type of Event.old and Event.new
Kind = _words.Kind  # the type of Event.kind
State = _words.State  # the type of Info.state
ResourceState = _words.ResourceState
GroupState = _words.GroupState
NodeState = _words.NodeState
