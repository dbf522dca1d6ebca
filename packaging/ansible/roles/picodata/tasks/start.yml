---
- name: Start the instance with the machine
  ansible.builtin.systemd:
    name: picodata
    enabled: true
  register: picodata_unit

# "restarted" also ends the pause after a failed start.
- name: Start the instance now
  when: picodata_unit.status.SubState in ["dead", "failed", "auto-restart"]
  ansible.builtin.systemd:
    name: picodata
    state: restarted
    no_block: true

- name: Wait until the instance serves, or has ended
  ansible.builtin.command: systemctl show --value --property SubState picodata # noqa: command-instead-of-module
  register: picodata_state
  until: picodata_state.stdout in ["running", "auto-restart", "failed"]
  retries: "{{ picodata_wait_seconds | int // 2 }}"
  delay: 2
  changed_when: false

- name: Refuse to go on beside an instance that does not start
  when: picodata_state.stdout != "running"
  ansible.builtin.fail:
    msg: The instance has ended, and no other is restarted. `journalctl --unit picodata` on {{ inventory_hostname }} says why.
