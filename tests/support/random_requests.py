# SPDX-License-Identifier: MIT
"""Plays random commits and requests on configurations that run, on either engine. For each of them:

1. The previewed starts and stops are those in the agents' log.
2. The previews of the command line and of Python have the verdict of the request.
3. No accepted request starts a disk that is held, or promotes old data.

CLUSPORT_SEED and CLUSPORT_ROUNDS choose the seeds. A failure tells the seed's story so far."""

import json
import os
import random
import subprocess
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import clusport
from files import read, write, write_script
from harness import CLUSPORT, LIMIT, until

HARM = "harm"  # an agent logs this when it starts a held disk, or promotes old data
# The agent logs only what changes its state. A resource keeps its tag when it is renamed.
AGENT = """state={states}/running-${{OCF_RESKEY_tag:-$OCF_RESOURCE_INSTANCE}}
case $1 in
meta-data) echo '<resource-agent name="Logged"><version>1.1</version><parameters>
    <parameter name="tag"><content type="string"/></parameter>
    <parameter name="version"><content type="string"/></parameter>
    <parameter name="device"><content type="string"/></parameter>
    <parameter name="directory"><content type="string"/></parameter>
    <parameter name="fstype"><content type="string"/></parameter></parameters><actions/></resource-agent>' ;;
start) [ -e "$state" ] && exit
    if [ "$OCF_RESKEY_device" ] && grep -qs . {states}/running-*; then echo "harm $OCF_RESKEY_tag" >>{log}; fi
    echo "start $OCF_RESKEY_tag" >>{log}; echo "$OCF_RESKEY_device" >"$state" ;;
stop) [ -e "$state" ] || exit 0; echo "stop $OCF_RESKEY_tag" >>{log}; rm "$state" ;;
monitor) [ -e "$state" ] || exit 7 ;;
esac"""


def write_agent(agents: str, name: str, body: str) -> None:
    """`name` is PROVIDER/AGENT."""
    os.makedirs(os.path.dirname(f"{agents}/{name}"), exist_ok=True)
    write_script(f"{agents}/{name}", body)


def tag_of(name: str) -> str:
    return name.split("@")[0].split("-")[0]


def is_fragile(name: str) -> bool:
    """Such a resource stays down after a failure."""
    return name.startswith("f")


class Member(NamedTuple):
    rank: float  # its providers have lower ones, so there is no cycle
    clauses: tuple[tuple[str, ...], ...] = ()  # it needs one provider of each
    version: int = 1
    is_offline: bool = False
    suffix: str = ""


