# SPDX-License-Identifier: MIT
"""The records that a service made durable, with their times: the one sequence with which all readers are compared.

It is put together from the commits of all the service's incarnations and from the journal that it left. Only this
module decodes records from their bytes (src/change/record_head.h has the format)."""

import copy
import os
import sqlite3
import struct

from .kinds import FOLDERS, KINDS, VALUE_KIND

HEAD = struct.Struct("<IHBBQQqIIBBBBIIII7I")
HEAD_SIZE = 128
NEWER_KIND = 88  # the place of a kind that d2f6a1e does not know
# A released library must report the kinds after its own last one as their stand-in, and only to filters that ask for that.
LAST_KNOWN_KIND = int(os.environ.get("CLUSPORT_HISTORY_LAST_KIND", len(KINDS) - 1))
DONE = 101  # SQLITE_DONE
NUMBER, TEXT, PROPERTIES = 1, 2, 4  # enum value_kind
PROPERTY_NAME = 0x40003  # CLUSPROP_SYNTAX_NAME


class Record:
    __slots__ = ("revision", "transaction", "last", "kind", "number", "time", "id", "parent", "node", "name", "type",
                 "old", "new", "pid", "bytes", "index", "visible", "incarnation", "overwritten", "branch", "where")

    def __str__(self):
        return "revision %d (%s %r)" % (self.revision, self.kind.name, self.name)


class Malformed(Exception):
    pass


def decode(data):
    """A record; raises Malformed."""
    if len(data) < HEAD_SIZE:
        raise Malformed("it has only %d bytes" % len(data))
    (size, version, flags, number, revision, transaction, time, _uid, pid, _reason, old_kind, new_kind, _, old_number,
     new_number, old_size, new_size, *lengths) = HEAD.unpack_from(data)
    if size != len(data) or size % 64 or version != 1 or not 0 < number < len(KINDS):
        raise Malformed("size %d of %d, version %d, kind %d" % (size, len(data), version, number))
    if 0 < data[NEWER_KIND] <= LAST_KNOWN_KIND:
        number = data[NEWER_KIND]
    r = Record()
    r.revision, r.transaction, r.last, r.time, r.pid = revision, transaction, bool(flags & 1), time, pid
    r.kind, r.number, r.bytes = KINDS[number], number, data
    at, texts = HEAD_SIZE, []
    for length in lengths:
        texts.append(data[at:at + length].decode("utf-8", "surrogatepass"))
        at += length + 1
    r.id, r.parent, r.node, r.name, r.type = texts[:5]
    r.old = (old_kind, old_number, data[at:at + old_size])
    r.new = (new_kind, new_number, data[at + old_size:at + old_size + new_size])
    r.overwritten, r.branch, r.index, r.incarnation, r.visible = False, 0, -1, -1, 0
    return r


def property_names(value):
    """Returns the names in the property list of a record."""
    kind, _, data = value
    at, names = 4, []
    while kind == PROPERTIES and at + 8 <= len(data):
        syntax, size = struct.unpack_from("<II", data, at)
        if syntax == PROPERTY_NAME:
            names.append(data[at + 8:at + 6 + size].decode("utf-16-le", "surrogatepass"))
        at += 8 + (size + 3) // 4 * 4 if syntax else 4
    return names


def as_values(record):
    """Returns the changes of values below Parameters that a change of private properties stands for."""
    values, names = [], list(dict.fromkeys(property_names(record.new) + property_names(record.old)))
    for name in names:
        value = copy.copy(record)
        value.kind, value.number, value.parent = KINDS[VALUE_KIND], VALUE_KIND, name
        value.id = value.name = "%s\\%s\\Parameters" % (FOLDERS[record.kind.object], record.id)
        value.node, value.type, value.last = "", "", record.last and name == names[-1]
        values.append(value)
    return values


def split(data):
    """The records that lie one after the other in data."""
    at, records = 0, []
    while at < len(data):
        size = int.from_bytes(data[at:at + 4], "little")
        if size < HEAD_SIZE or at + size > len(data):
            raise Malformed("a record of %d bytes where %d are left" % (size, len(data) - at))
        records.append(decode(data[at:at + size]))
        at += size
    return records


def changes_of(batch):
    """Returns the records of an entry in the tail (src/journal/batch.c has the format)."""
    return batch[24:24 + int.from_bytes(batch[16:20], "little")]


class Commit:
    """result None: it never returned. tail: its records are only the end of a replicated journal, and may be cut; applied:
    the last revision of that end that is known to be committed; cut: the rest was removed first; copied: what came from
    another node's journal, or None; history: which cluster's journal it is; gap: a restore has left out the revisions from
    this one up to its records, or 0; synced: when the disk had it, or 0 if it needed no sync."""
    __slots__ = ("begin", "end", "result", "records", "drop", "incarnation", "where", "replaced", "history", "tail",
                 "applied", "cut", "copied", "gap", "synced")

    def __init__(self):
        self.gap = self.synced = 0


