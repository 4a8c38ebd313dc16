# Take `steps` on this machine. They are one action of services.sh, which the machine completes or
# rolls back by itself. So an interrupted run never leaves it between a stop and a start.
- name: Take the steps
  block:
    - name: "{{ title }}"
      ansible.builtin.script:
        cmd: services.sh detach upgrade {{ inventory_hostname }} {{ quorate_wait_seconds | int }} {{ steps | select | join(' ') }}
        executable: /bin/sh
      register: upgraded
      changed_when: upgraded.stdout != ""
  rescue:
    - name: Report the failure
      ansible.builtin.fail:
        msg: >-
          {{ ((ansible_failed_result.stderr | default('') or ansible_failed_result.msg).splitlines() | first) | replace('error: ', '')
          }}{{ '. Another desk may still be stopped: `quorate server configure` or install.yml starts it' if several_desks else '' }}
