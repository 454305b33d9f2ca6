# SPDX-License-Identifier: MIT
# Alerts for Prometheus: list this file under rule_files in prometheus.yml.
#
# The list of problems in clusport-status(1) decides what is wrong, and what is planned.
# Failures alert soon. What planned work also causes waits for 10 minutes, like the default of QUIET in clusport-notify(8).
#
# increase() misses what a new series has counted before its first sample. So the rules for counters that come with a new object
# have a second part: the series is above the limit, did not exist before the window, and is younger than its target.
groups:
  - name: clusport
    rules:
      - alert: ClusterServiceDown
        expr: clusport_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster service on {{ $labels.instance }} does not answer"
          description: "Look at `systemctl status clusportd` on that machine."
      - alert: ClusterMetricsMissing
        # The second part keeps the alert beyond a day, for as long as Prometheus tries that target.
        expr: |
          last_over_time(clusport_up[1d]) unless clusport_up
          or up == 0 and on (job, instance) ALERTS{alertname="ClusterMetricsMissing"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} no longer reports cluster metrics"
          description: "The machine is down, or `clusport serve` is not running there, or refuses Prometheus: see its log."
      - alert: ClusterWithoutQuorum
        # While Corosync waits for a silent node, the problem is not critical until that is overdue.
        expr: max without (key, kind, severity, lasting, urgent) (clusport_problem{kind=~"quorum|corosync", severity="critical"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no quorum"
          description: "Corosync has no quorum, or clusportd runs on too few nodes; `clusport status` says which."
      - alert: ClusterInMaintenance
        expr: clusport_maintenance == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The whole cluster has been in maintenance mode for an hour"
          description: "Nothing is started, stopped or checked. `clusport status` says how to end it, once all nodes are up."
      - alert: ClusterNodeDown
        # This allows for a reboot. ClusterNodeLost does not wait.
        expr: clusport_node_state{state="Down"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is down"
      - alert: ClusterResourceFailed
        # Other instances may still serve. ClusterGroupDown pages if the group does not.
        # A failed resource has not recovered merely because its service has gone away.
        expr: |
          clusport_resource_state{state="Failed"} == 1
          or last_over_time(clusport_resource_state{state="Failed"}[1d]) == 1 and on (instance) (clusport_up == 0 or clusport_stale == 1)
        labels: {severity: warning}
        annotations:
          summary: "Resource {{ $labels.resource }} of group {{ $labels.group }} failed"
          description: "`clusport status` says why."
      - alert: ClusterResourceRestartsOften
        expr: |
          (
            increase(clusport_resource_failures_total[1h]) > 3
            or last_over_time(clusport_resource_failures_total[1h]) > 3
              unless last_over_time(clusport_resource_failures_total[1d] offset 1h)
              unless count_over_time(clusport_resource_failures_total[1h]) >= on (job, instance) group_left count_over_time(clusport_up[1h])
          ) and clusport_resource_failures_total
        labels: {severity: warning}
        annotations:
          summary: 'Resource {{ $labels.resource }} failed {{ printf "%.0f" $value }} times within an hour'
      - alert: ClusterGroupDown
        # A group has not recovered merely because this node can no longer tell.
        expr: |
          max without (key, effect, alertname, alertstate, severity) (
            clusport_problem_group{effect="down"} and on (instance, key) clusport_problem{urgent="true"}
            or ALERTS{alertname="ClusterGroupDown"} and on (instance) (clusport_up == 0 or clusport_stale == 1 or up == 0)
          )
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} is down"
          description: "`clusport why` with the group's name shows what keeps it down."
      - alert: ClusterGroupNotOnline
        # This also reports planned work that lasts.
        expr: max without (key, effect) (clusport_problem_group{effect=~"down|pending"})
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} should be online but is not"
      - alert: ClusterGroupDegraded
        expr: max without (key, effect) (clusport_problem_group{effect="degraded"} and on (instance, key) clusport_problem{lasting!="info"})
        for: 10m
        labels: {severity: warning, health: degraded}
        annotations:
          summary: "Group {{ $labels.group }} serves, but lacks an instance or reports a problem"
          description: "`clusport status` says which."
      - alert: ClusterGroupAtRisk
        # A node that is down has its own alert, which covers the risks that it causes.
        expr: |
          max without (key, effect) (
            clusport_problem_group{effect="at-risk"} unless on (instance, key) clusport_problem{kind=~"node-lost|node-down"}
          )
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} would not survive the loss of its node"
          description: "`clusport check` says why, and what to do."
      - alert: ClusterProblem
        # This covers what has no rule of its own, such as a link, the quorum device or a node's health.
        expr: |
          max without (kind, severity, lasting, urgent) (
            clusport_problem{lasting!="info", kind!~"quorum|corosync|node-lost|node-down|maintenance|forecast"}
            unless on (instance, key) clusport_problem_group{effect!="stopped"}
          )
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The cluster has a problem with {{ $labels.key }}"
          description: "`clusport status` says why, and what to do."
      - alert: ClusterConditionCritical
        expr: max without (lasting) (clusport_condition{lasting="critical"})
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.key }} has the condition {{ $labels.kind }}"
          description: "`clusport status` says why, and what to do."
      - alert: ClusterCondition
        # ClusterProblem covers a problem that is only one condition.
        expr: |
          max without (lasting) (clusport_condition{lasting="warning", kind!="maintenance"})
          and on (instance, key) (
            clusport_problem_group or count by (instance, key) (clusport_condition) > 1
          )
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.key }} has the condition {{ $labels.kind }}"
          description: "`clusport status` says why, and what to do."
      - alert: ClusterForecastNotCurrent
        expr: clusport_forecast_current == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "It is unknown on {{ $labels.instance }} whether the groups would fail over"
          description: "`clusport check` says why the answer is outdated or missing."
      - alert: ClusterEventsLost
        expr: |
          increase(clusport_port_lost_total[10m]) > 0
          or last_over_time(clusport_port_lost_total[10m]) > 0
            unless last_over_time(clusport_port_lost_total[1d] offset 10m)
            unless count_over_time(clusport_port_lost_total[10m]) >= on (job, instance) group_left count_over_time(clusport_up[10m])
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.program }} (process {{ $labels.pid }}) on {{ $labels.instance }} was too slow and lost events"
  # Each node counts these for the whole cluster, so `max without (instance)` raises one alert for all nodes of a job.
  - name: clusport-incidents
    rules:
      - alert: ClusterGroupIncident
        expr: |
          max without (instance, planned) (
            increase(clusport_group_incidents_total{planned="false"}[10m]) > 0
            or last_over_time(clusport_group_incidents_total{planned="false"}[10m]) > 0
              unless last_over_time(clusport_group_incidents_total{planned="false"}[1d] offset 10m)
              unless count_over_time(clusport_group_incidents_total{planned="false"}[10m]) >= on (job, instance) group_left count_over_time(clusport_up[10m])
            or clusport_group_in_incident{planned="false"} == 1
          )
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} has an unplanned incident, or had one in the last 10 minutes"
          description: "`clusport why` with the group's name shows the cause and the downtime."
      - alert: ClusterGroupDowntimeHigh
        expr: max without (instance, planned) (increase(clusport_group_downtime_seconds_total{planned="false"}[1h])) > 300
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} had more than 5 minutes of unplanned downtime within an hour"
          description: "`clusport history --since 1h` lists the incidents."
      - alert: ClusterNodeLost
        expr: |
          max without (instance, key, kind, severity, lasting, urgent) (
            label_replace(clusport_problem{kind="node-lost"}, "node", "$1", "key", "node:(.*)")
            unless on (instance) clusport_problem{kind="quorum"}
          )
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is lost"
          description: "`clusport why` with the node's name shows the cause, and the groups that it ran."
      - alert: ClusterNodeFenced
        expr: max without (instance) (increase(clusport_node_fencings_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} was fenced"
          description: "`clusport why` with the node's name shows the cause."
      - alert: ClusterFencingFailed
        expr: |
          max without (instance) (
            increase(clusport_node_fencing_failures_total[30m]) > 0
            or last_over_time(clusport_node_fencing_failures_total[30m]) > 0
              unless last_over_time(clusport_node_fencing_failures_total[1d] offset 30m)
              unless count_over_time(clusport_node_fencing_failures_total[30m]) >= on (job, instance) group_left count_over_time(clusport_up[30m])
          )
        labels: {severity: critical}
        annotations:
          summary: "An attempt to fence node {{ $labels.node }} failed in the last 30 minutes"
          description: "Its groups cannot start elsewhere until it is fenced. Check the fence device; `clusport why` with the node's name shows the error."
