# With false, the chart renders nothing. A parent chart can name it in `condition`.
enabled: true

# Replace "pando" in the names and labels of the objects, or their whole name. They cannot change after the installation.
nameOverride: ""
fullnameOverride: ""
# Labels of all objects and pods.
commonLabels: {}

# Number of servers: 1, 3, 5, 7 or 9. Change it only with `helm upgrade`, not with `kubectl scale`: the
# chart's hooks remove servers from the ensemble before their pods are deleted, and make new servers voters.
replicas: 3

# Number of servers that form the ensemble at the very first start; the others join it. Never raise it
# later. If you reduce `replicas` below it, reduce it, too.
initialReplicas: 3

# Id of the ensemble, in quotes: 16 hexadecimal digits, as `pando status` or `openssl rand -hex 8` prints them. If it is empty,
# `helm install` on new volumes chooses one and founds the ensemble. In all other cases, such as under Argo CD, new servers
# wait for one `pando bootstrap` (docs/kubernetes.md).
clusterId: ""

# `pando init --kubernetes` writes these two values, and the Secrets NAME-init-* (docs/production.md).
init:
  # Take the certificate and the administrator from those Secrets, whatever tls.enabled and admin.existingSecret say, and run the
  # pod NAME-admin for `pando add-app` and the like.
  enabled: false
  # The id that the certificates name. Unlike clusterId, it lets `helm install` on new volumes found the ensemble.
  clusterId: ""

# Makes the servers part of an ensemble that runs elsewhere, such as in a chart of ZooKeeper (docs/migration.md). It needs
# clusterId and admin.existingSecret.
join:
  # Id of the first pod. Choose one above those of the ensemble. With any other than 1, the release never founds an ensemble.
  # It cannot change after the installation.
  firstId: 1
  # HOST:PORT of each server of that ensemble, as in the column PEERS AT of `pando member ls`.
  servers: []
  # Where those servers are, as in networkPolicy.clients. They can reach the peer port.
  from: []
  # Until this is true, the pods serve clients but do not vote. The upgrade that sets it gives them their votes, and removes
  # all other members. `servers` and `from` then have no effect.
  takeOver: false

image:
  repository: pando
  # Default: the chart's appVersion.
  tag: ""
  # sha256:…, which wins over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# DNS domain of the cluster.
clusterDomain: cluster.local

# Flags of pandod by name (docs/configuration.md), such as `zookeeper-words: [srvr, mntr]` or `max-tree-bytes: 512Mi`.
# They override what the values below set. The chart manages the ids, the data directory, the members and the three main ports.
config:
  log-format: json

# Added to the container of each server, as Kubernetes spells them. Arguments and variables can refer to $(POD_NAME).
extraArgs: []
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
# Further containers in the pod of each server. Its volume is named `data`. The init containers also run before a restore from a path.
sidecars: []
initContainers: []

# Of all pods. null removes a field: on OpenShift, which assigns the ids, remove runAsUser, runAsGroup and fsGroup.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Of all pods. Pando does not use the Kubernetes API.
serviceAccount:
  create: false
  # Default: the name of the StatefulSet if it is created, and otherwise the namespace's default account.
  name: ""
  annotations: {}
  # Mount its token into the servers' pods.
  automountToken: false

# TLS on all ports.
# docs/by-hand.md lists the names for which the certificate must be valid.
tls:
  enabled: false
  # All ports also take plaintext, from anyone. Set it for the upgrade that enables TLS, and remove it in
  # the next one (docs/by-hand.md).
  optional: false
  # Require client certificates that are signed by the CA.
  clientCertificates: true
  # Secret with tls.crt, tls.key and ca.crt. If empty, cert-manager creates it, or, without cert-manager,
  # the chart itself at installation, together with a certificate for clients.
  existingSecret: ""
  # Further DNS names and IP addresses in the certificate, such as those of a load balancer.
  extraNames: []
  certManager:
    enabled: false
    # The issuer must include ca.crt in its Secrets.
    issuer:
      name: pando-ca
      kind: Issuer
    duration: 2160h
    renewBefore: 720h

# Administrators of the ensemble (docs/security.md). Without a Secret, everyone who can reach the client port
# is an administrator. With a Secret and TLS, a new ensemble has a closed root, unless config.closed-root is off.
admin:
  # Secret with two keys: `super-digest`, the USER:HASH of the superuser for pandod, and `credentials`, the
  # line digest:USER:PASSWORD with which the chart's jobs, and `pando` in a server's pod, authenticate.
  existingSecret: ""
  # Identities of further administrators, each SCHEME:ID.
  identities: []

# Write denied calls and administrators' calls to the pods' logs, as JSON lines.
auditLog:
  enabled: false

# A port for ZooKeeper clients (docs/zookeeper.md): 7403, or 7404 with TLS if tls.enabled.
zookeeper:
  enabled: false
  # With TLS, also keep 7403, for the clients of `pando add-app --password`.
  plaintext: false

