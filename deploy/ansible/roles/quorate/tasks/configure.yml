# Bring machines that have the software to a running cluster with HTTPS.
# A task whose file has the right checksum is skipped, which saves two calls to the machine.

- name: Copy the logo
  ansible.builtin.copy:
    src: "{{ local_files.logo }}"
    dest: /var/lib/quorate-web/logo{{ quorate_logo | splitext | last | lower }}
    mode: "0644"
  when: quorate_logo != ""

- name: Let the web server verify the desk, from which it takes the name and the logo
  ansible.builtin.copy:
    src: "{{ local_files['site-root.pem'] }}"
    dest: /var/lib/quorate-web/site-root.pem
    mode: "0644"
  when: quorate_site_root != "" and quorate_desk_domain != ""

- name: Copy your certificates for Caddy
  ansible.builtin.copy:
    src: "{{ item.value }}"
    dest: /etc/caddy/quorate-{{ item.key }}
    group: caddy
    mode: "0640"
  diff: false
  loop: "{{ local_files | dict2items | rejectattr('key', 'in', ['logo', 'desk']) | selectattr('value') | list }}"
  loop_control: {label: "{{ item.key }}"}
  when: (lookup('file', item.value, rstrip=false) | hash('sha1') ~ '  /etc/caddy/quorate-' ~ item.key ~ ' ') not in machine.checksums

- name: Set the backups' off-site target
  ansible.builtin.copy:
    content: "{{ off_site.stdout | default('') }}"
    dest: /etc/quorate-off-site.env
    mode: "0600"
  diff: false
  no_log: true
  when: has_off_site or machine.off_site

- name: Make the folder of `quorate server`
  ansible.builtin.file: {path: /var/lib/quorate-server, state: directory, mode: "0700"}
  when: "'server.json' not in machine.checksums"

- name: Record the settings for `quorate server`
  ansible.builtin.template:
    src: server.json.j2
    dest: /var/lib/quorate-server/server.json
    mode: "0600"

# Only now, so that a machine with a node has all that an interrupted run needs to go on.
- ansible.builtin.import_tasks: deliver.yml

- name: Give the backups a copy of the settings, for a restore
  ansible.builtin.template:
    src: server.json.j2
    dest: /var/lib/quorate-backup/cluster/server.json
    mode: "0644"

- name: Configure the web server
  ansible.builtin.template:
    src: web.toml.j2
    dest: /var/lib/quorate-web/web.toml
    mode: "0644"
    validate: quorate-web --config %s --check
  when: lookup('template', 'web.toml.j2') | hash('sha1') not in machine.checksums

- ansible.builtin.import_tasks: caddy.yml
- ansible.builtin.import_tasks: start.yml
- ansible.builtin.import_tasks: desk-files.yml

- name: Set the desk's addresses
  ansible.builtin.template:
    src: quorate-desk.j2
    dest: /etc/default/quorate-desk
    mode: "0644"
  when: hosts_desk and lookup('template', 'quorate-desk.j2') | hash('sha1') not in machine.checksums

- name: Switch off a desk that the host list no longer has
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: [/var/lib/quorate-desk/cluster, /etc/default/quorate-desk]
  when: machine.desk and not hosts_desk

- name: Schedule the backups
  ansible.builtin.template:
    src: quorate-backup.j2
    dest: /etc/default/quorate-backup
    mode: "0644"
  when: lookup('template', 'quorate-backup.j2') | hash('sha1') not in machine.checksums

- ansible.builtin.import_tasks: start-office.yml

# Only now can every machine pass on a challenge. A CA allows few failed ones.
- ansible.builtin.import_tasks: caddy-sites.yml

- name: Get the certificates and wait for HTTPS
  ansible.builtin.script:
    cmd: >-
      services.sh publish {{ quorate_wait_seconds | int }} {{ quorate_domain }}
      {{ inventory_hostname | lower ~ '.' ~ quorate_domain if quorate_server_names | bool else '' }}
      {{ quorate_desk_domain ~ ' ' ~ quorate_portal_domain if serves_desk else '' }}
    executable: /bin/sh
  register: published
  changed_when: published.stdout != ""

- name: Show warnings
  ansible.builtin.debug:
    msg: "{{ published.stderr }}"
  when: published.stderr != ""

- name: Invite the first officer
  ansible.builtin.command:
    cmd: runuser -u quorate-office -- quorate desk invite --folder files --first
    chdir: /var/lib/quorate-desk
  register: invitation
  changed_when: false
  when: inventory_hostname == desks_here | first | default('')

- name: Show the addresses
  run_once: true
  ansible.builtin.debug:
    msg: >-
      {{ ['The voting site is at https://' ~ quorate_domain] + ([] if desks_here == [] else [
           'The desk is at ' ~ hostvars[desks_here[0]].invitation.stdout,
           'It runs on ' ~ desk_nodes | join(' and ') ~ ' (quorate_desk_nodes).'
           ~ " The administrator of each desk's server holds the registrar's powers.",
           'Point ' ~ quorate_desk_domain ~ ' at all servers, so that officers go on when one fails.' if several_desks
           else 'Officers cannot work while that server is down. For a second desk, name two nodes.'])
         + (['Members ask for a lost link at ' ~ portal_url] if portal_url else []) }}
