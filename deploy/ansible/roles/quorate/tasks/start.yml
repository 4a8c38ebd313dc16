- name: Start the services
  throttle: 1  # a web server may be restarted
  ansible.builtin.script:
    cmd: services.sh detach start {{ inventory_hostname }}
    executable: /bin/sh
  register: started
  changed_when: started.stdout != ""

- name: Wait until the nodes are ready
  run_once: true
  delegate_to: localhost
  become: false
  ansible.builtin.command:
    argv: "{{ [quorate_command, 'deploy', 'wait', cluster, '--timeout=' ~ quorate_wait_seconds] + ansible_play_batch }}"
  changed_when: false
