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
      - series: 'clusport_group_wanted_online{instance="a",group="web"}'
        values: '1+0x10'
      - series: 'clusport_group_wanted_online{instance="a",group="mail"}'
        values: '1+0x10'
      - series: 'clusport_group_state{instance="a",group="web",state="Online"}'
        values: '0+0x10'
      - series: 'clusport_group_state{instance="a",group="mail",state="Online"}'
        values: '1+0x10'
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
          - exp_labels: {severity: critical, instance: a, resource: disk, group: web, state: Failed}
            exp_annotations:
              summary: "Resource disk of group web failed"
              description: "`clusport status` says why."
      - {eval_time: 7m, alertname: ClusterResourceFailed, exp_alerts: []}
      - eval_time: 6m
        alertname: ClusterGroupNotOnline
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, group: web}
            exp_annotations: {summary: "Group web is to be online, and is not"}
  - interval: 1m
    input_series:
      - series: 'clusport_group_at_risk{instance="a",group="web"}'
        values: '1+0x20'
      - series: 'clusport_group_at_risk{instance="a",group="mail"}'
        values: '1 1 0+0x18'
      - series: 'clusport_forecast_current{instance="a"}'
        values: '1 0+0x19'
    alert_rule_test:
      - eval_time: 6m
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
