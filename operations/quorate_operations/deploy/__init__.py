"""Bringing Quorate to servers: what the playbooks, `quorate server` and `quorate move` share.

| Module | Used by | Job |
|---|---|---|
| `inventory` | playbooks | Checks a list of machines against the cluster's folder |
| `bundle` | playbooks | Carries files to a machine |
| `health` | playbooks | Tells when a node may be stopped |
| `office_key` | playbooks | Gets a desk its key |
| `ssh` | commands | Logs in to a server as root |
| `machine` | commands | Surveys a server, and checks its DNS names and ports |
| `host_list` | commands | Writes Ansible's list of hosts |
| `ansible` | commands | Builds the package, and runs the playbooks |
| `bootstrap` | commands | Finds or fetches a version's files, and missing tools |
"""
