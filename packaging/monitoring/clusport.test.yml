# SPDX-License-Identifier: MIT
rule_files: [clusport.rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'clusport_up{instance="a"}'
        values: '1 0 0 0 0 0 0 0 0'
      - series: 'clusport_resource_state{instance="a",resource="disk",group="web",state="Failed"}'
        values: '0 0 1 1 1 1 0 0 0'
      - {series: 'clusport_problem_group{instance="a",key="cluster:pending",group="web",effect="pending"}', values: '1 1 stale'}
      - {series: 'clusport_problem_group{instance="a",key="group:web",group="web",effect="down"}', values: '_ _ 1+0x15'}
    alert_rule_test:
      - {eval_time: 0m, alertname: ClusterServiceDown, exp_alerts: []}
      - eval_time: 3m
        alertname: ClusterServiceDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: "The cluster service on a does not answer"
              description: "Look at `systemctl status clusportd` on that machine."
      - eval_time: 3m
        alertname: ClusterResourceFailed
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, resource: disk, group: web, state: Failed}
            exp_annotations:
              summary: "Resource disk of group web failed"
              description: "`clusport status` says why."
      - {eval_time: 7m, alertname: ClusterResourceFailed, exp_alerts: []}
      - eval_time: 11m
        alertname: ClusterGroupNotOnline
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, group: web}
            exp_annotations: {summary: "Group web should be online but is not"}
  - interval: 1m
    input_series:
      - {series: 'clusport_problem_group{instance="a",key="group:pair",group="pair",effect="down"}', values: '1+0x15'}
      - {series: 'clusport_problem_group{instance="a",key="group:db",group="db",effect="degraded"}', values: '1+0x15'}
      - series: 'clusport_problem{instance="a",key="group:db",kind="degraded",severity="warning",lasting="warning",urgent="false"}'
        values: '1+0x15'
      - {series: 'clusport_problem_group{instance="a",key="node:n",group="ping",effect="degraded"}', values: '1+0x15'}
      - series: 'clusport_problem{instance="a",key="node:n",kind="node-paused",severity="info",lasting="info",urgent="false"}'
        values: '1+0x15'
    alert_rule_test:
      - eval_time: 11m
        alertname: ClusterGroupNotOnline
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, group: pair}
            exp_annotations: {summary: "Group pair should be online but is not"}
      - eval_time: 11m
        alertname: ClusterGroupDegraded
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, group: db, health: degraded}
            exp_annotations:
              summary: "Group db serves, but lacks an instance or reports a problem"
              description: "`clusport status` says which."
  - interval: 1m
    input_series:
      - {series: 'clusport_problem_group{instance="a",key="group:web",group="web",effect="at-risk"}', values: '1+0x15'}
      - {series: 'clusport_problem_group{instance="a",key="group:mail",group="mail",effect="at-risk"}', values: '1 1 stale'}
      - series: 'clusport_forecast_current{instance="a"}'
        values: '1 0+0x19'
    alert_rule_test:
      - eval_time: 11m
        alertname: ClusterGroupAtRisk
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, group: web}
            exp_annotations:
              summary: "Group web would not survive the loss of its node"
              description: "`clusport check` says why, and what to do."
      - {eval_time: 10m, alertname: ClusterForecastNotCurrent, exp_alerts: []}
      - eval_time: 17m
        alertname: ClusterForecastNotCurrent
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "It is unknown on a whether the groups would fail over"
              description: "`clusport check` says why the answer is outdated or missing."
  - name: counters whose first sample is above 0
    interval: 1m
    input_series:
      - {series: 'clusport_up{instance="a"}', values: '1+0x90'}
      - {series: 'clusport_port_lost_total{instance="a",program="new",pid="7"}', values: '_x20 5000+0x70'}
      - {series: 'clusport_port_lost_total{instance="a",program="before-prometheus",pid="8"}', values: '9+0x90'}
      - {series: 'clusport_port_lost_total{instance="a",program="back-after-a-gap",pid="9"}', values: '9+0x4 stale _x15 9+0x70'}
      - {series: 'clusport_port_lost_total{instance="a",program="later",pid="10"}', values: '0+0x40 3+0x50'}
      - {series: 'clusport_resource_failures_total{instance="a",resource="new"}', values: '_x20 5+0x70'}
      - {series: 'clusport_resource_failures_total{instance="a",resource="old"}', values: '5+0x90'}
      - {series: 'clusport_resource_failures_total{instance="a",resource="deleted"}', values: '0 9 9 stale'}
    alert_rule_test:
      - {eval_time: 3m, alertname: ClusterEventsLost, exp_alerts: []}
      - eval_time: 22m
        alertname: ClusterEventsLost
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, program: new, pid: "7"}
            exp_annotations: {summary: "new (process 7) on a was too slow and lost events"}
      - eval_time: 42m
        alertname: ClusterEventsLost
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, program: later, pid: "10"}
            exp_annotations: {summary: "later (process 10) on a was too slow and lost events"}
      - eval_time: 22m
        alertname: ClusterResourceRestartsOften
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, resource: new}
            exp_annotations: {summary: "Resource new failed 5 times within an hour"}
      - {eval_time: 85m, alertname: ClusterResourceRestartsOften, exp_alerts: []}
  - name: incidents, seen by two nodes of which one restarts
    interval: 1m
    input_series:
      - {series: 'clusport_up{job="shop",instance="a"}', values: '1+0x90'}
      - {series: 'clusport_up{job="shop",instance="b"}', values: '1+0x90'}
      - {series: 'clusport_group_incidents_total{job="shop",instance="a",group="web",planned="false"}', values: '0+0x4 1+0x85'}
      - {series: 'clusport_group_incidents_total{job="shop",instance="b",group="web",planned="false"}', values: '7+0x4 8+0x14 0+0x70'}
      - {series: 'clusport_group_incidents_total{job="shop",instance="a",group="mail",planned="true"}', values: '0+1x90'}
      - {series: 'clusport_group_incidents_total{job="shop",instance="a",group="new",planned="false"}', values: '_x40 1+0x50'}
      - {series: 'clusport_group_in_incident{job="shop",instance="a",group="web",planned="false"}', values: '0+0x4 1+0x12 0+0x70'}
      - {series: 'clusport_group_downtime_seconds_total{job="shop",instance="a",group="web",planned="false"}', values: '0+0x4 60+60x12 780+0x70'}
      - {series: 'clusport_group_downtime_seconds_total{job="shop",instance="b",group="web",planned="false"}', values: '0+0x4 60+60x12 0+0x70'}
      - {series: 'clusport_group_downtime_seconds_total{job="shop",instance="a",group="mail",planned="true"}', values: '0+60x90'}
    alert_rule_test:
      - {eval_time: 4m, alertname: ClusterGroupIncident, exp_alerts: []}
      - eval_time: 5m
        alertname: ClusterGroupIncident
        exp_alerts: &incident
          - exp_labels: {severity: warning, job: shop, group: web}
            exp_annotations:
              summary: "Group web has an unplanned incident, or had one in the last 10 minutes"
              description: "`clusport why` with the group's name shows the cause and the downtime."
      - {eval_time: 17m, alertname: ClusterGroupIncident, exp_alerts: *incident}
      - {eval_time: 22m, alertname: ClusterGroupIncident, exp_alerts: []}
      - eval_time: 41m
        alertname: ClusterGroupIncident
        exp_alerts:
          - exp_labels: {severity: warning, job: shop, group: new}
            exp_annotations:
              summary: "Group new has an unplanned incident, or had one in the last 10 minutes"
              description: "`clusport why` with the group's name shows the cause and the downtime."
      - {eval_time: 8m, alertname: ClusterGroupDowntimeHigh, exp_alerts: []}
      - eval_time: 11m
        alertname: ClusterGroupDowntimeHigh
        exp_alerts:
          - exp_labels: {severity: warning, job: shop, group: web}
            exp_annotations:
              summary: "Group web had more than 5 minutes of unplanned downtime within an hour"
              description: "`clusport history --since 1h` lists the incidents."
      - {eval_time: 80m, alertname: ClusterGroupDowntimeHigh, exp_alerts: []}
  - name: fencing, seen by two nodes
    interval: 1m
    input_series:
      - {series: 'clusport_node_fencing_failures_total{instance="a",node="node3"}', values: '0 0 2+0x40'}
      - {series: 'clusport_node_fencing_failures_total{instance="b",node="node3"}', values: '0 0 2+0x40'}
      - {series: 'clusport_node_fencing_failures_total{instance="a",node="node2"}', values: '0+0x42'}
      - {series: 'clusport_node_fencings_total{instance="a",node="node3"}', values: '0+0x4 1+0x37'}
      - {series: 'clusport_node_fencings_total{instance="b",node="node3"}', values: '0+0x4 1+0x37'}
    alert_rule_test:
      - eval_time: 2m
        alertname: ClusterFencingFailed
        exp_alerts:
          - exp_labels: {severity: critical, node: node3}
            exp_annotations:
              summary: "An attempt to fence node node3 failed in the last 30 minutes"
              description: "Its groups cannot start elsewhere until it is fenced. Check the fence device; `clusport why` with the node's name shows the error."
      - {eval_time: 35m, alertname: ClusterFencingFailed, exp_alerts: []}
      - {eval_time: 4m, alertname: ClusterNodeFenced, exp_alerts: []}
      - eval_time: 5m
        alertname: ClusterNodeFenced
        exp_alerts:
          - exp_labels: {severity: warning, node: node3}
            exp_annotations:
              summary: "Node node3 was fenced"
              description: "`clusport why` with the node's name shows the cause."
  - name: groups that are down, by failure and by planned work
    interval: 1m
    input_series:
      - series: 'clusport_problem{instance="a",key="node:n",kind="node-lost",severity="critical",lasting="critical",urgent="true"}'
        values: '1+0x15'
      - {series: 'clusport_problem_group{instance="a",key="node:n",group="left",effect="down"}', values: '1+0x15'}
      - {series: 'clusport_problem_group{instance="a",key="node:n",group="unfenced",effect="down"}', values: '1+0x4 stale'}
      - {series: 'clusport_problem_group{instance="a",key="node:n",group="serving",effect="degraded"}', values: '1+0x15'}
      - {series: 'clusport_problem_group{instance="a",key="cluster:pending",group="starting",effect="pending"}', values: '1+0x15'}
      - series: 'clusport_problem{instance="b",key="node:n",kind="node-paused",severity="critical",lasting="critical",urgent="false"}'
        values: '1+0x15'
      - {series: 'clusport_problem_group{instance="b",key="node:n",group="drained",effect="down"}', values: '1+0x15'}
      - {series: 'clusport_problem_group{instance="b",key="node:n",group="moved",effect="pending"}', values: '1+0x8 stale'}
    alert_rule_test:
      - eval_time: 1m
        alertname: ClusterGroupDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, group: left}
            exp_annotations:
              summary: "Group left is down"
              description: "`clusport why` with the group's name shows what keeps it down."
          - exp_labels: {severity: critical, instance: a, group: unfenced}
            exp_annotations:
              summary: "Group unfenced is down"
              description: "`clusport why` with the group's name shows what keeps it down."
      - eval_time: 5m
        alertname: ClusterGroupDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, group: left}
            exp_annotations:
              summary: "Group left is down"
              description: "`clusport why` with the group's name shows what keeps it down."
      - {eval_time: 9m, alertname: ClusterGroupNotOnline, exp_alerts: []}
      - eval_time: 10m
        alertname: ClusterGroupNotOnline
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, group: left}
            exp_annotations: {summary: "Group left should be online but is not"}
          - exp_labels: {severity: critical, instance: a, group: starting}
            exp_annotations: {summary: "Group starting should be online but is not"}
          - exp_labels: {severity: critical, instance: b, group: drained}
            exp_annotations: {summary: "Group drained should be online but is not"}
  - name: Corosync waits, and a link is dead
    interval: 1m
    input_series:
      - {series: 'clusport_stale{instance="a"}', values: '1+0x15'}
      - {series: 'clusport_up{instance="b"}', values: '1+0x15'}
      - {series: 'clusport_problems{instance="b"}', values: '2+0x15'}
      - series: 'clusport_problem{instance="a",key="cluster:corosync",kind="corosync",severity="info",lasting="critical",urgent="false"}'
        values: '1+0x15'
      - series: 'clusport_problem{instance="b",key="link:1",kind="link",severity="warning",lasting="warning",urgent="false"}'
        values: '1+0x15'
      - series: 'clusport_problem{instance="b",key="node:n",kind="node-paused",severity="info",lasting="info",urgent="false"}'
        values: '1+0x15'
    alert_rule_test:
      - {eval_time: 3m, alertname: ClusterWithoutQuorum, exp_alerts: []}
      - eval_time: 10m
        alertname: ClusterProblem
        exp_alerts:
          - exp_labels: {severity: warning, instance: b, key: "link:1"}
            exp_annotations:
              summary: "The cluster has a problem with link:1"
              description: "`clusport status` says why, and what to do."
  - name: a group does not recover because its node can no longer tell
    interval: 1m
    input_series:
      - {series: 'clusport_problem_group{instance="a",key="group:web",group="web",effect="down"}', values: '1 1 stale'}
      - series: 'clusport_problem{instance="a",key="group:web",kind="failure",severity="critical",lasting="critical",urgent="true"}'
        values: '1 1 stale'
      - series: 'clusport_problem{instance="a",key="cluster:corosync",kind="corosync",severity="critical",lasting="critical",urgent="true"}'
        values: '_ _ 1 1 1 stale'
      - {series: 'clusport_stale{instance="a"}', values: '0 0 1 1 1 stale _x3 0'}
      - {series: 'clusport_up{instance="a"}', values: '1 1 1 1 1 0 0 stale _ 1'}
      - {series: 'up{instance="a"}', values: '1+0x6 0 0 1'}
    alert_rule_test:
      - eval_time: 4m
        alertname: ClusterWithoutQuorum
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: "a has no quorum"
              description: "Corosync has no quorum, or clusportd runs on too few nodes; `clusport status` says which."
      - eval_time: 8m
        alertname: ClusterGroupDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, group: web}
            exp_annotations:
              summary: "Group web is down"
              description: "`clusport why` with the group's name shows what keeps it down."
      - {eval_time: 9m, alertname: ClusterGroupDown, exp_alerts: []}
  - name: a machine whose last metrics are a day old, and whose alert has fired
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="ClusterMetricsMissing",instance="a"}', values: '1 stale'}
      - {series: 'up{instance="a"}', values: '0+0x5 stale'}
      - {series: 'up{instance="other-exporter"}', values: '0+0x7'}
    alert_rule_test:
      - eval_time: 5m
        alertname: ClusterMetricsMissing
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: "a no longer reports cluster metrics"
              description: "The machine is down, or `clusport serve` is not running there, or refuses Prometheus: see its log."
      - {eval_time: 7m, alertname: ClusterMetricsMissing, exp_alerts: []}
  - name: a lost node, and one that reboots
    interval: 1m
    input_series:
      - series: 'clusport_problem{instance="a",key="node:node3",kind="node-lost",severity="warning",lasting="warning",urgent="true"}'
        values: '_ 1+0x11 stale'
      - series: 'clusport_problem{instance="b",key="node:node3",kind="node-lost",severity="warning",lasting="warning",urgent="true"}'
        values: '_ 1+0x11 stale'
      - {series: 'clusport_node_state{instance="a",node="node3",state="Down"}', values: '0 1+0x11 0'}
      - {series: 'clusport_node_state{instance="a",node="node1",state="Up"}', values: '1+0x13'}
      - {series: 'clusport_node_state{instance="b",node="node1",state="Up"}', values: '1+0x13'}
      - series: 'clusport_problem{instance="a",key="node:node4",kind="node-down",severity="info",lasting="warning",urgent="false"}'
        values: '_ 1+0x8 stale'
      - {series: 'clusport_node_state{instance="a",node="node4",state="Down"}', values: '0 1+0x8 0+0x3'}
    alert_rule_test:
      - eval_time: 1m
        alertname: ClusterNodeLost
        exp_alerts:
          - exp_labels: {severity: warning, node: node3}
            exp_annotations:
              summary: "Node node3 is lost"
              description: "`clusport why` with the node's name shows the cause, and the groups that it ran."
      - {eval_time: 9m, alertname: ClusterNodeDown, exp_alerts: []}
      - eval_time: 11m
        alertname: ClusterNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, node: node3, state: Down}
            exp_annotations: {summary: "Node node3 is down"}
      - {eval_time: 13m, alertname: ClusterNodeLost, exp_alerts: []}
  - name: a risk that a stopped node explains, and one that a lasting standby causes
    interval: 1m
    input_series:
      - series: 'clusport_problem{instance="stopped",key="node:n",kind="node-down",severity="warning",lasting="warning",urgent="false"}'
        values: '1+0x15'
      - {series: 'clusport_problem_group{instance="stopped",key="node:n",group="web",effect="at-risk"}', values: '1+0x15'}
      - series: 'clusport_problem{instance="spare",key="node:n",kind="node-paused",severity="warning",lasting="warning",urgent="false"}'
        values: '1+0x15'
      - {series: 'clusport_problem_group{instance="spare",key="node:n",group="web",effect="at-risk"}', values: '1+0x15'}
    alert_rule_test:
      - {eval_time: 9m, alertname: ClusterGroupAtRisk, exp_alerts: []}
      - eval_time: 10m
        alertname: ClusterGroupAtRisk
        exp_alerts:
          - exp_labels: {severity: warning, instance: spare, group: web}
            exp_annotations:
              summary: "Group web would not survive the loss of its node"
              description: "`clusport check` says why, and what to do."
  - name: a critical condition, and one that the alert for a group would hide
    interval: 1m
    input_series:
      - series: 'clusport_condition{key="node:a",kind="journal-write",lasting="critical"}'
        values: '1+0x15'
      - series: 'clusport_condition{key="node:b",kind="sbd-device",lasting="warning"}'
        values: '1+0x15'
      - {series: 'clusport_problem_group{key="node:b",effect="at-risk"}', values: '1+0x15'}
    alert_rule_test:
      - eval_time: 1m
        alertname: ClusterConditionCritical
        exp_alerts:
          - exp_labels: {severity: critical, key: "node:a", kind: journal-write}
            exp_annotations:
              summary: "node:a has the condition journal-write"
              description: "`clusport status` says why, and what to do."
      - eval_time: 10m
        alertname: ClusterCondition
        exp_alerts:
          - exp_labels: {severity: warning, key: "node:b", kind: sbd-device}
            exp_annotations:
              summary: "node:b has the condition sbd-device"
              description: "`clusport status` says why, and what to do."
