# After a failure of the new version. It ends the run.
- name: Note the failure
  ansible.builtin.set_fact:
    cause: "{{ ((ansible_failed_result.stderr | default('') or ansible_failed_result.msg).splitlines() | first) | replace('error: ', '') }}"

- name: Halt the new version
  ansible.builtin.script:
    cmd: services.sh stop {{ inventory_hostname }}
    executable: /bin/sh

- name: Put the former programs back
  ansible.builtin.script:
    cmd: package.sh roll_back {{ inventory_hostname }}
    executable: /bin/sh
  register: rollback
  failed_when: false

- name: Start what is installed now
  ansible.builtin.script:
    cmd: services.sh {{ item }}
    executable: /bin/sh
  loop: ["start {{ inventory_hostname }}", start_office]
  failed_when: false

- name: Report the failure
  ansible.builtin.fail:
    msg: >-
      {{ cause }}. {{ inventory_hostname }}
      {{ 'has its former programs again' if rollback.rc == 0
         else 'keeps the new programs, since it has no former ones that open its data. Upgrade to a corrected version'
      }}{{ '. Another desk may still be stopped: `quorate server configure` or install.yml starts it' if several_desks else '' }}
