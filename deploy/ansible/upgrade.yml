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

    - name: Check the cluster's health, and choose the order
      run_once: true
      delegate_to: localhost
      become: false
      ansible.builtin.command:
        argv: ["{{ quorate_command }}", deploy, order, "{{ cluster }}", "--timeout={{ quorate_wait_seconds }}"]
      register: restart_order
      changed_when: false

    - ansible.builtin.import_role: {name: quorate, tasks_from: upload}
      when: machine.version != package.version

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
  tasks:
    - name: Check whether the node runs with its current files
      ansible.builtin.script:
        cmd: roles/quorate/files/services.sh outdated {{ inventory_hostname }}
        executable: /bin/sh
      register: outdated
      changed_when: false
      when: machine.version == package.version

    # A running program loads modules and pages late, so it stops before its files are replaced.
    - name: Take the machine out of service
      when: machine.version != package.version or outdated.stdout != ""
      block:
        - name: Wait until all other nodes are ready
          delegate_to: localhost
          become: false
          ansible.builtin.command:
            argv: ["{{ quorate_command }}", deploy, wait, "{{ cluster }}", "--to-stop={{ inventory_hostname }}", "--timeout={{ quorate_wait_seconds }}"]
          changed_when: false

        - name: Stop the services
          ansible.builtin.script:
            cmd: roles/quorate/files/services.sh stop {{ inventory_hostname }}
            executable: /bin/sh

    - name: Remove the software that was installed by hand
      ansible.builtin.shell: |
        set -e
        cd /etc/systemd/system
        rm -f quorate-node@.service quorate-web.service *.wants/quorate-web.service *.wants/quorate-node@{{ inventory_hostname }}.service
        mv /opt/quorate /opt/quorate.by-hand
      when: machine.by_hand

    - ansible.builtin.import_role: {name: quorate, tasks_from: package}
      when: machine.version != package.version

    - ansible.builtin.import_role: {name: quorate, tasks_from: start}
    - ansible.builtin.import_role: {name: quorate, tasks_from: start-office}

# Last, because the cluster keeps the desks' files only once every node has the new version.
- name: Add the desks that the host list asks for
  hosts: quorate
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: End here if it asks for none
      ansible.builtin.meta: end_play
      when: >-
        ansible_check_mode or not quorate_desk_domain
        or machines | selectattr('node', 'in', quorate_desk_nodes) | rejectattr('desk') | list == []

    - ansible.builtin.import_role: {name: quorate, tasks_from: check}
    - ansible.builtin.import_role: {name: quorate, tasks_from: configure}