class Site:
    """The file of the group "web", which may start after "base". Each method that begins with `commit_` is a typical edit."""

    def __init__(self, chance: random.Random, disk: str) -> None:
        """`disk` has the type and properties of the member "data", or is empty."""
        self.chance, self.disk = chance, disk
        self.members = {"data": Member(0.5)} if disk else {}
        self.has_base = chance.random() < 0.3
        self.lines: list[str] = []  # of this commit only
        self.merged: list[dict[str, Member]] = []
        self.count = 0
        for _ in range(chance.randint(3, 5)):
            self.commit_new_member()
        for tag in list(self.members):
            self.edit(tag, clauses=self.draw_clauses(self.members[tag].rank))
        if chance.random() < 0.4:
            self.commit_offline_line()

    def edit(self, tag: str, **changes: Any) -> None:
        self.members[tag] = self.members[tag]._replace(**changes)

    def draw_member(self) -> str:
        return self.chance.choice([tag for tag in self.members if tag != "data"])

    def draw_clauses(self, rank: float) -> tuple[tuple[str, ...], ...]:
        earlier = [tag for tag, member in self.members.items() if member.rank < rank]
        providers = self.chance.sample(earlier, min(len(earlier), self.chance.choice([0, 1, 1, 2, 2, 3])))
        first = self.chance.choice([1, 2])
        return (tuple(providers[:first]), *((each,) for each in providers[first:])) if providers else ()

    def add(self, member: Member) -> str:
        self.count += 1
        tag = f"{self.chance.choice('rrf')}{self.count}"
        self.members[tag] = member
        return tag

    def commit_new_member(self) -> None:
        rank = self.chance.random()
        self.add(Member(rank, self.draw_clauses(rank)))

    def commit_new_version(self) -> None:
        tag = self.draw_member()
        self.edit(tag, version=self.members[tag].version + 1)

    def commit_other_dependencies(self) -> None:
        tag = self.chance.choice([*self.members])
        self.edit(tag, clauses=self.draw_clauses(self.members[tag].rank))

    def commit_provider_in_between(self) -> None:
        """A pool comes before a database, which is often upgraded in the same commit."""
        tag = self.chance.choice([tag for tag, member in self.members.items() if member.clauses] or [*self.members])
        rank, clauses = self.members[tag][:2]
        providers = [each for clause in clauses for each in clause]
        highest = max((self.members[each].rank for each in providers), default=0)
        self.edit(tag, clauses=((self.add(Member((highest + rank) / 2, clauses)),),))
        for provider in providers[:self.chance.randint(0, 1)]:
            self.edit(provider, version=self.members[provider].version + 1)

    def commit_removal(self, successor: str = "", tag: str = "") -> None:
        tag = tag or self.draw_member()
        if len(self.members) > 2:
            del self.members[tag]
            for other, member in self.members.items():
                clauses = (tuple(filter(None, (successor if each == tag else each for each in clause))) for clause in member.clauses)
                self.edit(other, clauses=tuple(filter(None, clauses)))

    def commit_replacement(self) -> None:
        tag = self.draw_member()
        self.commit_removal(self.add(self.members[tag]._replace(suffix="")), tag)

    def commit_offline_line(self) -> None:
        alternatives = [tag for member in self.members.values() for clause in member.clauses for tag in clause[1:]]
        tag = self.chance.choice([*self.members, *alternatives * 3])
        self.edit(tag, is_offline=not self.members[tag].is_offline)

    def commit_rename(self) -> None:
        tag = self.draw_member()
        if not self.lines and self.merged and tag in self.merged[-1]:
            old = self.name(tag)
            self.edit(tag, suffix=self.members[tag].suffix + "-new")
            self.lines.append(f"resource rename {old} {self.name(tag)}")

    def commit_revert(self) -> None:
        if len(self.merged) > 1 and not self.lines:
            self.members = dict(self.merged[-2])

    def draw_commit(self) -> None:
        edits = [name for name in dir(self) if name.startswith("commit_") and name != "commit_rename"]
        for name in self.chance.choices([*edits, "commit_new_version"], k=self.chance.choice([0, 1, 1, 2, 2, 3])):
            getattr(self, name)()
        if self.chance.random() < 0.1:
            self.commit_rename()

    def end_commit(self, is_accepted: bool) -> None:
        """A revert across a rename would need a line of its own."""
        if is_accepted:
            self.merged = [*([] if self.lines else self.merged), dict(self.members)]
        self.members, self.lines = dict(self.merged[-1] if self.merged else self.members), []

    def name(self, tag: str) -> str:
        return tag + self.members[tag].suffix

    def describe(self, tag: str) -> Iterator[str]:
        name, member = self.name(tag), self.members[tag]
        kind = self.disk if tag == "data" else f"ocf:test:Logged tag={tag} version={member.version}"
        yield f"resource create {name} --group web --type {kind}"
        if is_fragile(tag):
            yield f"resource set --common {name} RestartAction=0"
        if member.clauses:
            terms = ("(" + " or ".join(f"[{self.name(each)}]" for each in clause) + ")" for clause in member.clauses)
            yield f"resource depend {name} '{' and '.join(terms)}'"
        if member.is_offline:
            yield f"resource offline {name}"

    def text(self, run: str) -> str:
        lines = ["group create web", *self.lines, *(line for tag in self.members for line in self.describe(tag))]
        if self.has_base:
            lines += ["group create base", "resource create b --group base --type ocf:test:Logged tag=b", "group depend web base"]
        return "".join(f"clusport {line}\n" for line in [*lines, *[f"group {run} web"] * bool(run)]) + "# end\n"


