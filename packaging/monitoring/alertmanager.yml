# SPDX-License-Identifier: MIT
# A configuration of Alertmanager for `clusport-notify alertmanager`: critical problems page, and warnings go to a chat.
route:
  receiver: chat
  # Each problem is an incident of its own. ClusPort has already gathered what has one cause.
  group_by: [cluster, problem]
  group_wait: 1s
  group_interval: 30s
  routes:
    - matchers: [severity = critical]
      receiver: pager

# A notification also has the alerts that have just resolved, so its words come from a firing one if there is one.
receivers:
  - name: pager
    pagerduty_configs:
      - routing_key: KEY
        severity: critical
        description: '{{ .GroupLabels.cluster }}: {{ (index (or .Alerts.Firing .Alerts) 0).Annotations.summary }}'
  - name: chat
    slack_configs:
      - api_url: https://chat.example.org/hooks/KEY
        send_resolved: true
        title: '[{{ .Status }}] {{ .GroupLabels.cluster }}: {{ (index (or .Alerts.Firing .Alerts) 0).Annotations.summary }}'
        text: |-
          {{ range .Alerts }}{{ if .Labels.symptom }}{{ .Status }}: {{ .Annotations.summary }}
          {{ end }}{{ end }}{{ (index (or .Alerts.Firing .Alerts) 0).Annotations.description }}
