# Renew the certificates of nodes and officers if one expires within six weeks, or with
# `-e force=true`. See docs/operations/experts/certificates.md.
- ansible.builtin.import_playbook: preamble.yml

- name: Renew the cluster's certificates
  hosts: quorate
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - ansible.builtin.import_role: {name: quorate, tasks_from: check}

    - name: Renew them on this computer
      run_once: true
      delegate_to: localhost
      become: false
      ansible.builtin.command:
        argv: "{{ [quorate_command, 'certificate', 'renew', cluster, '--json'] + ([] if force | default(false) | bool else ['--if-due']) }}"
      register: renewal
      changed_when: renewal.rc == 0 and (renewal.stdout | from_json).renewed != []

    - ansible.builtin.import_role: {name: quorate, tasks_from: deliver}
    - ansible.builtin.import_role: {name: quorate, tasks_from: start}
    - ansible.builtin.import_role: {name: quorate, tasks_from: start-office}

    - name: Show the result
      run_once: true
      ansible.builtin.debug:
        msg: >-
          {{ 'Renewed. Give officers on other computers their new files.' if renewal is changed
             else 'No certificate expires within six weeks. To renew them anyway, add: -e force=true' }}
