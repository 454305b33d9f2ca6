# SPDX-License-Identifier: MIT
"""The promises, each with its validator. Those of delivery have one way of looking in common (delivery.py): where a
port stops fitting, it says which of them is broken."""

from .cluster import differences
from .delivery import GONE, KEPT, TAKEN, Delivery
from .history import FOREVER, clip, fold
from .kinds import PARAMETER_KINDS, REGISTRY
from .log import as_values

TEXT_TYPES = (1, 2, 7)  # REG_SZ, REG_EXPAND_SZ, REG_MULTI_SZ
CALLS_SHOWN = 15  # before and after the one that is wrong
MUST_HAVE_RETURNED = 20e9  # ns that a program continues after a close

PROMISES = {
    "ordered": "there is one order of events, and every reader is delivered in it",
    "unique": "nothing is delivered twice",
    "complete": "what matches is delivered, or reported lost with its exact extent",
    "atomic": "a transaction is seen as a whole or not at all",
    "resumable": "after a restart, and from a revision, a port goes on where it was",
    "durable": "nothing is delivered or acknowledged before it is on disk, and it stays there",
    "close": "a close is a point in time, and a closed handle stays closed",
    "buffers": "a buffer that is too small keeps the event",
}


def check(history):
    """Returns (promise, where, what) for the first fault of the histories themselves, of each log and of each port.
    Its consequences are not reported."""
    found = list(history.complaints)
    for log in history.logs:
        found += log.complaints[:1]
    for cluster in history.clusters:
        if not any(log.complaints for log in cluster.nodes):
            found += differences(history, cluster) or carries_out_once(history, cluster)
    for port in history.ports:
        if port.log and port.registrations and not port.log.complaints:
            found += judge_port(history, port)[:1]
    return found + keeps_what_it_acknowledged(history)


def judge_port(history, port):
    found = closes(history, port) + tells_nothing_cut(port) + says_what_is_kept(port) + tells_nothing_too_early(port)
    if not found:
        deviation = Delivery(history, port).check()
        if deviation:
            found.append((deviation.promise, deviation.call, "port %#x: %s%s" % (port.handle.value, deviation.what,
                                                                                 surroundings(port, deviation.call))))
    return found


def surroundings(port, call):
    """Describes the calls on the port around this one, in microseconds from its beginning. A history that another machine
    recorded is gone when the report is read."""
    calls = {id(c): c for c in port.gets + [r.call for r in port.registrations] +
             [r.close for r in port.registrations if r.close] + ([port.handle.closed] if port.handle.closed else [])}
    calls = sorted((c for c in calls.values() if c.result is not None), key=lambda c: c.end)
    place = calls.index(call)

    def since(time):
        return "%+9.0f" % ((time - call.begin) / 1000)
    lines = ["%s %s  %s %s = %s %s" % (since(c.begin), since(c.end), c.thread, c.f, c.result,
                                       {name: value for name, value in c.o.items() if name not in "tpn"})
             for c in calls[max(0, place - CALLS_SHOWN):place + CALLS_SHOWN]]
    seen = [r for r in port.log.play if call.begin <= r.visible <= call.end]
    lines += ["%s  %s is visible" % (since(r.visible), r) for r in seen[-CALLS_SHOWN:]]
    return "".join("\n    " + line for line in lines)


def closes(history, port):
    close, found = port.handle.closed, []
    if not close:
        return found
    last_line = history.last_line[close.process]
    for c in port.gets:
        if c.begin > close.end:
            if c.result not in (GONE, None):
                found.append(("close", c, "it returns %d from the port that was closed at %s" % (c.result, close)))
        elif c.result is None and last_line > close.end + MUST_HAVE_RETURNED:
            found.append(("close", c, "it has not returned, though the port was closed at %s" % close))
        elif c.result in (TAKEN, KEPT) and c.o.get("revision"):
            record = port.log.at_revision(c.o["revision"], c.end)
            if record and record.visible > close.end:
                found.append(("close", c, "%s is from after the close at %s" % (record, close)))
    return found


def says_what_is_kept(port):
    """Each field that a notification has must say the same about its revision as the journal."""
    for c in port.gets:
        o = c.o
        if c.result != TAKEN or not o.get("revision") or o.get("initial"):
            continue
        record = port.log.at_revision(o["revision"], c.end)
        if record is None:
            continue  # delivery.py finds it
        if o["kind"] == "registry.value" and record.number in PARAMETER_KINDS:
            record = next((value for value in as_values(record) if o.get("parent", "") in (None, clip(value.parent))), record)
        if o["transaction"] is not None and (o["transaction"], bool(o["last"])) != (record.transaction, record.last):
            return [("atomic", c, "it gives transaction %d%s; %s is of %d%s" % (
                o["transaction"], " (last)" if o["last"] else "", record, record.transaction,
                " (last)" if record.last else ""))]
        for said in ("id", "parent", "node", "name", "type"):
            if o.get(said, "") not in (None, clip(getattr(record, said))):
                return [("durable", c, "it gives %r as the %s of %s, which has %r in the journal" % (
                    o.get(said), said, record, getattr(record, said)))]
        if (o["kind"], o["time"]) != (record.kind.name, record.time):
            return [("durable", c, "it gives kind %s and time %d for %s" % (o["kind"], o["time"], record))]
    return []


