---
# Without a default, and required: picodata_package, picodata_cookie, picodata_admin_password (meta/argument_specs.yml).
# An instance is named as its machine in the inventory. The others reach it by that name, or by the host variable picodata_address.
picodata_group: picodata
picodata_cluster_name: demo
picodata_replication_factor: 3
picodata_failure_domain:
  host: "{{ inventory_hostname }}"
picodata_memtx_memory: 1G
picodata_config: {}
picodata_environment: {}
picodata_writable_paths: []
picodata_wait_seconds: 1800