class Log:
    """`play` has all records in the order in which readers could see them. If an older journal replaced the current one,
    its further records play after those that they overwrite, in another branch."""

    def __init__(self, state, socket):
        self.state, self.socket = state, socket
        self.commits, self.play, self.branches = [], [], []
        self.incarnation_starts, self.complaints = [], []
        self.left = None  # the journal's file
        self.drops = []  # (when it could first be noticed, the first revision kept)
        self.gap_ends = []  # the same for the revisions that a restore has left out
        self.by_revision = {}
        self.history = 0
        self.settled = 0  # number of records at the beginning of `play` that can never be cut
        self.cut = {}  # by revision: records that were

    def complain(self, promise, where, what):
        self.complaints.append((promise, where, what))

    def build(self):
        self.commits.sort(key=lambda c: c.begin)
        uncertain = None
        for c in self.commits:
            if c.drop:
                self.drops.append((c.begin, c.drop))
            if not (c.records or c.applied or c.cut or c.copied):
                continue
            if uncertain and self._shows(c, uncertain):
                self._take(uncertain, uncertain.begin)
            elif uncertain and c.cut and c.records and c.applied < uncertain.applied < c.records[0].revision:
                self._settle(uncertain)  # the cut has spared what it applied, and has removed what it added
            elif uncertain and c.cut and not c.records and not uncertain.records and c.applied < uncertain.applied:
                self._settle(uncertain)  # a cut would write committed entries again, unless they were applied
            elif uncertain and uncertain.records and c.result == DONE and not (c.records or c.cut or c.copied is not None):
                self._take(c, c.synced or c.end)  # it applies only older entries, so the next commit decides
                continue
            uncertain = None
            if c.result == DONE:
                self._take(c, c.synced or c.end)
            else:
                self._check_commit(c)
                uncertain = c
        if self.left and os.path.exists(self.left):
            self._compare_with_journal(uncertain)

    @staticmethod
    def _shows(c, before):
        """Whether c can only follow if the commit before it, which never returned, is on disk."""
        if c.copied is not None and before.applied:  # a copy begins after what is applied
            return not c.copied or c.copied[0].revision > before.applied
        if not before.records:
            return bool(before.copied)
        last = before.records[-1].revision
        return c.records and c.records[0].revision == last + 1 or c.applied >= before.records[0].revision

    def _take(self, c, visible):
        if c.applied:
            self._settle(c)
        if c.cut:
            self._cut_tail()
        if c.copied is not None:
            self._take_copy(c, visible)
        if c.records:
            self._check_commit(c)
            if self.play:
                self._join(c, c.records[0].revision)
            self._append(c, c.records, visible)
        if not c.tail and not c.applied:
            self.settled = len(self.play)
        self.history = c.history or self.history

    def _settle(self, c):
        """Up to the applied revision all is committed. The feed of the service that applies it has it."""
        while self.settled < len(self.play) and self.play[self.settled].revision <= c.applied:
            self.play[self.settled].incarnation = c.incarnation
            self.settled += 1

    def _cut_tail(self):
        """A record that is not written again was never committed."""
        for r in self.play[self.settled:]:
            self.by_revision[r.revision].remove(r)
            self.cut.setdefault(r.revision, []).append(r)
        del self.play[self.settled:]

    def _take_copy(self, c, visible):
        if c.history != self.history and self.play:  # this node had a journal of its own
            self.branches.append(0)
            for r in self.play:
                r.overwritten = True
            self._append(c, c.copied, visible)
            return
        last = self.play[-1].revision if self.play else 0
        for r in c.copied:
            here = self.at_revision(r.revision, visible)
            if here and not here.overwritten and here.bytes != r.bytes:
                self.complain("ordered", c.where, "%s was %s here before it was copied" % (r, here))
                return
        if c.copied and c.copied[0].revision > last + 1:  # the other node no longer has what is between
            self.drops.append((c.begin, c.copied[0].revision))
        self._append(c, [r for r in c.copied if r.revision > last], visible)

    def _join(self, c, first):
        # All that a new journal had may have been cut.
        expected = max(self.branches[-1], 1) if self.play[-1].overwritten else self.play[-1].revision + 1
        if c.replaced and c.gap:
            if first <= expected and self.settled == len(self.play):
                self.complain("ordered", c.where, "a restore continues at revision %d, which hides the loss" % first)
            self.gap_ends.append((c.begin, first))
            first = c.gap
        elif first == expected:
            return
        if c.replaced:
            self.branches.append(first)
            self.settled = len(self.play)
            for r in self.play:
                if r.revision >= first:
                    r.overwritten = True
        elif first < expected:
            self.complain("durable", c.where, "revision %d was committed (%s), and is given to another change by a "
                          "later commit" % (first, self.by_revision[first][-1].where))
            self.branches.append(first)
        else:
            self.complain("ordered", c.where, "revisions %d to %d are given to no change" % (expected, first - 1))

    def _check_commit(self, c):
        transaction, expected = None, c.records[0].revision if c.records else 0
        for r in c.records:
            if r.revision != expected:
                self.complain("ordered", c.where, "%s follows revision %d" % (r, expected - 1))
                expected = r.revision
            if transaction is None:
                transaction = r.revision
            if r.transaction != transaction:
                self.complain("atomic", c.where, "%s says that its transaction began at %d, but it is %d that is open"
                              % (r, r.transaction, transaction))
            if r.last:
                transaction = None
            expected += 1
        if transaction is not None:
            self.complain("atomic", c.where, "the transaction of revision %d is not committed as a whole" % transaction)

    def _append(self, c, records, visible):
        for r in records:
            r.visible = visible
            for old in self.cut.get(r.revision, ()):  # it may have been seen before it was written again
                if old.bytes == r.bytes:
                    r.visible = max(old.visible, self.play[-1].visible if self.play else 0)
            r.index, r.incarnation, r.where, r.branch = len(self.play), c.incarnation, c.where, len(self.branches)
            self.play.append(r)
            self.by_revision.setdefault(r.revision, []).append(r)

    def _compare_with_journal(self, uncertain):
        db = sqlite3.connect("file:%s?mode=ro" % self.left, uri=True)
        try:
            found = db.execute("PRAGMA integrity_check(1)").fetchone()[0]
            rows = db.execute("SELECT revision, record FROM change ORDER BY revision").fetchall()
            for batch, in db.execute("SELECT batch FROM tail ORDER BY number"):
                rows += [(r.revision, r.bytes) for r in split(changes_of(batch))]
            objects = db.execute("SELECT count(*) FROM object").fetchone()[0]
        except sqlite3.DatabaseError as e:
            self.complain("durable", self.left, "the journal cannot be read: %s" % e)
            return
        finally:
            db.close()
        if found != "ok":
            self.complain("durable", self.left, "the journal is damaged: %s" % found)
        if self.settled and not objects:
            self.complain("durable", self.left, "the journal has changes and no objects")
        self._compare_rows(rows, uncertain)

    def _compare_rows(self, rows, uncertain):
        here = {revision: bytes(record) for revision, record in rows}
        kept_from = max((d for _, d in self.drops), default=0)
        for r in self.play:
            if r.overwritten or r.revision < kept_from:
                continue
            if here.get(r.revision) != r.bytes:
                what = "is not in the journal any more" if r.revision not in here else "is another one in the journal"
                self.complain("durable", r.where, "%s was committed and %s" % (r, what))
                return
        last = self.play[-1].revision if self.play else 0
        known = {r.revision for r in uncertain.records} if uncertain else set()
        for revision in here:
            if self.commits and revision > last and revision not in known:
                self.complain("durable", self.left, "the journal holds revision %d, which nobody committed" % revision)
                return

    def limit(self, time):
        """The first revision that is surely still kept at that time: what is older may be gone."""
        return max((first for begin, first in self.drops if begin <= time), default=0)

    def was_limit(self, revision, time):
        return any(first == revision and begin <= time for begin, first in self.drops + self.gap_ends)

    def incarnations_before(self, time):
        return sum(1 for start in self.incarnation_starts if start < time)

    def was_down(self, begin, end):
        """The service may have been down at some moment between the two times: after the last commit of one
        incarnation, and before the first of the next."""
        for incarnation, start in enumerate(self.incarnation_starts[1:], 1):
            quiet = max((c.begin for c in self.commits if c.incarnation < incarnation), default=0)
            back = min((c.end for c in self.commits if c.incarnation >= incarnation), default=float("inf"))
            if begin < max(start, back) and end > min(start, quiet):
                return True
        return False

    def last_of(self, incarnation, index):
        """The last record of that incarnation or an earlier one, but not after index."""
        while index >= 0 and self.play[index].incarnation > incarnation:
            index -= 1
        return index

    def at_revision(self, revision, time):
        """The record that had this revision for a reader at that time; None: there was none."""
        found = None
        for r in self.by_revision.get(revision, ()):
            if found is None or r.visible <= time:
                found = r
        return found

    def first_visible_after(self, time):
        """Returns the index of the first record that no program can have seen before that time."""
        low, high = 0, len(self.play)
        while low < high:
            middle = (low + high) // 2
            if self.play[middle].visible > time:
                high = middle
            else:
                low = middle + 1
        return low
