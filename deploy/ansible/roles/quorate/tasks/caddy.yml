- name: Copy Caddy's snippets
  ansible.builtin.copy:
    src: "{{ checkout }}/deploy/caddy/snippets"
    dest: /etc/caddy/quorate-snippets
    mode: "0644"
  when: lookup('file', checkout ~ '/deploy/caddy/snippets', rstrip=false) | hash('sha1') not in machine.checksums

- name: Configure Caddy to pass on challenges and requests
  ansible.builtin.template:
    src: Caddyfile.j2
    dest: /etc/caddy/Caddyfile
    mode: "0644"
  when: lookup('template', 'Caddyfile.j2') | hash('sha1') not in machine.checksums
