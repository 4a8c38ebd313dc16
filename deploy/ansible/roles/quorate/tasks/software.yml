- name: Install Caddy and curl
  ansible.builtin.apt:
    name: [caddy, curl]
    update_cache: true
    lock_timeout: 300
  when: machine.lacks_tools

- name: Install rclone
  ansible.builtin.apt:
    name: [rclone, openssh-client]
    update_cache: true
    lock_timeout: 300
  when: has_off_site and machine.lacks_rclone

# A package that is there stays as it is: upgrade.yml replaces it, one machine at a time.
- name: Install Quorate
  when: not machine.version
  block:
    - ansible.builtin.import_tasks: upload.yml
    - ansible.builtin.import_tasks: package.yml
