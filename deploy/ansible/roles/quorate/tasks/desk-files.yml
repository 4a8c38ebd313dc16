# Give each desk its files. An empty desk joins the office that exists, with the key from another
# desk, or else from the cluster. Without one, it starts from earlier files or from nothing.
# The key passes only through pipes and private files, and no task shows it.

- name: Give the desks their files
  when: desks_here != [] and (empty != [] or several_desks and keyless != [])
  vars:
    empty: "{{ machines | selectattr('node', 'in', desks_here) | rejectattr('desk_files') | map(attribute='node') | list }}"
    keyless: "{{ machines | selectattr('node', 'in', desks_here) | rejectattr('office_key') | map(attribute='node') | list }}"
    first_empty: "{{ (desks_here | select('in', empty) | list + ['']) | first }}"
    given: "{{ local_files.desk if empty == desks_here and replaced is not defined else '' }}"
    # A desk that is about to be switched off may hand over too. A shared one goes first.
    running: >-
      {{ (machines | selectattr('node', 'in', desks_here) | list + machines | selectattr('desk') | list)
         | selectattr('desk_files') | sort(attribute='office_key', reverse=true) | map(attribute='node') | list }}
    recovered: "{{ recovery.stdout | default('') != '' }}"
    restored: "{{ cluster }}/replacing/desk"
    earlier: "{{ given or (restored if restored_desk.rc | default(1) == 0 else '') }}"
    source: "{{ first_empty if earlier else running[0] if running else '' if recovered else first_empty }}"
    joining: "{{ desks_here | select('in', keyless) | reject('eq', source) | list }}"
    as_desk: [runuser, -u, quorate-office, --, sh, -ec]
    desk: quorate --cluster /var/lib/quorate-desk/cluster desk
  block:
    - name: Ask the cluster for the office's key
      run_once: true
      delegate_to: localhost
      become: false
      ansible.builtin.command:
        argv: ["{{ quorate_command }}", deploy, office-key, "{{ cluster }}"]
      register: recovery
      changed_when: false
      failed_when: false
      no_log: true
      when: not running and not given

    - name: Require that key, if the cluster has an office
      run_once: true
      ansible.builtin.fail:
        msg: "{{ recovery.stderr | default('') or recovery.msg }}"
      when: recovery.rc | default(0) != 0

    - name: Restore a desk that was not shared, from the backups that were fetched earlier
      run_once: true
      delegate_to: localhost
      become: false
      ansible.builtin.shell: |
        set -e
        {{ [quorate_command, 'backups', 'restore-desk', backups, restored, '--key', cluster ~ '/backup.key'] | map('quote') | join(' ') }}
        rm -rf {{ restored | quote }}/registrar
      register: restored_desk
      failed_when: restored_desk.rc != 0 and 'has no desk' not in restored_desk.stderr
      when: replaced is defined and not running and not recovered and backups is directory

    - name: Require all desks' servers for a new office
      run_once: true
      ansible.builtin.fail:
        msg: "A desk may have files that this run cannot see. Include {{ desk_nodes | join(' and ') }}."
      when: not (running or recovered or earlier) and desks_here != desk_nodes

    - name: Bring the desk's earlier files
      ansible.builtin.copy:
        src: "{{ earlier }}/"
        dest: /var/lib/quorate-desk/files.new/
        owner: quorate-office
        group: quorate-office
        mode: "0600"
        directory_mode: "0700"
        decrypt: false
      diff: false
      when: inventory_hostname == source and earlier != ""

    - name: Create the desk's folder
      ansible.builtin.command:
        argv: "{{ as_desk + ['mkdir -p -m 0700 files.new; mv --no-target-directory files.new files'] }}"
        chdir: /var/lib/quorate-desk
      when: inventory_hostname in empty

    - name: Share the first desk's files through the cluster
      ansible.builtin.command:
        argv: "{{ as_desk + [share] }}"
        chdir: /var/lib/quorate-desk
      when: inventory_hostname == source and (joining != [] or several_desks)
      vars:
        # `status` finishes an interrupted `share`, and accepts a copy that awaits an officer's choice.
        share: |
          if [ -e files/office.key ]; then
              {{ desk }} status --folder files
          else
              rm -f handover
              {{ desk }} share --folder files --output handover
          fi
          rm -f handover

    - name: Take the office's key
      ansible.builtin.command:
        argv: "{{ as_desk + ['base64 files/office.key'] }}"
        chdir: /var/lib/quorate-desk
      register: handover
      changed_when: false
      no_log: true
      when: inventory_hostname == source and joining != []

    - name: Send the office's key
      ansible.builtin.command:
        argv: "{{ as_desk + ['umask 077; base64 --decode >handover'] }}"
        chdir: /var/lib/quorate-desk
        stdin: "{{ hostvars[source].handover.stdout if source else recovery.stdout | b64encode }}"
      no_log: true
      when: inventory_hostname in joining

    - name: Join the office
      ansible.builtin.command:
        argv: "{{ as_desk + ['trap \"rm handover\" EXIT; ' ~ desk ~ ' join handover --folder files'] }}"
        chdir: /var/lib/quorate-desk
      register: joined
      when: inventory_hostname in joining

    - name: Show what the desk says
      ansible.builtin.debug:
        msg: "{{ joined.stdout_lines + joined.stderr_lines }}"
      when: inventory_hostname in joining and not source
