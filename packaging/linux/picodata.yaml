# The instance of picodata.service. `picodata config default` prints all parameters; /usr/share/doc/picodata/docs/start/install.md explains these.
# As it is, the first start begins a cluster of one on loopback. For a cluster of several, fill in what is commented out before the first start.
# With integrity control on, sign every change of this file before you restart: sudo picodata integrity renew
cluster:
  name: demo
  # default_replication_factor: 3

instance:
  # The unit writes the cookie into this directory. To use another disk, mount it at /var/lib/picodata.
  instance_dir: /var/lib/picodata/data
  # Backups survive the machine only elsewhere: s3://BUCKET/PREFIX, or a folder that a drop-in of the unit names in ReadWritePaths=.
  backup_dir: /var/lib/picodata/backup
  # archive_dir: /mnt/archive

  # peer: [db1:3301, db2:3301, db3:3301]
  # failure_domain: {zone: a}

  memtx:
    memory: 1G

  iproto:
    listen: 127.0.0.1:3301
    # advertise: db1:3301
  pgproto:
    listen: 127.0.0.1:4327
  http:
    listen: 127.0.0.1:5327

  # The log goes to the journal. Files in /var/log/picodata are rotated, and need a drop-in with LogsDirectory=picodata.
  # audit: file:/var/log/picodata/audit.log
