---
galaxy_info:
  role_name: picodata
  namespace: picodata_net
  author: The Picodata.NET authors
  description: Installs a cluster of Picodata.NET, and upgrades it one instance at a time
  license: MIT
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
    - name: EL
      versions: [all]
dependencies: []
