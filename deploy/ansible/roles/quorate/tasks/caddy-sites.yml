- name: Configure Caddy's sites
  ansible.builtin.template:
    src: sites.caddy.j2
    dest: /etc/caddy/quorate-sites.caddy
    mode: "0644"
  when: lookup('template', 'sites.caddy.j2') | hash('sha1') not in machine.checksums
