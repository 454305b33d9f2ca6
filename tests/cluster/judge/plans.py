# SPDX-License-Identifier: MIT
"""A plan is one line: the site, and the steps.

  three web=node1 db=node2: hang-stop app web; standby web for 12; +2.5 kill clusportd leader for 1; then power primary

The site is `two`, `qdevice` (two nodes with a quorum device) or `three`, with the node that web prefers and the first primary. With
failback=no web stays where it is. These options set its times, in seconds:

  timing=fast, default or cloud       that of the lab, with monitors and timeouts to match (timing.py)
  monitor=60                          the interval of the monitors
  app.start=20 db.stop=9 db.notify=3  the time that these operations take longer, until the repair
  fencing-delay=15                    for the node of the primary, if it is one of two
  transition-delay=5

A step follows the beginning of the previous one, or the end of the set-up, at once, after +SECONDS, or, with `then`, when
the agents have come to rest. It is undone after its SECONDS, or else at the end. steps.py has the names. A node is given as node1, as
`all`, or by what it is when the step begins: `web`, `primary`, `replica`, `dc`, or ClusPort's `leader` or `follower`."""

import random
import re
from dataclasses import dataclass

from judge.timing import Timing

SITES = {"two": 2, "qdevice": 2, "three": 3}
PACEMAKER = ["pacemaker-controld", "pacemaker-controld", "pacemaker-based", "pacemaker-execd", "pacemaker-fenced",
             "pacemaker-attrd", "pacemaker-schedulerd", "pacemakerd", "corosync"]
OURS = ["clusportd", "clusport-pacemaker"]
# Each of these has an account of its own. A paused node can tell of its pause only if it runs again before its fencing.
FAULTS = ["unplug {} for 8", "cut {} for 8", "segfault corosync {} for 1", "fill-disk corosync {} for 8",
          "fail-fencing for 16; pause {} for 12", "power {} for 6", "starve corosync {} for 1", "starve app web"]


@dataclass
class Step:
    delay: float | None  # None means `then`
    name: str
    arguments: list
    seconds: float | None


class Plan:
    def __init__(self, text):
        self.text = text
        head, _, steps = text.partition(":")
        self.site, *options = head.split()
        self.options = {"web": "node1", "db": "node2", "failback": "yes", **dict(each.split("=") for each in options)}
        self.nodes = [f"node{i + 1}" for i in range(SITES[self.site])]
        self.timing = Timing.of_site(self.options, len(self.nodes))
        self.steps = []
        for step in steps.split(";"):
            then, delay, words, seconds = re.fullmatch(r"(?:(then) |\+([\d.]+) )?(.+?)(?: for ([\d.]+))?", step.strip()).groups()
            name, *arguments = words.split()
            self.steps.append(Step(None if then else float(delay or 0), name, arguments, seconds and float(seconds)))


def is_racing(text: str) -> bool:
    """Returns whether a race decides the course of a plan, so that two runs can differ:

    - A step follows after +SECONDS, before Pacemaker must have noticed the previous one.
    - A cut or a pause ends while Corosync forms the membership without its node.
    - Two nodes fence each other, and neither has a delay.
    - pacemaker-based is killed. The other daemons then exit while it is being respawned."""
    plan = Plan(text)
    times = plan.timing
    detection = max(times.membership, times.monitor + times.monitor_timeout)
    silences = [step for step in plan.steps if step.name in ("cut", "unplug", "pause")]
    tolerated = [step for step in silences if step.seconds and step.seconds < times.token]
    noticed = [step for step in silences if step not in tolerated]

    for previous, step in zip(plan.steps, plan.steps[1:]):
        if step.delay and step.delay < detection and previous not in tolerated:
            return True
    if any(step.seconds and step.seconds <= times.membership for step in noticed):
        return True
    is_split = any(step.name != "pause" for step in noticed)
    if is_split and plan.site == "two" and "fencing-delay" not in plan.options:
        return True
    return any("pacemaker-based" in step.arguments for step in plan.steps)


def draw_times(dice, timing, site):
    """Returns the options that set the times of a site."""
    options = {"timing": timing}
    if dice.random() < (0.2 if timing == "fast" else 0.6):
        name = dice.choice(["app.start", "app.stop", "db.start", "db.stop", "db.promote", "db.notify"])
        options[name] = dice.choice([2, 4, 12] if name == "db.notify" else [5, 12] if timing == "fast" else [12, 25, 70])
    if site != "three" and dice.random() < 0.3:
        options["fencing-delay"] = dice.choice([5, 15])
    if timing == "default" and dice.random() < 0.3:
        options["monitor"] = 60
    if timing != "fast" and dice.random() < 0.15:
        options["transition-delay"] = 5
    return options


