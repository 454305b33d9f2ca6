# SPDX-License-Identifier: MIT
"""The journals of a cluster's nodes, which are one history: what they must have in common, and a log for programs that go
from one node to another."""

import copy

from .log import Log


class Cluster(Log):
    """The records that any node has made durable. It is unknown at which node a program saw a record, and how far behind
    that node was. So a record is visible as soon as one node has it, and no port has to have anything at once."""

    def __init__(self, nodes):
        super().__init__(None, None)
        self.nodes, self.history = nodes, nodes[0].history
        self.commits = [c for log in nodes for c in log.commits]
        self.drops = [d for log in nodes for d in log.drops]
        self.incarnation_starts = sorted(start for log in nodes for start in log.incarnation_starts)
        found = {}
        for log in nodes:
            for r in log.play:
                if not r.overwritten:
                    found.setdefault(r.revision, []).append((r.index >= log.settled, r.visible, r))
        for revision in sorted(found):
            entries = sorted(found[revision], key=lambda e: e[:2])
            r = copy.copy(entries[0][2])  # prefer an entry that can no longer be cut
            r.visible = min(e[1] for e in entries if e[2].bytes == r.bytes)
            r.index, r.branch, r.incarnation = len(self.play), 0, 0
            self.play.append(r)
            self.by_revision[revision] = [r]
        for r, after in zip(self.play[-2::-1], self.play[::-1]):
            r.visible = min(r.visible, after.visible)
        self.settled = len(self.play)


def unite(logs):
    """A cluster for each history that several replicated journals belong to."""
    by_history = {}
    for log in logs:
        if log.history and any(c.tail or c.copied is not None for c in log.commits):
            by_history.setdefault(log.history, []).append(log)
    return [Cluster(nodes) for nodes in by_history.values() if len(nodes) > 1]


def differences(history, cluster):
    """Returns the first broken promise as (promise, where, what). Only a record that was applied, or delivered to a
    program, is surely committed."""
    here = {log: {r.revision: r for r in log.play if not r.overwritten} for log in cluster.nodes}
    sure = {log: max(log.settled - 1, history.seen_at(log, float("inf"))) for log in cluster.nodes}
    for log in cluster.nodes:
        for r in log.play[:sure[log] + 1]:
            if r.overwritten:
                continue
            have = 0
            for node in cluster.nodes:
                other = here[node].get(r.revision)
                if other and other.bytes != r.bytes and other.index <= sure[node]:
                    return [("ordered", r.where, "%s is %s at another node (%s)" % (r, other, other.where))]
                # One that joined late, or came back, has only what the others still kept.
                have += other.bytes == r.bytes if other else bool(node.play) and r.revision < node.play[0].revision
            if 2 * have < len(cluster.nodes):  # half of the nodes may continue
                return [("durable", r.where, "%s was committed, and is at only %d of %d nodes" % (
                    r, have, len(cluster.nodes)))]
    return []
