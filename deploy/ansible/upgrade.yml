# Install the package in dist/ on one machine at a time, while people vote. It also restarts nodes
# whose settings have changed. See docs/operations/upgrading.md.
- ansible.builtin.import_playbook: preamble.yml

- name: Prepare the upgrade
  hosts: quorate
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    upgrading: true
  tasks:
    - ansible.builtin.import_role: {name: quorate, tasks_from: check}

    - name: Require an installed node
      ansible.builtin.fail:
        msg: This machine has no node yet. Run install.yml first.
      when: not machine.cluster_id

    - ansible.builtin.import_role: {name: quorate, tasks_from: upload}
      when: is_outdated

    - name: Try the new version on a copy
      ansible.builtin.script:
        cmd: roles/quorate/files/package.sh try {{ package_copy }} {{ inventory_hostname }}
        executable: /bin/sh
      changed_when: false
      when: is_outdated and not (machine.by_hand or machine.own_web_settings)

    - name: Keep the installed programs for a rollback
      ansible.builtin.script:
        cmd: roles/quorate/files/package.sh keep
        executable: /bin/sh
      when: is_outdated and machine.version != "" and machine.has_python

    - name: Copy the script that installs and rolls back
      ansible.builtin.copy: {src: roles/quorate/files/package.sh, dest: /run/quorate-package.sh, mode: "0600"}
      changed_when: false

    # All may be down, so none waits for the others.
    - name: Repair the machines whose Python has changed
      when: not (machine.has_python or machine.node_runs or machine.by_hand)
      block:
        - ansible.builtin.import_role: {name: quorate, tasks_from: package}
        - name: Start the repaired node
          ansible.builtin.command: systemctl restart quorate-node@{{ inventory_hostname }}
        - ansible.builtin.set_fact: {is_outdated: false}

    - name: Check the cluster's health, and choose the order
      run_once: true
      delegate_to: localhost
      become: false
      ansible.builtin.command:
        argv: >-
          {{ [quorate_command, 'deploy', 'order', cluster, '--timeout=' ~ quorate_wait_seconds]
             + machines | selectattr('desk') | map(attribute='node') | map('regex_replace', '^', '--last=') | list }}
      register: restart_order
      changed_when: false

    - name: Queue the machines
      ansible.builtin.add_host:
        name: "{{ item }}"
        groups: quorate_queue
      loop: "{{ restart_order.stdout_lines }}"
      changed_when: false

- name: Upgrade one machine
  hosts: quorate_queue
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    running_desks: "{{ machines | selectattr('desk') | map(attribute='node') | list }}"
    later_machines: "{{ groups.quorate_queue[groups.quorate_queue.index(inventory_hostname) + 1:] }}"
    # An old desk refuses a store that a new one has opened. So none starts until every old one has stopped.
    desk_must_wait: "{{ machine.desk and running_desks | intersect(later_machines) | length > 0 }}"
  tasks:
    - name: Check whether the node runs with its current files
      ansible.builtin.script:
        cmd: roles/quorate/files/services.sh outdated {{ inventory_hostname }}
        executable: /bin/sh
      register: outdated
      changed_when: false
      when: not is_outdated

    # A running program loads modules and pages late, so it stops before its files are replaced.
    - name: Restart the machine's services
      when: is_outdated or outdated.stdout != ""
      block:
        - name: Wait until all other nodes are ready
          delegate_to: localhost
          become: false
          ansible.builtin.command:
            argv: ["{{ quorate_command }}", deploy, wait, "{{ cluster }}", "--to-stop={{ inventory_hostname }}", "--timeout={{ quorate_wait_seconds }}"]
          changed_when: false

        - name: Tell the desks that this is planned, so that they send no alert
          delegate_to: "{{ item }}"
          ansible.builtin.shell: umask 022; echo {{ inventory_hostname | quote }} >/run/quorate-planned
          loop: "{{ running_desks }}"

        - ansible.builtin.import_role: {name: quorate, tasks_from: upgrade}
          vars:
            title: Stop the services, and start them with the new version
            steps:
              - stop
              - "{{ 'remove_by_hand' if machine.by_hand else '' }}"
              - "{{ 'put_package' if is_outdated else '' }}"
              - start
              - await_node
              - "{{ 'start_backups' if desk_must_wait else 'start_office' }}"
      always:
        - name: Let the desks watch this node again
          delegate_to: "{{ item }}"
          ansible.builtin.file: {path: /run/quorate-planned, state: absent}
          loop: "{{ running_desks }}"

    - ansible.builtin.import_role: {name: quorate, tasks_from: start}

- name: Start the desks that have waited
  hosts: quorate_queue
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - ansible.builtin.import_role: {name: quorate, tasks_from: upgrade}
      vars:
        title: Start the desk and the backups
        steps: [start_office]

# Last, because the cluster keeps the desks' files only once every node has the new version.
- name: Finish, and add the desks that the host list asks for
  hosts: quorate
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    adds_desk: >-
      {{ quorate_desk_domain != ''
         and machines | selectattr('node', 'in', quorate_desk_nodes) | rejectattr('desk') | list != [] }}
  tasks:
    - name: Delete the former programs
      ansible.builtin.file: {path: /var/cache/quorate-former.deb, state: absent}

    # Before version 0.5, certificates ended after 825 days.
    - ansible.builtin.import_role: {name: quorate, tasks_from: deliver}
      when: >-
        not ansible_check_mode and quorate_certificate_days | int == 0 and (cluster ~ '/ca.key') is exists
        and machines | selectattr('by_hand') | list + machines | selectattr('own_web_settings') | list == []

    # A new desk must run before Caddy learns of it, so `configure` does this then.
    - name: Give Caddy this version's settings
      when: >-
        not (ansible_check_mode or adds_desk or machine.own_caddyfile)
        and '/etc/caddy/quorate-sites.caddy' in machine.checksums
      block:
        - ansible.builtin.import_role: {name: quorate, tasks_from: caddy}
        - ansible.builtin.import_role: {name: quorate, tasks_from: caddy-sites}
        - name: Reload Caddy
          throttle: 1
          ansible.builtin.script:
            cmd: roles/quorate/files/services.sh publish 0
            executable: /bin/sh
          register: reloaded
          changed_when: reloaded.stdout != ""

    - name: End here if it asks for no new desk
      ansible.builtin.meta: end_play
      when: ansible_check_mode or not adds_desk

    - ansible.builtin.import_role: {name: quorate, tasks_from: check}
    - ansible.builtin.import_role: {name: quorate, tasks_from: configure}