class Request(NamedTuple):
    words: str  # for the command line
    call: Callable[..., object] | None = None  # the same in Python; it takes dry_run and safe
    twin: Callable[..., object] | None = None  # another call, which must get the same verdict
    file: str | None = None


class RandomRequests:
    """A test class with this check calls prepare(), and has what differs between the engines: `seeds`, `steps`, settle(),
    hazard_of(), and draw_other_request()."""

    seeds: range
    steps: int
    set_restarts: bool  # whether a changed parameter restarts its resource at once
    provocation: Request | None = None  # the hazard must make a guard refuse this

    def prepare(self, log: str, environment: dict[str, str]) -> None:
        self.log, self.variables = write(log), environment
        self.cluster = self.enterContext(clusport.Cluster(socket=environment["CLUSPORT_SOCKET"]))
        self.tally: Counter[str] = Counter()

    def attempt_command(self, words: str, file: str | None = None) -> subprocess.CompletedProcess[str]:
        return subprocess.run([CLUSPORT, *words.split()], input=file, capture_output=True, text=True, timeout=3 * LIMIT,
                              env=self.variables)

    def command(self, words: str) -> str:
        result = self.attempt_command(words)
        self.assertEqual(result.returncode, 0, f"{words}: {result.stdout}{result.stderr}")
        return result.stdout

    def await_states(self) -> None:
        def is_pending() -> list[str]:
            status = self.cluster.status()
            return [each.name for each in (*status.groups, *status.resources) if "Pending" in each.state]
        until(lambda: not is_pending(), lambda: f"the end of {is_pending()}")

    def take_log(self) -> list[str]:
        self.settle()
        lines = read(self.log).splitlines()
        write(self.log)
        return lines

    # ---- drawing ----

    def draw_apply(self, site: Site, run: str) -> Request:
        prune = " --prune" * (site.chance.random() < 0.5)
        return Request(f"apply --min-uptime 0 --timeout {LIMIT}s{prune} -", file=site.text(run))

    def draw_request(self, site: Site) -> Request:
        chance = site.chance
        if chance.random() < 0.45:
            site.draw_commit()
            return self.draw_apply(site, chance.choice(["online"] * 6 + ["", "", "offline"]))
        if other := self.draw_other_request(chance):
            return other
        members = sorted(each.name for each in self.cluster.groups["web"].resources)
        failed = [name for name in members if self.cluster.resources[name].state == "Failed"]
        fragile = [name for name in members if is_fragile(name)]
        verb = chance.choice(["online", "online", "offline", "offline", "restart", "restart", "set", "set", "group", "depend",
                              *["fail"] * (2 * bool(fragile)), *["cleanup"] * (3 * bool(failed))])
        name = chance.choice(fragile if verb == "fail" else [*members, *failed * 4])
        resource = self.cluster.resources[name]
        if verb == "group":
            group, verb = chance.choice(["web", "web", *["base"] * site.has_base]), chance.choice(["online", "offline"])
            return Request(f"group {verb} {group}", getattr(self.cluster.groups[group], verb))
        if verb == "depend":
            return Request(f"resource {chance.choice(['depend', 'undepend'])} {name} {chance.choice(members)}")
        if verb == "set" and name != "data":
            change = {"version": str(chance.randint(1, 9))}
            return Request(f"resource set {name} version={change['version']}", lambda **how: resource.set(change, **how),
                           (lambda **how: self.cluster.reconfigure({name: change}, **how)) if self.set_restarts else None)
        verb = "restart" if verb == "set" else verb
        return Request(f"resource {verb} {name}", None if verb in ("cleanup", "restart") else getattr(resource, verb))

    # ---- checking ----

    def ask_command(self, request: Request, options: str) -> tuple[str, str]:
        """Returns the refusal, which is empty if there is none, and the output."""
        result = self.attempt_command(f"{request.words} {options}", request.file)
        may_differ = request.file and ("--dry-run" in options or any(each.state == "Failed" for each in self.cluster.status().resources))
        self.assertIn(result.returncode, (0, 1, 3) if may_differ else (0, 1), f"{options}: {result.stdout}{result.stderr}")
        return result.stderr if result.returncode == 1 else "", result.stdout

    @staticmethod
    def ask_python(call: Callable[..., object], **how: bool) -> str:
        try:
            call(**how)
        except clusport.Error as error:
            return str(error)
        return ""

    def check_request(self, request: Request, is_safe: bool, by_python: bool) -> bool:
        """Returns whether the request was accepted."""
        safe = "--safe" * is_safe
        refusals = {}
        refusals["--dry-run"], preview = self.ask_command(request, f"{safe} --dry-run --format json")
        for name, call in ("dry_run=True", request.call), ("reconfigure()", request.twin):
            if call:
                refusals[name] = self.ask_python(call, dry_run=True, safe=is_safe)
        self.assertEqual(read(self.log), "", "a preview has acted")
        refusal = refusals["the request"] = (self.ask_python(request.call, safe=is_safe) if by_python and request.call else
                                             self.ask_command(request, safe)[0])
        logged = self.take_log()
        self.story.append(f"    {refusal.strip() or logged}")
        self.assertFalse([line for line in logged if line.startswith(HARM)], "an accepted request has done harm")
        self.assertEqual(len(set(map(bool, refusals.values()))), 1, f"the verdicts differ: {refusals}")
        actions = [] if refusal else json.loads(preview)["actions"]
        verbs = {"start": ["start"], "stop": ["stop"], "restart": ["stop", "start"], "move": ["stop", "start"]}
        foreseen = [f"{verb} {tag_of(each['resource'])}" for each in actions if each.get("resource")
                    for verb in verbs.get(each["action"], [])]
        missing, extra = Counter(foreseen) - Counter(logged), Counter(logged) - Counter(foreseen)
        if missing or extra:
            self.fail(f"only in the preview: {[*missing.elements()]}; only in the log: {[*extra.elements()]}")
        self.tally.update({"requests": 1, "refusals": bool(refusal), "starts and stops": len(logged),
                           "refusals for a disk": "'data'" in refusal and "--safe" not in refusal and "depend" not in refusal,
                           "refusals for old data": "old data" in refusal})
        return not refusal

    def play_request(self, site: Site, request: Request, is_safe: bool = False) -> bool:
        by_python = bool(request.call) and site.chance.random() < 0.5
        self.story.append(request.words + " --safe" * is_safe + " (by Python)" * by_python +
                          "".join(f"\n        {line}" for line in (request.file or "").splitlines()))
        is_accepted = self.check_request(request, is_safe, by_python)
        site.end_commit(is_accepted and request.file is not None)
        return is_accepted

    def play_seed(self, seed: int) -> None:
        chance = random.Random(seed)
        with self.hazard_of(seed) as (disk, begin_hazard):
            try:
                site = Site(chance, disk)
                self.assertTrue(self.play_request(site, self.draw_apply(site, "online")))
                self.story.append(begin_hazard())
                self.take_log()
                if self.provocation:
                    self.assertFalse(self.play_request(site, self.provocation))
                for _ in range(self.steps):
                    self.play_request(site, self.draw_request(site), chance.random() < 0.15)
            finally:
                for group in "web", "base":
                    self.attempt_command(f"group delete {group} --recursive")
        self.take_log()

    def test_seeds(self) -> None:
        first = os.environ.get("CLUSPORT_SEED")
        for seed in range(int(first), int(first) + int(os.environ.get("CLUSPORT_ROUNDS", 1))) if first else self.seeds:
            self.story: list[str] = []
            with self.subTest(CLUSPORT_SEED=seed):
                try:
                    self.play_seed(seed)
                except Exception as error:
                    print(f"\nseed {seed}:", *self.story, f"=> {error}", sep="\n", file=sys.stderr)
                    self.take_log()
                    raise
        print(dict(self.tally), file=sys.stderr)
        if not first:  # these seeds must keep meeting what the checks are about
            self.assertTrue(all(self.tally[key] for key in self.expected_in_tally), self.tally)
