# The variables that a host list may set. docs/reference/deployment.md describes them.

# quorate_domain has no default.
quorate_address: "{{ ansible_host | default(inventory_hostname) }}"
quorate_peer_address: ""
quorate_server_names: false
quorate_check_dns: true  # only `quorate server` reads it

quorate_web: {}
quorate_logo: ""

quorate_desk_domain: ""
quorate_desk_nodes: []
quorate_desk_node: ""
quorate_desk_files: ""
quorate_portal: ""
quorate_portal_domain: ""

quorate_backup_every: 1h
quorate_backup_keep: 35d
quorate_backup_off_site: ""

quorate_certificate_days: 0
quorate_security_updates: true

quorate_acme_email: ""
quorate_acme_directory: https://acme-v02.api.letsencrypt.org/directory
quorate_acme_root: ""
quorate_site_root: "{{ quorate_acme_root }}"
quorate_certificate: ""
quorate_key: ""

quorate_cluster: cluster
quorate_backups: backups
quorate_package: "{{ checkout }}/dist/quorate_*.deb"
quorate_command: "{{ checkout }}/.venv/bin/quorate"
quorate_wait_seconds: 150
