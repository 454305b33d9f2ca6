# SPDX-License-Identifier: MIT
"""Judges the history of incidents and the alerts by a truth that does not come from ClusPort.

  plans.py    draws a plan from a seed, and reads its text
  site.py     runs the nodes with their agent, servers and clients, and collects what these have logged
  steps.py    does to the site what a plan says, and returns the record of the run
  truth.py    derives from a record what really happened, as sets of time (spans.py)
  verdict.py  compares the history in a record with that
  alerts.py   compares the messages of clusport-notify with that; receiver.py has logged them
  accounts.py compares the nodes' own accounts with the faults
  report.py   prints records and their verdicts; `python3 -m judge.report RECORD...` judges kept ones again

The last five need no nodes."""
