package coturn

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// C14: the import explains each option of coturn.
func TestEveryOptionIsKnown(t *testing.T) {
	options := must.Get(parse(must.Get(os.ReadFile("testdata/options.txt"))(t)))(t)
	if len(options) < 150 {
		t.Fatalf("only %d options", len(options))
	}
	for _, o := range options {
		if !isKnown(o) {
			t.Errorf("%s is neither carried over nor explained", o.name)
		}
	}
}

func TestReportListsPorts(t *testing.T) {
	const tls = "cert=/c\npkey=/k\n"
	old, current := Version{4, 6}, Version{4, 19}
	for _, c := range []struct {
		version  Version
		in, want string
	}{
		{current, tls, ""},
		{current, tls + "dtls", ""},
		{current, "no-tcp-relay=off\nmin-port=50000", "-TCP 50000-65535"},
		{current, "multiplex-peer\nrelay-threads=4", "+UDP 49152-65535 -UDP 3480-3487"},
		{current, "multiplex-peer\nmultiplex-peer-port=4000", "+UDP 49152-65535 -UDP 4000 and up (two for each CPU)"},
		{current, "stun-only", "+UDP 49152-65535"},
		{current, "no-udp-relay\nmax-port=50000", "+UDP 49152-50000"},
		{current, tls + "tcp-proxy-port=5555", "+TCP 3478 +TCP 5349 -TCP 5555"},
		{current, tls + "dtls\nno-udp\nlistening-port=443\ntls-listening-port=443", "-UDP 443"},
		{current, tls + "no-tcp\naux-server=198.18.0.2:80", "-TCP 80"},
		{current, "rfc5780\nalt-listening-port=4000", "-TCP 4000 -UDP 4000"},
		{current, "prometheus\nweb-admin\ncli-password=x", "-TCP 8080 -TCP 9641"},
		{current, "prometheus=off\ncli\ncli-password=x\ncli-port=23", "-TCP 23"},
		{old, tls, "-TCP 3479 -TCP 5350 -UDP 3479 -UDP 5350"},
		{old, "no-rfc5780\ncli-password=x", "-TCP 5766"},
		{old, "listening-ip=198.18.0.2\ncli-password=x\nno-cli", ""},
		{old, "external-ip=198.19.0.9", ""},
	} {
		var changes []string
		for _, n := range must.Get(Convert("in", []byte("no-tcp-relay\n"+c.in), Options{Version: c.version}))(t).Notes {
			if sign := map[Kind]string{PortOpens: "+", PortCloses: "-"}[n.Kind]; sign != "" {
				name, _, _ := strings.Cut(n.Reason, ",")
				changes = append(changes, sign+name)
			}
		}
		if slices.Sort(changes); strings.Join(changes, " ") != c.want {
			t.Errorf("%q in %s: %q, want %q", c.in, c.version, changes, c.want)
		}
	}
}

func TestDefaultsFollowTheVersion(t *testing.T) {
	for _, c := range []struct {
		version, in   string
		dtls, classic bool
	}{
		{"", "", false, false},
		{"", "dtls\nstun-backward-compatibility", true, true},
		{"", "rfc3489-compatibility", false, true},
		{"4.5.2-3", "", true, true},
		{"4.6.1", "", true, true},
		{"4.6.1", "no-dtls\nno-stun-backward-compatibility", false, false},
		{"4.6.1", "no-stun", true, false},
		{"4.7", "", true, false},
		{"4.15.0", "stun-backward-compatibility", true, true},
		{"4.16.0", "stun-backward-compatibility", true, false},
		{"4.17.0", "", false, false},
		{"4.19.2", "dtls\nrfc3489-compatibility", true, true},
		{"4.19.2", "dtls=off\nrfc3489-compatibility=off", false, false},
		{"5.0", "", false, false},
	} {
		var options Options
		if c.version != "" {
			must.Succeed(t, options.Version.UnmarshalText([]byte(c.version)))
		}
		result := must.Get(Convert("in", []byte("cert=/c\npkey=/k\n"+c.in), options))(t)
		got := must.Get(config.Load("out", []byte(result.TOML)))(t).TURN
		if got.Serves("dtls") != c.dtls || got.ClassicSTUN != c.classic {
			t.Errorf("%q in %q: DTLS %t, classic STUN %t", c.in, c.version, got.Serves("dtls"), got.ClassicSTUN)
		}
		for _, option := range []string{VersionOption, "dtls", "classic STUN"} {
			if c.in == "" && !slices.ContainsFunc(result.Notes, func(n Note) bool { return n.Option == option && n.Kind == Assumed }) {
				t.Errorf("%q: no note on %s", c.version, option)
			}
		}
	}
	for _, text := range []string{"", "4", "four", "4.x", "0.0"} {
		if new(Version).UnmarshalText([]byte(text)) == nil {
			t.Errorf("%q is accepted as a version", text)
		}
	}
}
