---
argument_specs:
  main:
    short_description: One instance on each machine of a group
    options:
      picodata_package:
        description: The .deb or .rpm, on the machine that runs Ansible.
        type: str
        required: true
      picodata_cookie:
        description: The password by which instances know each other; Latin letters and digits.
        type: str
        required: true
      picodata_admin_password:
        description: The password that admin gets when the cluster begins.
        type: str
        required: true
      picodata_group:
        description: The group of the inventory that is the whole cluster.
        type: str
      picodata_cluster_name:
        description: Fixed when the cluster begins.
        type: str
      picodata_replication_factor:
        description: Instances that hold the same rows. Fixed when the cluster begins.
        type: int
      picodata_failure_domain:
        description: Where the machine stands.
        type: dict
      picodata_memtx_memory:
        description: Memory for rows and indexes.
        type: str
      picodata_config:
        description: Merged into the configuration file.
        type: dict
      picodata_environment:
        description: Further variables of the service, such as the keys of an object storage.
        type: dict
      picodata_writable_paths:
        description: Existing folders outside of /var/lib/picodata that the instance may write to.
        type: list
        elements: str
      picodata_wait_seconds:
        description: How long an instance may take to start and to be in sync.
        type: int
