# See docs/operate/kubernetes.md. url, image.repository and backup are required, and domain unless accounts are off.

url: ""      # such as https://meet.example.org
domain: ""   # of your users' email addresses; it cannot be changed later

program: sotto   # of the image; sotto-edge needs accounts: false, and runs only core

image:
  repository: ""
  tag: ""    # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

# Hourly backups of core, kms, identity and sip. The Secret of each needs a file backup-credentials with
# the bucket's ID:SECRET. A component with a destination in its own config, args or env keeps that.
backup:
  enabled: true   # false declines backups
  key: ""         # a public key (age1…) from age-keygen
  to: ""          # such as https://s3.example.net/backups/sotto
  keepDays: 21

tls:
  secretName: ""     # a kubernetes.io/tls Secret for url; empty: ACME
  privateCA: false   # that Secret's ca.crt issued the certificate

# The load balancer for HTTPS. Media goes straight to the nodes.
service:
  type: LoadBalancer
  port: 443
  annotations: {}

# How the pods that carry media find their machine's public address behind a NAT, as in most clouds:
# ExternalIP (from the API server, with a ClusterRole), or stun:HOST. Empty: only interface addresses.
publicAddress: ""

priorityClassName: ""   # of all pods; a component's own priorityClassName takes precedence
logFormat: json
storageClass: ""

# How the pods of each component are spread: required or preferred.
spread:
  machines: ""       # empty: required, unless the installed release only prefers it
  zones: preferred   # required needs topology.kubernetes.io/zone on the nodes

core:
  replicas: 3
  # Ports on each Kubernetes node. port is TCP for HTTPS and UDP for media.
  port: 8443
  adminPort: 8444
  clusterPort: 8445
  adminAddress: 127.0.0.1   # 0.0.0.0 lets Prometheus scrape; restrict it with server.admin_allow
  drainSeconds: 120         # time for moving meetings before a pod stops
  zoneLookup: false         # before Kubernetes 1.35: ask the API server for the zone, with a ClusterRole
  kernelForwarding: false   # forward media and TURN with eBPF; adds BPF, NET_ADMIN and PERFMON
  # Further keys of the configuration file by table, such as {turn: {enabled: true}}.
  config: {}
  env: []
  storage: 10Gi
  resources: {}   # empty: requests of 500m and 512Mi
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}

accounts: true   # false: no key service and no identity service

kms:
  replicas: 2
  args: []   # further flags of `sotto kms serve`
  env: []
  storage: 2Gi
  resources: {}   # empty: requests of 100m and 256Mi
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}

identity:
  replicas: 2
  args: []   # further flags of `sotto identity serve`
  env: []
  storage: 2Gi
  resources: {}   # empty: requests of 100m and 256Mi
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}

# Each of these needs a Secret, and also takes env, resources (default: requests of 500m and 512Mi),
# nodeSelector, tolerations and podAnnotations. image is a full reference, with a tag.
sip:
  enabled: false
  replicas: 2
  config: {}   # keys of the configuration file by table, such as {sip: {language: ja}}
  storage: 2Gi

content:
  enabled: false
  replicas: 2
  image: ""   # with the converters of previews
  args: []    # further flags of `sotto content serve`; /run/roots has identity.crt
  storage: 2Gi

inbound:
  enabled: false
  replicas: 2
  url: ""             # of incoming webhooks, such as https://hooks.example.org; required
  tlsSecretName: ""   # a kubernetes.io/tls Secret for that name; required
  smtp: false         # also receive mail for spaces, on port 25 of the Service
  service:
    type: LoadBalancer
    port: 443
    annotations: {}
  resources: {}   # empty: requests of 100m and 256Mi
  storage: 2Gi

recorder:
  enabled: false
  replicas: 2
  image: ""      # with ffmpeg, to make videos
  args: []
  storage: 10Gi   # holds the recording that is being rendered

streaming:
  enabled: false
  replicas: 2
  image: ""    # with ffmpeg; required
  config: {}   # such as {streaming: {destinations_file: /run/secret/destinations}}
  storage: 2Gi

captions:
  enabled: false
  replicas: 2
  storage: 2Gi
