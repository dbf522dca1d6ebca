---
- name: Make a folder for the package
  ansible.builtin.file:
    path: /var/cache/picodata
    state: directory
    mode: "0755"

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ picodata_package }}"
    dest: /var/cache/picodata/picodata{{ picodata_package | splitext | last }}
    mode: "0644"
  register: picodata_copied

- name: Install the .deb
  when: ansible_facts.pkg_mgr == "apt" and not (ansible_check_mode and picodata_copied is changed)
  ansible.builtin.apt:
    deb: /var/cache/picodata/picodata.deb

- name: Install the .rpm
  when: ansible_facts.pkg_mgr != "apt" and not (ansible_check_mode and picodata_copied is changed)
  ansible.builtin.dnf:
    name: /var/cache/picodata/picodata.rpm
    # It comes from the machine that runs Ansible, and is not signed.
    disable_gpg_check: true

- name: Write the configuration
  ansible.builtin.template:
    src: picodata.yaml.j2
    dest: /etc/picodata/picodata.yaml
    mode: "0644"

# Asked of the list and not noted by a handler, so that a run which was cut off is finished by the next.
# The first start makes the list. Differences in other files are left for the administrator to judge.
- name: Sign the configuration if it differs from the signed list
  ansible.builtin.shell: |
    set -eu
    [ -e /etc/picodata/integrity/integrity.list ] || exit 0
    found=$(picodata integrity verify) || true
    if [ "$found" = "$(printf 'dbms: file /etc/picodata/picodata.yaml was changed\nINTEGRITY VIOLATION: differences: 1')" ]; then
      picodata integrity renew --config /etc/picodata/picodata.yaml
    fi
  register: picodata_signed
  changed_when: picodata_signed.stdout != ""

- name: Write the secrets
  ansible.builtin.template:
    src: environment.j2
    dest: /etc/picodata/environment
    mode: "0600"
  diff: false

- name: Make the folder of the unit's drop-ins
  ansible.builtin.file:
    path: /etc/systemd/system/picodata.service.d
    state: directory
    mode: "0755"

- name: Let the instance write to further folders
  ansible.builtin.template:
    src: role.conf.j2
    dest: /etc/systemd/system/picodata.service.d/role.conf
    mode: "0644"

- name: Let systemd read the drop-in
  ansible.builtin.systemd:
    daemon_reload: true
