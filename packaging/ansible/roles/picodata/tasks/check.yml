---
- name: Refuse secrets that the instance would refuse
  ansible.builtin.assert:
    that:
      - picodata_cookie | string is match('[A-Za-z0-9]{16,}$')
      - picodata_admin_password | string is match('(?=.*[a-z])(?=.*[A-Z])(?=.*[0-9]).{8,}$')
    fail_msg: picodata_cookie needs 16 or more Latin letters and digits; picodata_admin_password needs 8 characters, with both cases and a digit
    quiet: true

- name: Look at the cookie that is there
  ansible.builtin.stat:
    path: "{{ picodata_cookie_file }}"
    checksum_algorithm: sha256
  register: picodata_present_cookie
  no_log: true

- name: Refuse another cookie than the cluster's
  when: picodata_present_cookie.stat.exists
  ansible.builtin.assert:
    that: >-
      picodata_present_cookie.stat.checksum in [picodata_cookie | string | hash('sha256'), (picodata_cookie ~ picodata_line_end) | hash('sha256')]
    fail_msg: >-
      picodata_cookie is not the one in {{ picodata_cookie_file }}, and instances with different ones do not talk to each other.
      To change it, stop all instances and remove that file on all machines.
    quiet: true
  vars:
    picodata_line_end: "\n"
