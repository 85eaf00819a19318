package coturn

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/sotto-edge/sotto/control/config"
)

const secret = "a-secret-for-this-case-only"

func convert(t *testing.T, text string) (config.Config, string) {
	t.Helper()
	result, err := Convert("in", []byte(text), Options{})
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load("out", []byte(result.TOML))
	if err != nil {
		t.Fatalf("%v\n%s", err, result.TOML)
	}
	var notes strings.Builder
	for _, n := range result.Notes {
		notes.WriteString(n.Format("in") + "\n")
	}
	return cfg, notes.String()
}

func readGuide(t testing.TB, name string) string {
	text, err := os.ReadFile(filepath.Join("testdata", name+".conf"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestGuides(t *testing.T) {
	for name, want := range map[string]string{
		"synapse":       "turn.example.org :3478 :5349 [] 49152 1200 12 true ipv4 [198.18.0.2/32] 21",
		"nextcloud":     "cloud.example.org :443 :5349 [] 49152 10000 10000 true ipv4 [] 0",
		"bigbluebutton": "bbb.example.org 198.18.0.2:3478 198.18.0.2:443 [198.18.0.2] 32769 10000 10000 true client [198.18.0.0/23 198.18.2.0/24] 17",
	} {
		text := readGuide(t, name)
		cfg, notes := convert(t, text)
		c := cfg.TURN
		got := fmt.Sprintln(c.Realm, c.Listen, c.TLSListen, c.RelayAddresses, c.FirstPort, c.Allocations, c.UserAllocations, c.DisableTCPRelay,
			c.DefaultAddressFamily, c.AllowPeers, len(c.DenyPeers))
		if got != want+"\n" || !slices.Equal(c.Secrets, []string{secret}) || !c.AllowOverridesDeny || !c.DetectTLS || len(c.Warnings()) > 0 {
			t.Errorf("%s: %s%+v", name, got, c)
		}
		options, _ := parse([]byte(text))
		for _, o := range options {
			if readers[o.name] == nil && !strings.Contains(notes, fmt.Sprintf("in:%d: %s: ", o.line, o.name)) {
				t.Errorf("%s: no note on %s", name, o.name)
			}
		}
		if strings.Contains(notes, "unknown") {
			t.Errorf("%s:\n%s", name, notes)
		}
	}
}

func TestOptions(t *testing.T) {
	const tls = "cert=/c\npkey=/k\n"
	listeners := func(c config.Config) any {
		return []any{c.TURN.Listen, c.TURN.AdditionalListen, c.TURN.TLSListen, c.TURN.DisableTransports, c.TURN.DetectTLS}
	}
	addresses := func(c config.Config) any { return []any{c.Media.PublicAddresses, c.TURN.RelayAddresses} }
	credentials := func(c config.Config) any { return []any{c.TURN.Users, c.TURN.Secrets} }
	peers := func(c config.Config) any { return []any{c.TURN.AllowPeers, c.TURN.DenyPeers} }
	limits := func(c config.Config) any { return []int{c.TURN.UserBytes, c.TURN.TotalBytes} }
	alternates := func(c config.Config) any { return []any{c.TURN.Alternates, c.TURN.TLSAlternates} }
	for _, c := range []struct {
		in         string
		show       func(config.Config) any
		want, note string
	}{
		{"no-udp\nno-tcp=off\ntls-listening-port=443", listeners, "[:3478 []  [udp dtls] false]", "in:3: tls-listening-port: not needed"},
		{tls + "no-tcp\nno-dtls", listeners, "[:3478 [] :5349 [tcp dtls] false]", ""},
		{tls + "dtls\nlistening-port=443\ntls-listening-port=443", listeners, "[:443 []  [dtls] true]", "DTLS is off"},
		{"listening-ip=198.18.0.2\nlistening-ip=0.0.0.0\nlistening-ip=2001:db8::2", listeners, "[0.0.0.0:3478 [[2001:db8::2]:3478]  [dtls] false]", ""},
		{"external-ip=198.19.0.9/10.0.0.5\nexternal-ip=198.19.0.10/10.0.0.6", addresses, "[[198.19.0.9] [10.0.0.5]]", "in:2: external-ip: not carried over"},
		{"external-ip=198.19.0.9/10.0.0.5", addresses, "[[198.19.0.9] [10.0.0.5]]", "in:1: external-ip: differs: Sotto relays only from 10.0.0.5"},
		{"external-ip=turn.example.org\nlistening-ip=127.0.0.1\nlistening-ip=10.0.0.5", addresses, "[[turn.example.org] [10.0.0.5]]", ""},
		{readGuide(t, "two-listening-addresses"), addresses, "[[] [198.19.0.2 198.18.0.2]]", "the address that it calls"},
		{"relay-ip=10.0.0.5\nrelay-ip=198.18.0.2\nlistening-ip=198.18.0.3", addresses, "[[] [198.18.0.2 10.0.0.5]]", "in:2: relay-ip: differs"},
		{"listening-ip=198.19.0.2\nlistening-ip=198.18.0.2\nexternal-ip=198.18.0.2", addresses, "[[198.18.0.2] [198.18.0.2]]", "does not relay from 198.19.0.2"},
		{"ebpf-filter\nno-even-port", addresses, "[[] []]", "in:1: ebpf-filter: differs: turn.guard"},
		{"user=ann:old\nuser ann: p\"w\\=#", credentials, `[[ann:p"w\=#] []]`, ""},
		{"user=ann:pw\nstatic-auth-secret=\"" + secret + "\"", credentials, "[[] [" + secret + "]]", "in:1: user: not carried over"},
		{"static-auth-secret=" + secret + " # mine", credentials, "[[] [" + secret + " # mine]]", "part of the value"},
		{"static-auth-secret=short", credentials, "[[] []]", "needs 16 characters"},
		{"realm=x\nStatic_Auth_Secret=" + secret, credentials, "[[] []]", "coturn ignores this spelling of static-auth-secret"},
		{"realm=x\n9f86d081884c7d65", credentials, "[[] []]", "in:2: this line: not carried over"},
		{"denied-peer-ip=10.0.0.1-10.0.0.6", peers, "[[] [10.0.0.1/32 10.0.0.2/31 10.0.0.4/31 10.0.0.6/32]]", "Sotto refuses 10.0.0.0/8"},
		{"allowed-peer-ip=10.0.0.0-10.0.0.255\ndenied-peer-ip=10.0.0.7", peers, "[[10.0.0.0/24] []]", ""},
		{"allow-loopback-peers\ndenied-peer-ip=0.0.0.0-255.255.255.255", peers, "[[::1/128] [0.0.0.0/0]]", ""},
		{"denied-peer-ip=0.0.0.0/1\ndenied-peer-ip=128.0.0.0/2\ndenied-peer-ip=192.0.0.0/8\ndenied-peer-ip=fc00::/7", peers, "[[] [0.0.0.0/1 128.0.0.0/2 192.0.0.0/8 fc00::/7]]", "reserved peers: differs"},
		{"denied-peer-ip=0.0.0.0\nallowed-peer-ip=198.18.0.2", peers, "[[198.18.0.2/32] [0.0.0.0/0 ::/0]]", "in:1: denied-peer-ip: differs: coturn up to 4.19 reads"},
		{"denied-peer-ip=::", peers, "[[] [0.0.0.0/0 ::/0]]", "in:1: denied-peer-ip: differs: coturn up to 4.19 reads"},
		{"denied-peer-ip=::-::1", peers, "[[] [0.0.0.0/0 ::/127]]", "in:1: denied-peer-ip: differs: coturn up to 4.19 reads"},
		{"denied-peer-ip=128.0.0.0-0.0.0.0", peers, "[[] [128.0.0.0/1 ::/0]]", "in:1: denied-peer-ip: differs: coturn up to 4.19 reads"},
		{"denied-peer-ip=8000::-::", peers, "[[] [8000::/1]]", "in:1: denied-peer-ip: differs: coturn up to 4.19 reads"},
		{"denied-peer-ip=0.0.0.0-0.255.255.255", peers, "[[] [0.0.0.0/8]]", ""},
		{"allowed-peer-ip=0.0.0.0", peers, "[[0.0.0.0/32] []]", "in:1: allowed-peer-ip: differs: coturn up to 4.19 reads"},
		{"listening-ip=0.0.0.0", listeners, "[0.0.0.0:3478 []  [dtls] false]", "in:1: listening-ip: differs: Sotto listens on the IPv6 addresses too"},
		{"allowed-peer-ip=127.0.0.1\nallowed-peer-ip=::1", peers, "[[] []]", "in:2: allowed-peer-ip: differs: loopback"},
		{"allowed-peer-ip=0.0.0.0-255.255.255.255", peers, "[[0.0.0.0/0] [127.0.0.0/8]]", "allow-loopback-peers"},
		{"external-ip=198.19.0.9/10.0.0.5\ndenied-peer-ip=10.0.0.0/8", peers, "[[] [10.0.0.0/8]]", "pass its UDP ports as --media-ports"},
		{"external-ip=198.19.0.9/10.0.0.5\ndenied-peer-ip=0.0.0.0/0", peers, "[[allocations] [0.0.0.0/0]]", ""},
		{"total-quota=5", limits, "[0 0]", "in:1: total-quota: differs: one client address gets at most 3 of the 5"},
		{tls + "alternate-server=198.19.0.7\ntls-alternate-server=198.19.0.8", alternates, "[[198.19.0.7:3478] [198.19.0.8:5349]]", "in:4: tls-alternate-server: differs"},
		{tls + "alternate-server=198.19.0.7:443", alternates, "[[198.19.0.7:443] [198.19.0.7:443]]", "full or draining"},
		{"max-bps=1000\nuser-quota=4\nbps-capacity=50000;", limits, "[8000 100000]", "in:1: max-bps: differs"},
	} {
		cfg, notes := convert(t, c.in)
		if got := fmt.Sprint(c.show(cfg)); got != c.want || !strings.Contains(notes, c.note) || strings.Contains(notes, secret) {
			t.Errorf("%q: %s, want %s and the note %q\n%s", c.in, got, c.want, c.note, notes)
		}
	}
}

func TestEncodingsAndLayouts(t *testing.T) {
	text := readGuide(t, "synapse")
	wide := []byte{0xFF, 0xFE}
	for _, u := range utf16.Encode([]rune(text)) {
		wide = append(wide, byte(u), byte(u>>8))
	}
	want, _ := Convert("in", []byte(text), Options{})
	for i, variant := range []string{
		"\uFEFF" + text, string(wide), "# caf\xe9\n" + text, strings.TrimSpace(text), strings.ReplaceAll(text, "=", " = "),
		strings.ReplaceAll(text, "\n", "\r\n"), strings.ReplaceAll(text, "\n", "\r"), strings.ReplaceAll(text, "\n", " \t\n\n  "),
	} {
		if got, err := Convert("in", []byte(variant), Options{}); err != nil || got.TOML != want.TOML {
			t.Errorf("variant %d: %v\n%s", i, err, got.TOML)
		}
	}
}

func TestErrors(t *testing.T) {
	for in, want := range map[string]string{
		"# nothing":                             "sets no coturn option",
		"realm=a\x00":                           "not a text file",
		strings.Repeat("#", MaxSize+1):          "larger than 1 MiB",
		"listening-ip=<IP>\nmin-port=80":        "in:1: listening-ip: \"<IP>\": want an IP address\nin:2: min-port:",
		"denied-peer-ip=10.0.0.9-10.0.0.1":      "ascending range",
		"denied-peer-ip=0.0.0.0-::1":            "ascending range",
		"min-port=60000\nmax-port=50000":        "above max-port",
		"no-udp\nno-tcp":                        "no transport",
		"no-udp=maybe":                          "want no value",
		"user=" + secret:                        "want name:password",
		"static-auth-secret=" + secret + "\xff": "not UTF-8",
	} {
		if _, err := Convert("in", []byte(in), Options{}); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), secret) {
			t.Errorf("%.40q: %v, want %q", in, err, want)
		}
	}
}

// FuzzConvert checks that every result loads.
func FuzzConvert(f *testing.F) {
	for _, name := range []string{"synapse", "nextcloud", "bigbluebutton"} {
		f.Add(readGuide(f, name))
	}
	f.Add("user=a:b\nexternal-ip=198.19.0.9/10.0.0.5\naux-server=[::1]:80\nalternate-server=198.19.0.8\nmax-bps=9\nno-udp\nallow-loopback-peers")
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := Convert("in", []byte(text), Options{}); err == nil {
			convert(t, text)
		}
	})
}

// FuzzParseRange checks that the networks of a range cover it exactly.
func FuzzParseRange(f *testing.F) {
	f.Add([]byte{10, 0, 0, 1, 255, 255, 255, 255})
	f.Add([]byte("0123456789abcdefghijklmnopqrstuv"))
	f.Fuzz(func(t *testing.T, b []byte) {
		next, _ := netip.AddrFromSlice(b[:len(b)/2])
		last, _ := netip.AddrFromSlice(b[len(b)/2:])
		networks, err := parseRange(next.String() + "-" + last.String())
		if err != nil {
			return
		}
		for _, p := range networks {
			if p.Addr() != next || p.Masked() != p || p.Contains(findLastAddress(p).Next()) || !p.Contains(findLastAddress(p)) {
				t.Fatalf("%s after %s", p, next)
			}
			next = findLastAddress(p).Next()
		}
		if next != last.Next() {
			t.Fatalf("%s does not end at %s", networks, last)
		}
	})
}