def tells_nothing_cut(port):
    """An entry that a node had to cut again was never committed, so no program may have got it."""
    for c in port.gets:
        if c.result != TAKEN or not c.o.get("revision") or c.o.get("initial"):
            continue
        present = port.log.at_revision(c.o["revision"], FOREVER)
        for r in port.log.cut.get(c.o["revision"], ()):
            if (r.time, r.kind.name) == (c.o["time"], c.o["kind"]) and (not present or present.bytes != r.bytes):
                return [("durable", c, "it tells of %s (%s), which was never committed" % (r, r.where))]
    return []


def tells_nothing_too_early(port):
    for c in port.gets:
        if c.result == TAKEN and c.o.get("revision"):
            record = port.log.at_revision(c.o["revision"], c.end)
            if record and record.visible > c.end:
                return [("durable", c, "%s is delivered before its commit (%s) is done" % (record, record.where))]
    return []


# ---- what was acknowledged ----

def keeps_what_it_acknowledged(history):
    found = []
    indexes = {id(log): Acknowledged(log) for log in history.logs + history.clusters}
    for c in history.calls:
        ask = ACKNOWLEDGES.get(c.f)
        if not ask or c.result is None:
            continue
        table = history._table(c.process)
        handle = table.get(c.a.get("through") or c.a.get("group") or c.a.get("h"))
        log = handle and history.log_of(handle)
        if log and not log.branches and not log.complaints:
            what = ask(indexes[id(log)], c, handle)
            if what:
                found.append(("durable", c, what))
    return found


def carries_out_once(history, cluster):
    """A request that was sent again to another leader. One that failed may have been carried out, too.
    So may one of a program that has opened a cluster by its name, and has no known log."""
    asked, values = {}, Acknowledged(cluster).values
    for c in history.calls:
        handle = c.f == "ClusterRegSetValue" and history._table(c.process).get(c.a["h"])
        if handle and handle.kind == REGISTRY and history.log_of(handle) in [cluster, None] + cluster.nodes:
            data = wire_value(c.a["type"], bytes.fromhex(c.a["data"]), c.a.get("wide", 4)) if "data" in c.a else None
            asked.setdefault((fold(clip(handle.name)), fold(c.a.get("name", ""))), []).append(data and data.rstrip(b"\0"))
    for key, wanted in asked.items():
        done = [(r.new[2].rstrip(b"\0"), r) for r in values.get(key, ())]
        for data, r in done if None not in wanted else ():
            times = sum(other == data for other, _ in done)
            if 0 < wanted.count(data) < times:
                return [("unique", r.where, "%s: the same value was set %d times, and asked for %d times" % (
                    r, times, wanted.count(data)))]
    return []


class Acknowledged:
    def __init__(self, log):
        self.log = log
        self.values, self.named, self.parameters = {}, {}, set()
        for r in log.play:
            if r.kind.name == "registry.value":
                self.values.setdefault((fold(clip(r.name)), fold(clip(r.parent))), []).append(r)
            elif r.number in PARAMETER_KINDS:
                self.parameters.update((fold(clip(value.name)), fold(clip(value.parent))) for value in as_values(r))
            elif r.kind.name in ("group.added", "resource.added"):
                self.named.setdefault((r.kind.name, fold(clip(r.name))), []).append(r)

    @staticmethod
    def _until(records, i):
        return records[i + 1].visible if i + 1 < len(records) else FOREVER

    def created(self, kind, c):
        if not c.result:
            return None
        records = self.named.get((kind, fold(c.a.get("name", ""))), [])
        if any(c.begin < r.visible < c.end for r in records):
            return None
        return "%r was acknowledged, and no commit before that has it" % c.a.get("name")

    def value(self, c, handle):
        if c.result != 0 or "data" not in c.a or handle.kind != REGISTRY:
            return None
        name = fold(clip(handle.name)), fold(c.a.get("name", ""))
        if name in self.parameters:
            return None  # the data of properties is not decoded
        records = self.values.get(name, [])
        wire = wire_value(c.a["type"], bytes.fromhex(c.a["data"]), c.a.get("wide", 4))
        for i, r in enumerate(records):  # a value that is set to what it is makes no change
            if r.visible < c.end and self._until(records, i) > c.begin and r.new[1] == c.a["type"]:
                if wire is None or r.new[2].rstrip(b"\0") == wire.rstrip(b"\0"):
                    return None
        return "the value %r of %r was acknowledged, and no commit before that has it" % (c.a.get("name"), handle.name)


def wire_value(kind, data, wide):
    """As the service keeps it: texts in UTF-16; None: it is no text, and what is kept of it is not checked."""
    if kind not in TEXT_TYPES:
        return data
    try:
        text = data.decode("utf-16-le" if wide == 2 else "utf-32-le")
    except UnicodeDecodeError:
        return None
    return text.encode("utf-16-le")


ACKNOWLEDGES = {
    "CreateClusterGroup": lambda a, c, handle: a.created("group.added", c),
    "CreateClusterResource": lambda a, c, handle: a.created("resource.added", c),
    "ClusterRegSetValue": lambda a, c, handle: a.value(c, handle),
}
