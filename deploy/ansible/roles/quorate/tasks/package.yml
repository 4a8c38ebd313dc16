- name: Install the package
  ansible.builtin.script:
    cmd: package.sh put {{ package_copy }}
    executable: /bin/sh
