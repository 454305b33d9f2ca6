# SPDX-License-Identifier: MIT
"""Judges the history of incidents and the alerts by a truth that does not come from ClusPort.

  plans.py           draws a plan from a seed, and reads its text; timing.py has the times of its site
  site.py            runs the nodes with their agent, servers and clients, and collects what these have logged
  steps.py           does to the site what a plan says, and returns the record of the run
  run.py, batch.py   play one plan in a process, and several of those at once

The others need no nodes:

  presence.py        derives from a record what really happened to the nodes, as sets of time (spans.py)
  truth.py           adds what happened to the groups, and what can have caused it
  case.py            puts a history beside that
  verdict.py         judges its incidents and causes, and lists all assertions
  outages.py         judges its gaps and its outages of nodes, and accounts.py the nodes' own accounts
  alerts.py          judges the messages of clusport-notify; receiver.py has logged them
  reconstruction.py  gets the histories from Pacemaker's files
  tapes.py           plays what has reached the engines again, for a new history
  transcript.py      prints that history, for comparison with the accepted one
  forgeries.py       falsifies histories, to test the verdict
  report.py          prints records and their verdicts; `python3 -m judge.report RECORD...` judges kept ones again"""
