# See docs/operate/turn.md. image.repository and secretName are required.

image:
  repository: ""
  tag: ""    # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

secretName: ""   # a Secret whose key "secrets" has the shared secrets, one per line

tls:
  secretName: ""   # a kubernetes.io/tls Secret; empty: no TLS and no DTLS
  port: 5349

# One relay runs on each selected node, on the node's own addresses. Ports must be 1024 or higher.
nodeSelector: {}
tolerations: []
port: 3478
adminPort: 8446
adminAddress: 127.0.0.1   # 0.0.0.0 lets Prometheus scrape; restrict it with server.admin_allow

# Behind a NAT, as in most clouds: stun:HOST, or for a single node its public address or name.
publicAddress: ""

# Calls over UDP survive the replacement of a pod, because its data is in a directory on the node.
# An init container runs as root to give that directory to the relay's user.
keepAllocations: true   # false: an emptyDir, for nodes on which pods may not write
dataPath: ""            # default: /var/lib/sotto-turn-pods/NAMESPACE/RELEASE

kernelForwarding: true   # relay with eBPF; adds BPF, NET_ADMIN and PERFMON
                         # before Linux 6.6, also set config.turn.engine to tcx

# Further keys of the configuration file by table, such as {turn: {allow_peers: [10.1.0.0/16]}}.
config:
  turn:
    user_allocations: 500
  log:
    format: json

resources:
  requests: {cpu: 100m, memory: 128Mi}
priorityClassName: ""
podAnnotations: {}
