- name: Finish an interrupted installation of packages
  ansible.builtin.command: dpkg --configure --pending
  environment: {DEBIAN_FRONTEND: noninteractive}
  changed_when: false
  failed_when: false  # another update has the lock
  when: not machine.version or has_off_site and machine.lacks_rclone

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

- name: Switch on the system's security updates, without reboots
  ansible.builtin.shell: |
    set -e
    if ! command -v unattended-upgrade; then
        apt-get update --quiet || true
        apt-get install --yes --quiet -o DPkg::Lock::Timeout=300 unattended-upgrades
    fi
    systemctl enable --now --no-block apt-daily.timer apt-daily-upgrade.timer
    umask 022
    cat >/etc/apt/apt.conf.d/52quorate <<END
    APT::Periodic::Enable "1";
    APT::Periodic::Update-Package-Lists "1";
    APT::Periodic::Unattended-Upgrade "1";
    Unattended-Upgrade::Automatic-Reboot "false";
    END
  environment: {DEBIAN_FRONTEND: noninteractive}
  register: updates
  changed_when: updates.rc == 0
  failed_when: false
  when: quorate_security_updates | bool and not machine.updates

- name: Show why they are off
  ansible.builtin.debug:
    msg: "warning: security updates are off on {{ inventory_hostname }}: {{ updates.stderr_lines[-1:] | join }}"
  when: updates.rc | default(0) != 0

- name: Leave updates to the system's own settings
  ansible.builtin.file: {path: /etc/apt/apt.conf.d/52quorate, state: absent}
  when: machine.updates and not quorate_security_updates | bool

# A package that is there stays as it is: upgrade.yml replaces it, one machine at a time.
- name: Install Quorate
  when: not machine.version
  block:
    - ansible.builtin.import_tasks: upload.yml
    - ansible.builtin.import_tasks: package.yml
