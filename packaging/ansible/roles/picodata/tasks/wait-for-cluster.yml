---
# An instance that is gone for good must be expelled first: with it missing, a restart could take the last copy or the majority.
- name: Wait until all instances of the cluster are up and in sync
  ansible.builtin.command:
    argv: [picodata, status, --peer, "{{ picodata_own_address }}:3301", --service-password-file, "{{ picodata_cookie_file }}"]
  environment: "{{ picodata_environment | dict2items | selectattr('key', 'match', 'PICODATA_IPROTO_TLS_') | items2dict }}"
  register: picodata_status
  until:
    - "' REPLICATION' in picodata_status.stdout"
    - picodata_status.stdout is not search(' Offline| Online[?]|not in sync|being copied anew|silent for|no primary yet')
  retries: "{{ picodata_wait_seconds | int // 2 }}"
  delay: 2
  changed_when: false
