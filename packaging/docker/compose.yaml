# Three instances in three zones, each with all rows. PICODATA_COOKIE and PICODATA_ADMIN_PASSWORD come from the file .env beside this one.
name: picodata

x-instance: &instance
  image: picodata:0.3.0
  # The image is built here; a registry may have a stranger's under that name.
  pull_policy: never
  restart: unless-stopped
  # A primary hands over before it ends.
  stop_grace_period: 2m
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-environment: &environment
  PICODATA_COOKIE: ${PICODATA_COOKIE:?write it into .env, Latin letters and digits}
  PICODATA_ADMIN_PASSWORD: ${PICODATA_ADMIN_PASSWORD:?write it into .env}
  PICODATA_INIT_REPLICATION_FACTOR: "3"
  PICODATA_MEMTX_MEMORY: ${PICODATA_MEMTX_MEMORY:-1G}
  PICODATA_BACKUP_DIR: /var/lib/picodata/backup
  PICODATA_IPROTO_LISTEN: 0.0.0.0:3301
  # All three, so that one which has lost its volume finds the cluster instead of beginning another.
  PICODATA_PEER: i1:3301,i2:3301,i3:3301

services:
  i1:
    <<: *instance
    environment:
      <<: *environment
      PICODATA_INSTANCE_NAME: i1
      PICODATA_FAILURE_DOMAIN: zone=a
      PICODATA_IPROTO_ADVERTISE: i1:3301
      PICODATA_PG_ADVERTISE: i1:4327
      PICODATA_CONFIG_PARAMETERS: instance.http.advertise=i1:5327
    ports: ["127.0.0.1:4327:4327", "127.0.0.1:5327:5327"]
    volumes: ["i1:/var/lib/picodata"]

  i2:
    <<: *instance
    environment:
      <<: *environment
      PICODATA_INSTANCE_NAME: i2
      PICODATA_FAILURE_DOMAIN: zone=b
      PICODATA_IPROTO_ADVERTISE: i2:3301
      PICODATA_PG_ADVERTISE: i2:4327
      PICODATA_CONFIG_PARAMETERS: instance.http.advertise=i2:5327
    ports: ["127.0.0.1:4328:4327", "127.0.0.1:5328:5327"]
    volumes: ["i2:/var/lib/picodata"]

  i3:
    <<: *instance
    environment:
      <<: *environment
      PICODATA_INSTANCE_NAME: i3
      PICODATA_FAILURE_DOMAIN: zone=c
      PICODATA_IPROTO_ADVERTISE: i3:3301
      PICODATA_PG_ADVERTISE: i3:4327
      PICODATA_CONFIG_PARAMETERS: instance.http.advertise=i3:5327
    ports: ["127.0.0.1:4329:4327", "127.0.0.1:5329:5327"]
    volumes: ["i3:/var/lib/picodata"]

volumes:
  i1:
  i2:
  i3:
