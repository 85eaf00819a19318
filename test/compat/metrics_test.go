package compat

import (
	"encoding/pem"
	"errors"
	"fmt"
	"go/ast"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/cilium/ebpf"
	"golang.org/x/crypto/ssh"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/compatlist"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netlab"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// metric is one metric family of one process.
type metric struct {
	process, name, kind, help string
	series                    map[string]bool // label sets, such as {kind="audio",way="slot"}
}

// metrics maps "process name" to a metric.
type metrics map[string]*metric

var (
	// variableLabel matches labels whose values depend on the installation.
	variableLabel = regexp.MustCompile(`\b(version|shard|place|engine|by|dependency)="[^"]*"`)
	labelName     = regexp.MustCompile(`(\w+)=`)
	optional      = regexp.MustCompile(`sotto_(turn_kernel|turn_guard|cluster|cascade)|task="(node_certificate_renewal|shared_state_purge)"`)
	metricName    = regexp.MustCompile(`^sotto_[a-z0-9_]+$`)
	sentence      = regexp.MustCompile(`^[A-Z0-9].* .*\.$`)
)

// add parses the Prometheus text format. It leaves out the metrics of the Go runtime and the process.
func (all metrics) add(process, text string) {
	var m *metric
	for line := range strings.SplitSeq(text, "\n") {
		if rest, ok := strings.CutPrefix(line, "# HELP sotto_"); ok {
			name, help, _ := strings.Cut("sotto_"+rest, " ")
			if m = all[process+" "+name]; m == nil {
				m = &metric{process: process, name: name, help: help, series: map[string]bool{}}
				all[process+" "+name] = m
			}
		} else if strings.HasPrefix(line, "# TYPE sotto_") {
			m.kind = strings.Fields(line)[3]
		} else if strings.HasPrefix(line, "sotto_") {
			series := line[:strings.LastIndexByte(line, ' ')]
			m.series[variableLabel.ReplaceAllString(series, "$1=*")] = true
		}
	}
}

// turnConfig enables TURN on one address.
func turnConfig(engine, address string) string {
	return fmt.Sprintf(`turn.enabled = true
turn.engine = %q
turn.listen = "%s:0"
turn.tls_listen = ""
turn.relay_addresses = [%[2]q]
`, engine, address)
}

// scrapeMetrics starts servers with every optional feature enabled. It reports whether the metrics
// of the eBPF relay, which needs privileges, and of a cluster, which needs PostgreSQL, are included.
func scrapeMetrics(t *testing.T, binary string) (all metrics, complete bool) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	receiver := httptest.NewServer(http.NotFoundHandler())
	defer receiver.Close()
	const sip = `sip = {enabled = true, listen = "127.0.0.1:0", tls_listen = "", first_port = 0, last_port = 0}` + "\n"
	peer := httptest.NewTLSServer(http.NotFoundHandler())
	defer peer.Close()
	shared := lab.TempDir(t) // with the services, which run as other users
	must.Succeed(t, os.Chmod(shared, 0o777))
	roots := filepath.Join(shared, "peers.pem")
	writeFile(t, roots, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: peer.Certificate().Raw})))
	federation := fmt.Sprintf("messaging.federation = true\nkms.peers = ['peer.example=wss://%s']\nkms.peer_roots_file = %q\n", peer.Listener.Addr(), roots)
	connectors := fmt.Sprintf("recording.enabled = true\ncaptions.connector = true\nstreaming.destinations = ['hls=%s']\nstreaming.ingest_listen = %q\n", shared, lab.ReserveAddress(t))
	connectors += fmt.Sprintf("messaging.inbound_listen = %q\n", lab.ReserveAddress(t))
	pilotToken := filepath.Join(shared, "pilot-token")
	writeFile(t, pilotToken, strings.Repeat("t", 16))
	pilot := fmt.Sprintf("kms.pilot_stage = 'group'\nkms.pilot_token_file = %q\nkms.pilot_roots_file = %q\n", pilotToken, roots)
	feedKey := ssh.MarshalAuthorizedKey(must.Get(ssh.NewPublicKey(peer.Certificate().PublicKey))(t))
	updates := fmt.Sprintf("update.feed = '%s/feed.json'\nupdate.keys = [%q]\n", receiver.URL, strings.TrimSpace(string(feedKey)))
	s := startServer(t, lab.Config{Binary: binary, Services: true, TOML: sip + federation + connectors + pilot + updates + turnConfig("batch", "127.0.0.1") + fmt.Sprintf(
		"media.shards = 2\nwebhooks.urls = [%q]\nbackup.keys = [%q]\nbackup.to = [%q]\n",
		receiver.URL, key.Recipient(), shared)})
	must.WaitFor(t, "the metrics of the inbound service", func() bool { return strings.Contains(s.admin.get(t, "/metrics"), "sotto_inbound_") })
	must.WaitFor(t, "the metrics of the captions connector", func() bool { return strings.Contains(s.admin.get(t, "/metrics"), "sotto_captions_") })
	must.WaitFor(t, "the first health check", func() bool { return strings.Contains(s.admin.get(t, "/metrics"), "sotto_dependency_") })
	all = metrics{}
	all.add("serve", s.admin.get(t, "/metrics"))
	all.add("kms", s.kms.get(t, "/metrics"))
	if r := s.identity.request(t, http.MethodGet, "/metrics"); r.status == http.StatusOK {
		all.add("identity", r.body)
	}

	must.WaitFor(t, "the metrics of the streaming connector", func() bool {
		return strings.Contains(s.streaming.get(t, "/metrics"), "sotto_streaming_encoders")
	})
	all.add("streaming", s.streaming.get(t, "/metrics"))

	all.add("turn", scrapeStandby(t, binary))

	var clustered, offloaded bool
	t.Run("cluster", func(t *testing.T) {
		storetest.Need(t)
		cluster, err := lab.Launch(t.Context(), lab.Config{Cluster: true, Binary: binary, Nodes: 1, Services: true})
		if err != nil {
			t.Fatal(err)
		}
		defer cluster.Close()
		_, text, err := cluster.Nodes[0].Request(t.Context(), http.MethodGet, "/metrics", nil)
		if err != nil {
			t.Fatal(err)
		}
		all.add("serve", string(text))
		clustered = true
	})
	t.Run("eBPF", func(t *testing.T) {
		probe, err := ebpf.NewMap(&ebpf.MapSpec{Type: ebpf.LPMTrie, KeySize: 8, ValueSize: 4, MaxEntries: 1, Flags: 1})
		if errors.Is(err, os.ErrPermission) {
			suite.RequireKernel(t, "eBPF", err)
		} else if err != nil {
			t.Fatal(err)
		}
		defer probe.Close()
		inside := netlab.New(t)
		netlab.Join(netlab.End{Namespace: inside, Device: "s0", Addresses: []string{"198.18.1.1/24"}},
			netlab.End{Namespace: netlab.New(t), Device: "c0"})
		s := startServer(t, lab.Config{Binary: binary, Host: inside, TOML: turnConfig("tcx", "198.18.1.1")})
		all.add("serve", s.admin.get(t, "/metrics"))
		offloaded = true
	})
	return all, clustered && offloaded
}

