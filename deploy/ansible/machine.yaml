# Installs the packages on one machine, and starts its server or agent. `kind` says which of them.
- name: Ask for the architecture
  ansible.builtin.command: dpkg --print-architecture
  register: architecture
  changed_when: false
  check_mode: false

- name: Copy the packages
  ansible.builtin.copy:
    src: "{{ packages }}/{{ item }}_{{ version }}_{{ architecture.stdout }}.deb"
    dest: /var/tmp/
    mode: "0644"
  loop: [orchestrator-cli, orchestrator]

- name: Install them
  ansible.builtin.command:
    argv: [apt-get, install, -y, -o, "Dpkg::Options::=--force-confold",
      "/var/tmp/orchestrator-cli_{{ version }}_{{ architecture.stdout }}.deb",
      "/var/tmp/orchestrator_{{ version }}_{{ architecture.stdout }}.deb"]
  environment: { DEBIAN_FRONTEND: noninteractive }
  register: installed
  changed_when: installed.stdout is not search("\n0 upgraded, 0 newly installed")

- name: Look whether the machine is in a cluster
  ansible.builtin.stat:
    path: "/var/lib/orchestrator/{{ kind }}"
  register: member

- name: Join the cluster
  when: not member.stat.exists and inventory_hostname != groups.servers[0]
  block:
    - name: Read the tokens on the first server
      ansible.builtin.command: orc cluster info --tokens -o json
      delegate_to: "{{ groups.servers[0] }}"
      register: cluster
      changed_when: false
      no_log: true
    - name: Write the token
      ansible.builtin.copy:
        content: "{{ (cluster.stdout | from_json)[kind ~ 'Token'] }}"
        dest: /etc/orchestrator/token
        mode: "0600"
      no_log: true
    - name: Name the first server
      ansible.builtin.copy:
        content: |
          ORCD_FLAGS=--join {{ hostvars[groups.servers[0]].ansible_host }}:4600 --token-file /etc/orchestrator/token
        dest: "/etc/orchestrator/{{ kind }}.env"
        mode: "0644"

- name: Start the unit, also when the machine boots
  ansible.builtin.systemd:
    name: "orcd-{{ kind }}"
    enabled: true
    state: started

- name: Restart a server after an upgrade
  ansible.builtin.systemd:
    name: orcd-server
    state: restarted
  when: kind == "server" and member.stat.exists and installed.changed
