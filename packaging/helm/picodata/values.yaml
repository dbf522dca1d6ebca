image:
  # Where you have pushed the image of the Dockerfile. Required.
  repository: ""
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# A Secret with the keys "cookie" and "admin-password". Required. You make it, so that no upgrade or removal of the chart changes it.
secretName: ""

# Three are the least that survive the loss of one. Expel instances before you lower it.
replicas: 3
# Instances that hold the same rows. Fixed when the cluster begins.
replicationFactor: 3
# false lets instances share a node, as for a trial on one machine: the loss of that node may then take all copies.
onePerNode: true

# For rows and indexes. The container needs twice as much plus 256 MiB (docs/operate/sizing.md).
# Empty: the instance derives it from resources.limits.memory, which must then be set.
memtxMemory: 1G
resources:
  requests:
    cpu: "1"
    memory: 2304Mi
  limits:
    memory: 2304Mi

storage:
  size: 10Gi
  # Empty: the default class.
  className: ""

# The configuration file, for what the chart does not set: backups, TLS, the audit log.
config:
  instance:
    # Backups survive the volume only elsewhere: s3://BUCKET/PREFIX.
    backup_dir: /var/lib/picodata/backup

# As in a pod's definition: keys of an object storage, certificates.
env: []
volumes: []
volumeMounts: []
podAnnotations: {}
nodeSelector: {}
tolerations: []

clusterDomain: cluster.local
