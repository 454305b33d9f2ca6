---
# SPDX-License-Identifier: MIT
# Makes a cluster's groups equal to web.sh, which `clusport export web >web.sh` has written. Import
# these tasks into a play that runs as root on the nodes, and keep web.sh beside the playbook.
# To keep a password out of web.sh, write `--secret-file Environment=/etc/shop/env` there, and let an
# earlier task put that file on the nodes.

# Ansible skips this task in check mode. Do not test ansible_check_mode instead: that variable shows
# only --check, and not the keyword check_mode of a play, role or block.
- name: Apply web.sh
  ansible.builtin.command:
    cmd: clusport apply --prune --timeout 10m --format json -
    stdin: "{{ lookup('ansible.builtin.file', 'web.sh') }}"
  no_log: true  # Ansible would write the file, with its passwords, to the node's system log.
  run_once: true
  register: clusport_applied
  failed_when: false
  changed_when: (clusport_applied.stdout | default('{}', true) | from_json).changed | default(false)

- name: Compare the cluster with web.sh
  ansible.builtin.command:
    cmd: clusport apply --dry-run --prune --format json -
    stdin: "{{ lookup('ansible.builtin.file', 'web.sh') }}"
  when: clusport_applied is skipped
  check_mode: false
  no_log: true
  run_once: true
  register: clusport_compared
  failed_when: false
  changed_when: (clusport_compared.stdout | default('{}', true) | from_json).changed | default(false)

# no_log also hides the plan and the errors. A dry run exits with 3 if anything differs.
- name: Report the result of web.sh
  vars:
    clusport_result: "{{ clusport_compared if clusport_applied is skipped else clusport_applied }}"
  ansible.builtin.debug:
    msg:
      plan: "{{ clusport_result.stdout | default('') }}"
      errors: "{{ clusport_result.stderr | default(clusport_result.msg | default(''), true) }}"
  run_once: true
  failed_when: clusport_result.rc | default(1) not in ([0, 3] if clusport_applied is skipped else [0])
