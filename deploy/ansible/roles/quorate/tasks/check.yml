# Look at the machines and check all input. Nothing is changed.

- name: Check the host list
  run_once: true
  ansible.builtin.assert:
    quiet: true
    that: item.ok
    fail_msg: "{{ item.problem }}"
  loop_control: {label: "{{ item.about }}"}
  loop:
    - about: quorate_domain
      ok: "{{ quorate_domain is defined and quorate_domain is string }}"
      problem: "Set quorate_domain to the name of the voting site, such as vote.example.org."
    - about: quorate_desk_node
      ok: "{{ quorate_desk_node in groups.quorate + [''] }}"
      problem: "quorate_desk_node must be one of {{ groups.quorate | join(', ') }}. For several, set quorate_desk_nodes."
    - about: quorate_desk_nodes
      ok: >-
        {{ quorate_desk_nodes is sequence
           and quorate_desk_nodes | select('in', groups.quorate) | unique | list == quorate_desk_nodes }}
      problem: "quorate_desk_nodes must be a list of different nodes, such as [{{ groups.quorate[:2] | join(', ') }}]."
    - about: quorate_desk_node and quorate_desk_nodes
      ok: "{{ not (quorate_desk_node and quorate_desk_nodes) }}"
      problem: "quorate_desk_nodes replaces quorate_desk_node: remove that one."
    - about: quorate_portal_domain
      ok: "{{ quorate_portal_domain is string and (quorate_portal_domain == '' or quorate_desk_domain != '') }}"
      problem: "quorate_portal_domain must be a name such as members.vote.example.org, and needs quorate_desk_domain."
    - about: quorate_portal
      ok: "{{ quorate_portal | string | lower in ['', 'true', 'false', 'yes', 'no'] }}"
      problem: "quorate_portal must be true or false. For a name, set quorate_portal_domain."
    - about: quorate_web
      ok: "{{ quorate_web is mapping }}"
      problem: "quorate_web must map settings of web.toml to their values."
    - about: quorate_certificate
      ok: "{{ (quorate_certificate == '') == (quorate_key == '') }}"
      problem: "Set quorate_certificate and quorate_key together."
    - about: backup schedule
      ok: "{{ (quorate_backup_every ~ ' ' ~ quorate_backup_keep) is match('([1-9][0-9]*[smhd])+ ([1-9][0-9]*[smhd])+$') }}"
      problem: "quorate_backup_every and quorate_backup_keep must be durations, such as 30m, 1h or 35d."
    - about: quorate_certificate_days
      ok: "{{ quorate_certificate_days | int(-1) == 0 or 60 <= quorate_certificate_days | int <= 825 }}"
      problem: "quorate_certificate_days must be 60 to 825, or 0 for as long as the CA lasts."
    - about: files
      ok: "{{ local_files.values() | select | reject('exists') | list == [] }}"
      problem: "No such file: {{ local_files.values() | select | reject('exists') | join(', ') }}"
    - about: quorate_command
      ok: "{{ quorate_command is file }}"
      problem: "{{ quorate_command }} is missing. Run `make commands`, or set quorate_command."

- name: Look at the machine
  ansible.builtin.script:
    cmd: probe.sh {{ inventory_hostname | quote }} {{ others | map(attribute='host') | map('trim', '[]') | map('quote') | join(' ') }}
    executable: /bin/sh
  register: probe
  changed_when: false
  check_mode: false

- name: Check the machine
  ansible.builtin.fail:
    msg: >-
      {% if not machine.supported %}
      This machine needs Debian 12, Ubuntu 24.04 or newer, with systemd, on amd64 or arm64. For other systems, see docs/operations/experts/install-by-hand.md.
      {% elif machine.by_hand or machine.own_web_settings %}
      Quorate was installed here by hand. Follow "Adopt a cluster" in docs/operations/experts/install-by-hand.md.
      {% elif machine.own_caddyfile %}
      /etc/caddy/Caddyfile has settings of your own. Move its sites to /etc/caddy/NAME.caddy, and remove it.
      {% else %}
      Another program listens on port 80 or 443, which Caddy needs. Stop and disable it.
      {% endif %}
  when: >-
    not machine.supported
    or not (upgrading | default(false))
    and (machine.by_hand or machine.own_web_settings or machine.own_caddyfile or machine.other_web_server)

