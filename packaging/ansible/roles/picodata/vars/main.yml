---
picodata_own_address: "{{ picodata_address | default(inventory_hostname) }}"
picodata_cookie_file: /var/lib/picodata/data/.picodata-cookie
