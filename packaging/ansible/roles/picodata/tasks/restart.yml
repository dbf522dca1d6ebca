---
- name: Restart the instance on {{ picodata_turn }}
  when: inventory_hostname == picodata_turn
  block:
    - name: Wait until the others can do without it
      ansible.builtin.import_tasks: wait-for-cluster.yml

    - name: Hand over, and start again
      ansible.builtin.systemd:
        name: picodata
        state: restarted