- name: Choose the desks' servers
  run_once: true
  ansible.builtin.set_fact:
    desk_nodes: "{{ (named_desks or unnamed_desks) if quorate_desk_domain else [] }}"
    site_has_portal: "{{ quorate_desk_domain != '' and quorate_portal_domain == '' and wants_portal | bool }}"

# The nodes of this version refuse those before 0.7, so a rolling upgrade would halt.
- name: Require version 0.7 or newer, except to upgrade a single machine
  ansible.builtin.fail:
    msg: >-
      This machine has Quorate {{ machine.release }}.
      {{ 'Run upgrade.yml first.' if groups.quorate | length == 1
         else 'First upgrade it to 0.7, one release at a time, as CHANGELOG.md describes.' }}
      Nothing was changed.
  when: >-
    machine.release != '' and machine.release is version('0.7', '<')
    and not (upgrading | default(false) and groups.quorate | length == 1)

- name: Read the off-site target, which has a password
  run_once: true
  delegate_to: localhost
  become: false
  ansible.builtin.command:
    argv: ["{{ quorate_command }}", deploy, off-site]
    stdin: "{{ quorate_backup_off_site }}"
  register: off_site
  changed_when: false
  failed_when: false
  check_mode: false
  no_log: true
  when: has_off_site

- name: Require a usable off-site target
  run_once: true
  ansible.builtin.fail:
    msg: "quorate_backup_off_site: {{ off_site.stderr | default('') or 'it cannot be read' }}"
  when: has_off_site and off_site.rc | default(1) != 0

- name: Check the package
  when: upgrading | default(false) or not machine.version
  block:
    - name: Look for the package
      ansible.builtin.fail:
        msg: "Expected one package at {{ quorate_package }}, but found {{ packages | length }}. Run `make deb`."
      when: packages | length != 1

    - name: Read the package's version
      delegate_to: localhost
      become: false
      ansible.builtin.command:
        argv: [dpkg-deb, --show, "--showformat={version: '${Version}', architecture: '${Architecture}', depends: '${Depends}'}", "{{ packages[0] }}"]
      register: package_fields
      changed_when: false
      check_mode: false

    - name: Check that the package fits the machine
      ansible.builtin.fail:
        msg: >-
          The package is for {{ package_python }} on {{ package.architecture }}. This machine needs:
          make deb PYTHON_VERSION={{ machine.python }} ARCH={{ machine.architecture }}
      when: package.architecture != machine.architecture or package_python != 'python' ~ machine.python

- name: Check the host list against the cluster's folder
  run_once: true
  delegate_to: localhost
  become: false
  ansible.builtin.command:
    argv: >-
      {%- set argv = [quorate_command, 'deploy', 'check', cluster] + members | map(attribute='option') | list -%}
      {%- for name in ansible_play_hosts -%}
        {%- set _ = argv.append('--found=' ~ name ~ '=' ~ (hostvars[name].probe.stdout | from_json).cluster_id) -%}
      {%- endfor -%}
      {{ argv + ['--domain=' ~ quorate_domain]
              + (['--domain=' ~ quorate_desk_domain] if quorate_desk_domain else [])
              + (['--domain=' ~ quorate_portal_domain] if quorate_portal_domain else [])
              + (['--replace=' ~ replaced] if replaced is defined else []) }}
  changed_when: false
  check_mode: false

- name: End a run with --check here
  ansible.builtin.meta: end_play
  when: ansible_check_mode
