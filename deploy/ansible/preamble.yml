# Every playbook begins with this. Ansible would otherwise do nothing, and report success.
- name: Look for the machines
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Require the group `quorate`
      ansible.builtin.fail:
        msg: "The host list has no machines in the group `quorate`. Name it with -i: see docs/operations/experts/ansible.md."
      when: not groups.get('quorate')