def draw(seed, timing=None):
    """Returns the text of a plan with one to three overlapping disturbances. Some take two steps: a trap, and what springs it.
    Without a timing, even seeds have that of a cloud, and odd ones take the other two in turn."""
    dice = random.Random(seed)
    pick = dice.choice
    site = list(SITES)[seed % len(SITES)]
    options = draw_times(random.Random(f"times {seed}"), timing or ["cloud", "default", "cloud", "fast"][seed % 4], site)
    times = Timing.of_site(options, SITES[site])

    def node():
        return pick(["web", "web", "primary", "primary", "replica", "leader", "dc"])

    def lasting(least=4, most=14, after=0):
        return f"for {dice.randint(least, most) + round(after)}"

    def until_noticed():
        return lasting(2, 12, after=times.membership + pick([0, times.fencing]))

    def until_monitored(least, most):
        return lasting(least, most, after=times.monitor)

    def within_token():
        return f"for {times.token * pick([0.2, 0.4, 0.6]):.1f}"

    def server():
        return pick(["app web", "app web", "db primary", "db primary", "db replica", f"cache {node()}"])

    def leaving(place):
        """Returns planned work that takes the application off that node."""
        own = {"web": ["move web", f"ban web {lasting()}"], "primary": [f"switch-over primary {lasting()}"]}
        return pick([f"standby {place} {lasting()}", f"drain {place} {lasting()}", f"shutdown {place} {lasting()}", *own[place]])

    def disabling(group):
        return f"{pick(['offline', 'disable'])} {group} {lasting(3, 8)}"

    def losing():
        return f"{pick(['power', 'cut'])} {node()} {until_noticed()}"

    kinds = [
        (3, lambda: leaving(pick(["web", "primary"]))),
        (2, lambda: pick(["restart app", disabling("web"), disabling(pick(["db-clone", "cache-clone"]))])),
        (1.5, lambda: f"{pick(['shutdown', 'leave'])} {pick(['all', node()])} {lasting()}"),
        (2, lambda: f"crash {pick([server(), server(), server(), 'address web'])}"),
        (1.5, lambda: f"hang {server()}"),
        (1.5, lambda: pick([f"fail-start app {pick(['web', 'all'])} {until_monitored(8, 16)}; "
                            f"{pick(['crash app web', 'restart app', disabling('web'), leaving('web')])}",
                            "fail-start db replica; crash db replica", f"hang-start app web {until_monitored(8, 16)}; crash app web"])),
        (1.5, lambda: pick([f"{pick(['fail', 'hang'])}-stop app web; {pick(['crash app web', leaving('web')])}",
                            f"{pick(['fail', 'hang'])}-stop db primary; {pick(['crash db primary', 'standby primary for 12'])}"])),
        (1, lambda: f"fail-promote db {pick(['replica', 'all'])} {until_monitored(4, 8)}; {pick(['crash db primary', leaving('primary')])}"),
        (2, lambda: f"power {node()} {until_noticed()}"),
        (1, lambda: f"power {node()} {within_token()}"),
        (1, lambda: f"fence {node()}"),
        (1, lambda: f"power all {lasting()}"),
        (1.5, lambda: f"cut {pick([node(), node(), 'all'])} {until_noticed()}"),
        (1, lambda: f"pause {node()} {pick([until_noticed(), lasting(1, 2, after=times.token)])}"),
        (2, lambda: f"{pick(['pause', 'cut'])} {node()} {within_token()}"),
        (1, lambda: f"fail-fencing {lasting(6, 12, after=times.membership + times.fencing)}; {losing()}"),
        (2, lambda: f"kill {pick(PACEMAKER)} {node()} for 1"),
        (2, lambda: f"kill {pick(OURS)} {pick(['leader', 'leader', 'all', node()])} for {pick([1, 1, 8])}"),
    ]
    weights, makers = zip(*kinds)
    first, *others = (make() for make in dice.choices(makers, weights, k=pick([1, 2, 2, 3, 3])))
    delays = [0.2, 0.5, 1, 1.5, 2, 3, 4, 6, 8, *(round(times.membership * share, 1) for share in (0.3, 0.6, 1.1))]
    steps = [first, *(f"+{pick(delays)} {each}" for each in others)]
    web, db = (dice.randint(1, SITES[site]) for _ in range(2))
    text = "; ".join(steps)
    stays = "move web" in text  # ClusPort refuses a move that would not last
    if dice.random() < 0.2:
        text = f"mute {pick(['all', 'node1', 'node2'])} {lasting(15, 25)}; {text}"
    return f"{site} {' '.join(f'{name}={value}' for name, value in options.items())} web=node{web} db=node{db}{' failback=no' * stays}: {text}"


def draw_fault(seed):
    """Returns the text of a plan with one of FAULTS. Consecutive seeds take them in turn."""
    dice = random.Random(seed)
    fault = FAULTS[seed % len(FAULTS)].format(dice.choice(["web", "primary", "replica", "leader", "dc"]))
    # Without a quorum device the node without a cable can win the race for the fencing, and then serves no client.
    return f"{dice.choice([each for each in SITES if each != 'two' or 'unplug' not in fault])}: {fault}"
