# SPDX-License-Identifier: MIT
"""The times of a site, in seconds. The record carries them, and the waits and the tolerances follow from them."""

from dataclasses import dataclass, field

# The first four are what `tools/lab up --timing` sets. The site sets the others.
TIMINGS = {"fast": {"token": 1, "consensus": None, "fencing": 0, "election": 2, "monitor": 2, "monitor_timeout": 3, "timeout": 6},
           "default": {"token": 3, "consensus": None, "fencing": 0, "election": 20, "monitor": 10, "monitor_timeout": 10, "timeout": 20},
           "cloud": {"token": 30, "consensus": 36, "fencing": 60, "election": 20, "monitor": 60, "monitor_timeout": 30, "timeout": 40}}
TOKEN_COEFFICIENT = 0.65  # Corosync adds this to the token for each node beyond two
VOTE = 9  # the vote of a quorum device (6 s), and the election of a DC


@dataclass
class Timing:
    name: str
    token: float  # Corosync tolerates a silence of this length
    membership: float  # from a node's silence to the membership without it
    fencing: float  # with its delay
    election: float  # a node that starts waits so long for a DC
    monitor: float  # the interval
    monitor_timeout: float
    timeout: float  # of all other operations
    reaction: float = 0  # transition-delay
    slow: dict = field(default_factory=dict)  # "db.start" → the time that this takes longer

    @classmethod
    def of_site(cls, options, node_count):
        """`options` are those of a plan."""
        name = options.get("timing", "fast")
        given, slow = TIMINGS[name], {key: float(value) for key, value in options.items() if "." in key}
        token = given["token"] + TOKEN_COEFFICIENT * (node_count - 2)
        return cls(name, token, token + (given["consensus"] or 1.2 * token), given["fencing"] + int(options.get("fencing-delay", 0)),
                   given["election"], int(options.get("monitor", given["monitor"])), given["monitor_timeout"],
                   given["timeout"] + round(max(slow.values(), default=0)), int(options.get("transition-delay", 0)), slow)

    @classmethod
    def of_record(cls, record):
        return cls(**record["timing"]) if "timing" in record else cls.of_site({}, len(record["nodes"]))

    @property
    def estimate(self):
        """The history promises to tell a node's loss of power this closely."""
        return self.token + 5

    @property
    def notice(self):
        """Pacemaker knows of a node's loss after this time."""
        return self.membership + VOTE

    @property
    def transition(self):
        """What Pacemaker has to do has begun after this time: an operation may have to time out first, and a switch-over has up to
        eight rounds of notifications."""
        return 2 * self.reaction + self.timeout + 2 + sum(time * (8 if "notify" in name else 1) for name, time in self.slow.items())

    @property
    def aftermath(self):
        """The consequences of a node's loss have begun after this time."""
        return self.notice + self.fencing + self.transition
