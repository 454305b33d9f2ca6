# SPDX-License-Identifier: MIT
"""What the assertions look at: the truth of a run, beside the history that was told of it."""

import datetime

from judge.presence import TAKEOVER
from judge.spans import touches, unite, widen
from judge.truth import Truth


def seconds(text):
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def node_of(name):
    return name and name.split("-")[0]


class Case:
    """The truth, and what the first node that answered has told about the time of the run."""

    def __init__(self, record, truth=None):
        self.record, self.truth = record, truth or Truth(record)
        self.history = next((each for each in record["histories"].values() if each), {"incidents": [], "gaps": []})
        self.is_live = "reconstructed" not in self.history
        self.gaps = unite(self.span_of(each) for each in self.history["gaps"])
        self.incidents = [{**each, "name": f"#{each['id']}", "span": self.span_of(each), "least": (each["downtime_ms"] or 0) / 1000,
                           "most": (each.get("max_downtime_ms", each["downtime_ms"]) or 0) / 1000}
                          for each in self.history["incidents"] if self.span_of(each)[1] > record["began"]]
        self.outages = [{**each, "name": f"outage {each['id']}", "span": self.span_of(each), "host": node_of(each["node"])}
                        for each in self.history.get("outages", []) if self.span_of(each)[1] > record["began"]]

    def span_of(self, told):
        return seconds(told["began"]), seconds(told["ended"]) if told["ended"] else self.record["ended"]

    def meanings(self, incident):
        """Returns the causes that an incident's can stand for. The files of Pacemaker 3 do not name the program that has changed the
        configuration, so there a request is such a change. And in any files, a node that was fenced on request is just lost."""
        others = {} if self.is_live else {"configuration": ["request"], "node-lost": ["fenced"]}
        return {incident["cause"], *others.get(incident["cause"], [])}

    def of(self, group):
        return [each for each in self.incidents if each["group"] == group]

    @staticmethod
    def own_time(incident):
        """Returns the time of an incident, with what its upper bound adds."""
        return widen(incident["span"], incident["most"] - incident["least"], 0)

    def reach(self, incident):
        """Returns the time that an incident can speak of: its own, and the gaps beside it."""
        return self.with_gaps(self.own_time(incident))

    def with_gaps(self, span):
        span = widen(span, self.truth.slack(span))
        return unite([span, *(gap for gap in self.gaps if touches(gap, [span]))])[0]

    def beginning(self, told):
        """Returns when the cause of an incident or outage can have been at work. Its time may be an estimate, or the edge of a gap."""
        began, timing = told["span"][0], self.truth.timing
        earliest, latest = self.with_gaps((began, began))
        if not self.is_live:
            return earliest - timing.transition, max(latest, began + max(timing.monitor + timing.monitor_timeout + 2, timing.membership))
        is_estimate = not told["planned"] and told["cause"] in ("node-lost", "fenced", "quorum-lost", "unknown")
        return earliest, max(latest, began + timing.estimate * is_estimate)

    def may_be_unseen(self, told):
        """Returns whether an incident or outage began in a gap, or while ClusPort recovered from a kill."""
        return touches(self.beginning(told), self.gaps + [(step["began"], step["undone"] + TAKEOVER) for step in self.truth.kills(True)])

    def show(self, span):
        return f"{span[0] - self.record['began']:.1f} to {span[1] - self.record['began']:.1f}"
