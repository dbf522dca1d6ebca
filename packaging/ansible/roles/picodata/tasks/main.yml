---
# Files change on all machines at once: a running instance goes on with its old program and configuration.
# Stopped instances start at once too, for none is ready without a majority. Only restarts go one at a time.
- name: Install, start and restart; a failure on one machine ends the run on all
  any_errors_fatal: true
  block:
    - name: Check the variables
      ansible.builtin.import_tasks: check.yml

    - name: Install the package and its configuration
      ansible.builtin.import_tasks: install.yml

    - name: Start what does not run
      when: not ansible_check_mode
      ansible.builtin.import_tasks: start.yml

    # Asked of the process and not noted by a handler, so that a run which was cut off is finished by the next.
    - name: Find instances that are older than their files
      when: not ansible_check_mode
      ansible.builtin.shell: |
        set -eu
        program=$(readlink "/proc/$(systemctl show --value --property MainPID picodata)/exe")
        started=$(date +%s --date "$(TZ=UTC systemctl show --value --property ExecMainStartTimestamp picodata)")
        [ "$program" = "$(readlink -f /usr/lib/picodata/current/picodata)" ] || echo program
        for file in /etc/picodata/picodata.yaml /etc/picodata/environment /etc/systemd/system/picodata.service.d/role.conf; do
          [ "$(stat -c %Y "$file")" -le "$started" ] || echo "$file"
        done
      register: picodata_outdated
      changed_when: false

    - name: Restart them one at a time
      when:
        - not ansible_check_mode
        - hostvars[picodata_turn].picodata_outdated.stdout != ""
      ansible.builtin.include_tasks: restart.yml
      loop: "{{ ansible_play_batch }}"
      loop_control:
        loop_var: picodata_turn

    - name: Wait for the cluster
      when: not ansible_check_mode
      ansible.builtin.import_tasks: wait-for-cluster.yml
