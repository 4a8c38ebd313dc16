# Take the machines of a host list to a running cluster with HTTPS. Run it again to deliver changed
# certificates, members or settings. It never restarts a node. See docs/operations/experts/ansible.md.
- ansible.builtin.import_playbook: preamble.yml

- name: Install Quorate
  hosts: quorate
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - ansible.builtin.import_role: {name: quorate, tasks_from: check}

    - name: Create the cluster's keys on this computer
      run_once: true
      delegate_to: localhost
      become: false
      ansible.builtin.command:
        argv: "{{ [quorate_command, 'init', cluster] + members | map(attribute='option') | list }}"
      when: (cluster ~ '/cluster.toml') is not exists

    - ansible.builtin.import_role: {name: quorate, tasks_from: software}
    - ansible.builtin.import_role: {name: quorate, tasks_from: configure}
