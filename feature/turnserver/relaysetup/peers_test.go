package relaysetup

import (
	"fmt"
	"io"
	"net/netip"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn/coturn"
)

func TestPeersAfterImport(t *testing.T) {
	m := turnserver.Machine{Local: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/8"), netip.MustParsePrefix("10.0.0.2/24")}}
	m.Relay4, m.Public4 = netip.MustParseAddr("10.0.0.2"), netip.MustParseAddr("203.0.113.5")
	const denyLAN, denyAll = "denied-peer-ip=10.0.0.0/8\n", "denied-peer-ip=0.0.0.0/0\n"
	const pair, host = "external-ip=203.0.113.5/10.0.0.2", "allowed-peer-ip=10.0.0.2"
	const narrowed, onlyMedia = "self:10000 10.0.0.2:10000", "UDP 10000 of 10.0.0.2, 203.0.113.5\n"
	for _, c := range []struct{ options, ports, entries, report string }{
		{pair, "", "self:10000", onlyMedia},
		{pair, "10000", "self:10000", onlyMedia},
		{pair, "none", "", "no other service"},
		{denyLAN, "", narrowed, onlyMedia},
		{denyLAN, "10000", narrowed, onlyMedia},
		{denyLAN + pair, "10000", narrowed, onlyMedia},
		{denyLAN + host, "", narrowed, onlyMedia},
		{denyLAN + host, "10000", narrowed, onlyMedia},
		{denyLAN + host + "\nallowed-peer-ip=10.0.0.3", "none", "10.0.0.3/32", "closes 10.0.0.2\n"},
		{"allowed-peer-ip=10.0.0.0/24", "10000", "10.0.0.0/24 self:10000", "EVERY port of 10.0.0.2,"},
		{"allow-loopback-peers", "none", "127.0.0.0/8 ::1/128", "EVERY port of 127.0.0.1,"},
		{"denied-peer-ip=10.0.0.2", "10000", "self:10000 203.0.113.5:10000", "UDP 10000 of 203.0.113.5\n"},
		{denyAll, "10000", narrowed, onlyMedia},
		{denyAll + host, "10000", narrowed + " allocations", onlyMedia},
		{denyAll + pair, "", narrowed + " allocations", onlyMedia},
	} {
		imported := must.Get(coturn.Convert("in", []byte(c.options), coturn.Options{}))(t)
		p := plan{file: must.Get(tomledit.Parse([]byte(imported.TOML)))(t)}
		must.Succeed(t, p.validate())
		for run := range 2 {
			var report strings.Builder
			p.isImported = run == 0
			p.Config = Config{MediaPorts: strings.Fields(c.ports), Stderr: &report}
			must.Succeed(t, p.selectPeers(m, []mediaServer{{description: "Jitsi Videobridge", ports: "10000"}}))
			if got := strings.Join(p.relay.TURN.AllowPeers, " "); got != c.entries || !strings.Contains(report.String(), c.report) {
				t.Errorf("%q, run %d: entries %q, report:\n%s", c, run, got, &report)
			}
		}
	}
}

func TestUnknownMediaPortsAreNotOpened(t *testing.T) {
	m := turnserver.Machine{Local: []netip.Prefix{netip.MustParsePrefix("10.0.0.2/24")}}
	m.Relay4 = netip.MustParseAddr("10.0.0.2")
	janus := findMediaServers(fstest.MapFS{janusFile: {}})
	for _, c := range []struct {
		coturn, ports string
		servers       []mediaServer
		asks          bool
	}{
		{"", "", janus, true},
		{"", "none", janus, false},
		{"realm=x", "", janus, true},
		{"", "", nil, false},
		{"realm=x", "", nil, true},
		{"realm=x", "none", nil, false},
		{"external-ip=203.0.113.5/10.0.0.2\ndenied-peer-ip=10.0.0.0/8", "", nil, true},
		{"allowed-peer-ip=10.0.0.2", "", nil, true},
		{"allowed-peer-ip=10.0.0.2", "none", nil, false},
	} {
		text := fmt.Sprintf(newConfig, "turn.example.org")
		if c.coturn != "" {
			text = must.Get(coturn.Convert("in", []byte(c.coturn), coturn.Options{}))(t).TOML
		}
		p := plan{Config: Config{MediaPorts: strings.Fields(c.ports), Stderr: io.Discard}, isImported: c.coturn != ""}
		p.file = must.Get(tomledit.Parse([]byte(text)))(t)
		must.Succeed(t, p.validate())
		err := p.selectPeers(m, c.servers)
		if asks := err != nil && strings.Contains(err.Error(), "--media-ports"); asks != c.asks || !asks && (err != nil || len(p.relay.TURN.AllowPeers) > 0) {
			t.Errorf("%+v: error %v, entries %q", c, err, p.relay.TURN.AllowPeers)
		}
	}
}
