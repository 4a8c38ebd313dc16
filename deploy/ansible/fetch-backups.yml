# Make backups/NAME on this computer a copy of each machine's backups, which are encrypted.
# See docs/operations/experts/playbooks.md.
- ansible.builtin.import_playbook: preamble.yml

- name: Fetch the backups
  hosts: quorate
  become: true
  gather_facts: false
  vars:
    folder: "{{ backups }}/{{ inventory_hostname }}"
    there: "{{ backup_files | map('basename') | list }}"
    here: "{{ query('fileglob', folder ~ '/quorate-*.zip.age') | map('basename') | list if folder is directory else [] }}"
  tasks:
    - ansible.builtin.import_role: {name: quorate, tasks_from: list-backups}

    - name: Require a backup
      ansible.builtin.fail:
        msg: "This machine has no backup. Its log says why: journalctl -u quorate-backup"
      when: there == []

    - name: Fetch the new ones
      ansible.builtin.fetch:
        src: /var/lib/quorate-backup/backups/{{ item }}
        dest: "{{ folder }}/"
        flat: true
      loop: "{{ there | difference(here) | sort }}"

    - name: Check the copies
      delegate_to: localhost
      become: false
      ansible.builtin.command:
        argv: ["{{ quorate_command }}", backups, check, "{{ folder }}", "--max-age={{ quorate_backup_keep }}"]
      changed_when: false

    # They may hold erased names, or reveal a vote. Those of an earlier cluster stay.
    - name: Delete those that the machine has dropped
      delegate_to: localhost
      become: false
      ansible.builtin.file:
        path: "{{ folder }}/{{ item }}"
        state: absent
      loop: "{{ here | difference(there) | select('search', '-' ~ (there | last).split('-')[2] ~ '-') | sort }}"
