- name: Start the desk and the backups
  throttle: 1  # one desk always answers
  ansible.builtin.script:
    cmd: services.sh detach start_office
    executable: /bin/sh
  register: started
  changed_when: started.stdout != ""
