---
# An example: three machines in three zones. The role's variables are in roles/picodata/defaults/main.yml.
picodata:
  hosts:
    db1:
      picodata_failure_domain: {zone: a}
    db2:
      picodata_failure_domain: {zone: b}
    db3:
      picodata_failure_domain: {zone: c}
