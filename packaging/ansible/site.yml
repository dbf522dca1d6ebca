---
- name: A cluster of Picodata.NET
  hosts: picodata
  become: true
  roles:
    - picodata
