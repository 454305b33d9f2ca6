# SPDX-License-Identifier: MIT
"""Stand-ins for what surrounds the notifier's decisions: conditions, the storage and a pager."""

from clusport_notify import alertmanager, stored
from clusport_notify.alarms import find_alarms

QUIET = 600


def condition(name, severity="warning", urgent=False, risk_only=False):
    return {"id": name, "kind": "any", "text": f"{name} is bad", "severity": severity,
            "lasting": severity, "urgent": urgent, "risk_only": risk_only}


def through_storage(told):
    return stored.decode(stored.encode(stored.Stored(told))).told


class Pager:
    """Notes when alerts begin and end."""

    def __init__(self):
        self.alerts, self.changes = {}, []

    def firing(self):
        return set(alertmanager.select_firing(self.alerts))

    def follow(self, told, now, context):
        before = self.firing()
        self.alerts = alertmanager.follow_alarms(self.alerts, find_alarms(told, now, context), {})
        self.changes += [f"-{name}" for name in sorted(before - self.firing())]
        self.changes += [f"+{name}" for name in sorted(self.firing() - before)]

    def take(self):
        changes, self.changes = self.changes, []
        return changes