# SASL for ZooKeeper clients (docs/security.md). The servers follow changes of the Secrets without a restart.
sasl:
  # Secret with the key `users`: one USER:PASSWORD on each line, or ZooKeeper's JAAS file.
  usersSecret: ""
  # Secret with the keys `keytab`, for all names under which clients reach the servers, and `krb5.conf`.
  kerberosSecret: ""
  # What to remove from a client's principal: host, realm, or both.
  strip: []
  # Users who bypass all ACLs. Needs admin.existingSecret.
  superUsers: []
  # Refuse clients that have not authenticated, also on the client port. Needs admin.existingSecret.
  required: false

# Volume of each server. docs/kubernetes.md explains how to grow the volumes later.
persistence:
  size: 10Gi
  # Default: the cluster's default class.
  storageClassName: ""
  # Of the claims. Like the other two values, they cannot change in an ordinary upgrade.
  annotations: {}

# A server keeps the whole tree in memory. The memory limit sets the default of the flag max-tree-bytes.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 2Gi

# How long a server goes on serving after its pod is told to stop. This spaces out the restarts for clients that use the pods'
# names (docs/kubernetes.md). Default: 20 with init.enabled, and otherwise 0.
stopDelaySeconds: null

# Never put two servers on one node: a pod waits until a node without a server can take it (docs/kubernetes.md).
oneServerPerNode: false
# Topology spread constraints. The chart adds the label selector of the servers. Each can also have maxSkew (default: 1),
# nodeTaintsPolicy (default: Honor) and minDomains. With DoNotSchedule, a pod whose volume is on a crowded node stays pending.
topologySpread:
  - topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
  - topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

jobs:
  # Of the pods of all jobs and of `helm test`, for example to keep out the sidecar of a mesh.
  podAnnotations: {}

# Service for clients. It includes only ready pods.
service:
  type: ClusterIP
  ports:
    client: 7400
    # Such as 2181. With 0, it is the port of the pods: 7403, or 7404 with TLS.
    zookeeper: 0
  annotations: {}

# The servers can always reach each other, and the chart's jobs can always reach the servers.
networkPolicy:
  enabled: true
  # Who can reach the client port, and the ZooKeeper port.
  clients:
    - podSelector: {}
  # Who can reach the HTTP port, for example to scrape metrics. The release's own pods always can.
  metrics:
    - namespaceSelector: {}

# The web page and HTTP API of docs/console.md. Each caller signs in with its own credentials.
console:
  enabled: false
  readOnly: true
  # Names by which it is reached, such as that of an Ingress, besides those of its Service and localhost.
  hosts: []
  # Who can reach it, as in networkPolicy.clients. `kubectl port-forward` always can.
  clients: []
  # With tls.enabled: its own Secret with tls.crt, tls.key and ca.crt, for HTTPS and as a client. Default: the servers'.
  tlsSecret: ""
  # With tls.clientCertificates: its callers need no certificate, although the servers' other clients do.
  admitAnyone: false
  # An Ingress for `hosts`. `clients` must admit its controller.
  ingress:
    enabled: false
    className: ""
    annotations: {}
    # Secret with the certificate that the controller presents.
    tlsSecret: ""

# The hooks that adapt the members of the ensemble to `replicas`.
resize:
  timeoutSeconds: 280
  # Upgrade although a server is down, or the hook cannot ask the servers. The restarts may then interrupt the ensemble.
  allowUnavailable: false

# For the Prometheus operator, and for a Grafana that loads dashboards from ConfigMaps.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
prometheusRule:
  enabled: false
  labels: {}
dashboards:
  enabled: false
  labels:
    grafana_dashboard: "1"

# A CronJob of `pando backup`, which saves a backup, verifies it, and deletes those that are no longer needed.
backup:
  enabled: false
  schedule: "17 3 * * *"
  # s3://BUCKET/FOLDER in `objectStorage`, with a folder for each release. If empty, backups go to the volume of `persistence`.
  url: ""
  # Keep this many of the newest backups, and also the last one of this many days, weeks and months (in UTC).
  keep: 7
  keepDaily: 0
  keepWeekly: 0
  keepMonthly: 0
  # Age of the last good backup, such as 3h, above which PandoBackupOverdue fires. Default: two hours more than a day, a
  # week or a month, whichever covers the schedule.
  maxAge: ""
  persistence:
    # An existing claim. If empty, the chart creates one, which outlives the release.
    existingClaim: ""
    size: 10Gi
    storageClassName: ""
    # With init.enabled: mount the volume in a pod NAME-backups, and not in NAME-admin, which can then run on any node.
    ownPod: false

# Starts a new release with the data of a backup. It never replaces existing data.
restore:
  # s3://BUCKET/FILE in `objectStorage`, https://…, http://…, pvc://CLAIM/FILE, or a path in `extraVolumeMounts`.
  from: ""
  # Last known revision of the lost ensemble, for the cases that docs/backups.md lists.
  above: 0

# A server with the protocol of S3, for backup.url and restore.from.
objectStorage:
  # Its URL, without the bucket.
  endpoint: ""
  region: ""
  # Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  existingSecret: ""
  # Instead of a Secret, use the credentials that the cloud gives to `serviceAccount`.
  workloadIdentity: false
  # Secret with ca.crt, if the server's certificate is not from a public CA.
  caSecret: ""
  # Flags of rclone by name, such as `s3-provider: AWS` or `s3-server-side-encryption: AES256`.
  options: {}
  # An image with a shell and rclone.
  image: rclone/rclone:1.73.3