// scrapeStandby returns the metrics that only a relay with a floating address has.
func scrapeStandby(t *testing.T, binary string) string {
	address := lab.ReserveAddress(t)
	file := lab.WriteFile(t, "relay.toml", fmt.Sprintf("server.admin_listen = %q\nturn.floating_address = '198.18.0.100'\n", address)+turnConfig("off", "127.0.0.1"))
	lab.StartProcess(t, nil, exec.Command(binary, "turn", "--admin", "--config", file, "--data", t.TempDir())).AwaitOutput(t, "msg=serving")
	page := newEndpoint(t, "https://"+address, new(net.Dialer).DialContext).get(t, "/metrics")
	return strings.Join(regexp.MustCompile(`(?m)^(# \w+ )?sotto_turn_(standby_|redundant).*$`).FindAllString(page, -1), "\n")
}

func TestMetrics(t *testing.T) {
	binary := currentBinary(t)
	t.Parallel()
	all, complete := scrapeMetrics(t, binary)
	unavailable := func(name string) bool { return !complete && optional.MatchString(name) }
	var current []string
	for _, m := range all {
		for series := range m.series {
			current = append(current, m.process+" "+series+" "+m.kind)
		}
		if !metricName.MatchString(m.name) || !sentence.MatchString(m.help) {
			t.Errorf("%s needs a lower-case name and a sentence of help (see obs.Expose), has %q", m.name, m.help)
		}
		if m.kind == "counter" && !strings.HasSuffix(m.name, "_total") {
			t.Errorf("%s is a counter without the suffix _total; the field of a gauge has the type int (see obs.Expose)", m.name)
		}
	}
	compatlist.Check(t, "metrics.txt", current, unavailable)
	if complete {
		compatlist.CheckReference(t, "metrics.md", formatMetricsReference(all))
	}

	// A metric that only an optional feature registers would otherwise escape the list.
	scraped := strings.Join(current, "\n")
	for _, f := range sources(t) {
		if f.Test {
			continue
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok {
				for _, arg := range call.Args {
					if name := stringLiteral(arg); metricName.MatchString(name) && !strings.Contains(scraped, name) && !unavailable(name) {
						t.Errorf("%s registers %s, which no server exposes: enable its feature in scrapeMetrics", f.Path, name)
					}
				}
			}
			return true
		})
	}
}

// stringLiteral returns the value of a string literal, or "" for any other node.
func stringLiteral(n ast.Node) string {
	if literal, ok := n.(*ast.BasicLit); ok {
		if value, err := strconv.Unquote(literal.Value); err == nil {
			return value
		}
	}
	return ""
}

