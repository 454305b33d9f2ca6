# SPDX-License-Identifier: MIT
# Alerts for Prometheus: list this file under rule_files in prometheus.yml.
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
        expr: last_over_time(clusport_up[1d]) unless clusport_up
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} gives no metrics of the cluster any more"
          description: "The machine is down, or `clusport serve` does not run there."
      - alert: ClusterWithoutQuorum
        expr: clusport_quorate == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no quorum"
          description: "The node cannot reach enough others; `clusport status` lists them."
      - alert: ClusterInMaintenance
        expr: clusport_maintenance == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The whole cluster has been in maintenance mode for an hour"
          description: "Nothing is started, stopped or checked. `clusport cluster maintenance off` ends it."
      - alert: ClusterNodeDown
        expr: clusport_node_state{state="Down"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is down"
      - alert: ClusterResourceFailed
        # What had failed when its service went away has not recovered by that.
        expr: |
          clusport_resource_state{state="Failed"} == 1
          or last_over_time(clusport_resource_state{state="Failed"}[1d]) == 1 and on (instance) (clusport_up == 0 or clusport_stale == 1)
        labels: {severity: critical}
        annotations:
          summary: "Resource {{ $labels.resource }} of group {{ $labels.group }} failed"
          description: "`clusport status` says why."
      - alert: ClusterResourceRestartsOften
        expr: increase(clusport_resource_failures_total[1h]) > 3 and clusport_resource_failures_total
        labels: {severity: warning}
        annotations:
          summary: 'Resource {{ $labels.resource }} failed {{ printf "%.0f" $value }} times within an hour'
      - alert: ClusterGroupNotOnline
        expr: clusport_group_wanted_online == 1 unless on (instance, group) clusport_group_state{state="Online"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} is to be online, and is not"
      - alert: ClusterGroupAtRisk
        expr: clusport_group_at_risk == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} would not survive the loss of its node"
          description: "`clusport check` says why, and what to do."
      - alert: ClusterForecastNotCurrent
        expr: clusport_forecast_current == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "It is unknown on {{ $labels.instance }} whether the groups would fail over"
          description: "`clusport check` says why the answer is outdated or missing."
      - alert: ClusterEventsLost
        expr: increase(clusport_port_lost_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.program }} (process {{ $labels.pid }}) on {{ $labels.instance }} was too slow and lost events"
