# Bring each machine its keys, certificates and profiles from the cluster's folder.

- name: Record whether the voting site has the portal
  run_once: true
  delegate_to: localhost
  become: false
  ansible.builtin.copy:
    content: "{{ site_has_portal }}\n"
    dest: "{{ portal_record }}"
    mode: "0644"
  when: site_has_portal != (portal_record is file and lookup('file', portal_record) | bool)

- name: Record the desks' servers
  run_once: true
  delegate_to: localhost
  become: false
  ansible.builtin.copy:
    content: "{{ desk_nodes | join(' ') }}\n"
    dest: "{{ desk_record }}"
    mode: "0644"
  when: desk_nodes != [] and (desk_record is not file or lookup('file', desk_record).split() != desk_nodes)

- name: Pack each machine's files
  run_once: true
  delegate_to: localhost
  become: false
  ansible.builtin.command:
    argv: >-
      {{ [quorate_command, 'deploy', 'pack', cluster, cluster ~ '/bundles', '--days=' ~ quorate_certificate_days]
         + desk_nodes | map('regex_replace', '^', '--desk=') | list + ansible_play_hosts }}
  changed_when: false

- name: Send the files
  ansible.builtin.copy:
    src: "{{ cluster }}/bundles/{{ inventory_hostname }}.tar"
    dest: /run/quorate-bundle.tar
    mode: "0600"
    decrypt: false
  diff: false
  changed_when: false

- name: Install the files that differ
  ansible.builtin.shell: trap 'rm /run/quorate-bundle.tar' EXIT; quorate deploy unpack /run/quorate-bundle.tar
  register: unpacked
  changed_when: unpacked.stdout != ""

# Before a node starts, so that no second node is ever made from its archive.
- name: Delete the used archives and the bundles
  run_once: true
  delegate_to: localhost
  become: false
  ansible.builtin.command:
    chdir: "{{ cluster }}"
    argv: "{{ ['rm', '-rf', 'bundles'] + ansible_play_hosts | map('regex_replace', '^(.+)$', 'archives/\\1.tar.gz') | list }}"
  changed_when: false