// metricSections are the sections of the reference. A metric belongs to the longest matching prefix.
var metricSections = []struct{ prefix, title, note string }{
	{"serve sotto_", "Server", ""},
	{"serve sotto_backup_", "Backups", "Present if `backup.to` is set. `place` is the position of the destination in that list, from 1."},
	{"serve sotto_job_", "Periodic jobs", "`task` is `usage_flush` (every minute), `message_retention` and `held_bots` (every hour and every minute, if messaging is on),\n" +
		"`moderators`, `stranded_bots` and `contact_groups` (every hour, 10 minutes and 30 seconds, likewise),\n" +
		"`grant_purge` (every hour), `admin_token_grants` (every minute), `history_retention` (every 10 minutes),\n" +
		"`recording_retention` (if recording is on), `recording_upload` (if `recording.bucket` is set) and, on the members of a\n" +
		"cluster, `shared_state_purge` (every minute) and `node_certificate_renewal` (an hourly check). A KMS on\n" +
		"PostgreSQL serves the metric for its own `shared_state_purge`."},
	{"serve sotto_signaling_", "Signaling", ""},
	{"serve sotto_sfu_", "Media", ""},
	{"serve sotto_sfu_forward_", "Media forwarding", ""},
	{"serve sotto_sfu_transport_", "Media transport", ""},
	{"serve sotto_sfu_socket_", "Media sockets", ""},
	{"serve sotto_sfu_data_", "Data channels", ""},
	{"serve sotto_ice_tcp_", "ICE-TCP", "Present if `media.tcp` is set."},
	{"serve sotto_turn_", "TURN", "Present if `turn.enabled` is set. The `batch`, `kernel` and `guard` metrics are present only while that component runs."},
	{"turn sotto_", "TURN standbys", "Present on a relay that runs alone and has a [floating address](turn-standby.md). A member also has the gossip, link and\n" +
		"join metrics of a cluster."},
	{"serve sotto_webhooks_", "Webhooks", "Present if a receiver is configured."},
	{"serve sotto_sip_", "SIP", "The gateway's metrics are present if `sip.enabled` is set. A separate gateway serves them at `sip.metrics_listen`."},
	{"serve sotto_recording", "Recordings", "Present if `recording.enabled` is set. The connector's metrics are absent if `recording.connector` is false."},
	{"serve sotto_stream_link_", "Links to streaming connectors", ""},
	{"serve sotto_inbound_", "Incoming webhooks and mail", "Present if the inbound service runs. A service on another machine serves these at `/metrics` on `ops.sock`."},
	{"serve sotto_captions_", "Captions connector", "Present if `captions.connector` is set. A separate connector serves these at `/metrics` on `captions.sock`."},
	{"serve sotto_messaging_", "Messaging", "Present if messaging is on."},
	{"serve sotto_cluster_", "Cluster", "Present on the members of a [cluster](../operate/cluster.md)."},
	{"serve sotto_cascade_", "Meetings on several nodes", "Present on the members of a cluster."},
	{"kms ", "Key service", "The KMS process serves these at `/metrics` on its operator socket, `ops.sock`."},
	{"identity ", "Identity service", "The identity service serves these at `/metrics` on its operator socket, `admin.sock`."},
	{"streaming ", "Streaming connector", "The connector serves these at `/metrics` on its operator socket, `streaming.sock`. Those of encoders are present if `streaming.ingest_listen` is set."},
}

func formatMetricsReference(all metrics) string {
	rows := make([]string, len(metricSections))
	for _, key := range slices.Sorted(maps.Keys(all)) {
		section, longest := 0, 0
		for i, s := range metricSections {
			if strings.HasPrefix(key, s.prefix) && len(s.prefix) > longest {
				section, longest = i, len(s.prefix)
			}
		}
		m := all[key]
		var labels []string
		for _, l := range labelName.FindAllStringSubmatch(slices.Min(slices.Collect(maps.Keys(m.series))), -1) {
			if l[1] != "le" {
				labels = append(labels, l[1])
			}
		}
		name := m.name
		if len(labels) > 0 {
			name += "{" + strings.Join(labels, ",") + "}"
		}
		rows[section] += fmt.Sprintf("| `%s` | %s | %s |\n", name, m.kind, compatlist.EscapeMarkdown(m.help))
	}
	var b strings.Builder
	b.WriteString("# Metrics reference\n\n" +
		"`sotto serve` exposes Prometheus metrics at `/metrics` on `server.admin_listen`. Counters start at zero\n" +
		"when the process starts. The standard `go_*` and `process_*` metrics are exposed too, and are not listed.\n")
	for i, s := range metricSections {
		if rows[i] != "" {
			fmt.Fprintf(&b, "\n%s\n\n| Metric | Type | Description |\n|---|---|---|\n%s", strings.TrimSpace("## "+s.title+"\n\n"+s.note), rows[i])
		}
	}
	return b.String()
}
