package relaysetup

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/control/config"
)

func TestSettings(t *testing.T) {
	const want = `
# Synapse: put this into homeserver.yaml, and restart Synapse.
turn_uris:
  - "turn:t.example:3478?transport=udp"
  - "turn:t.example:3478?transport=tcp"
  - "turns:t.example:5349?transport=tcp"
turn_shared_secret: "a'b\"c\\$"
turn_user_lifetime: 86400000

# Nextcloud Talk: run this in Nextcloud's directory.
sudo -u www-data php occ talk:stun:add 't.example:3478'
sudo -u www-data php occ talk:turn:add turn 't.example:3478' udp,tcp --secret='a'\''b"c\$'
sudo -u www-data php occ talk:turn:add turns 't.example:5349' tcp --secret='a'\''b"c\$'

-- Jitsi: replace these two settings in your site's file in /etc/prosody/conf.avail, and restart Prosody.
external_service_secret = "a'b\"c\\$"
external_services = {
  { type = "stun", host = "t.example", port = 3478 },
  { type = "turn", host = "t.example", port = 3478, transport = "udp", secret = true, ttl = 86400, algorithm = "turn" },
  { type = "turn", host = "t.example", port = 3478, transport = "tcp", secret = true, ttl = 86400, algorithm = "turn" },
  { type = "turns", host = "t.example", port = 5349, transport = "tcp", secret = true, ttl = 86400, algorithm = "turn" },
}
`
	relay := config.Default().TURN
	if diff := cmp.Diff(want, formatSettings("", "t.example", `a'b"c\$`, listEndpoints(relay, true))); diff != "" {
		t.Error(diff)
	}
	relay.Listen, relay.TLSListen, relay.DetectTLS, relay.DisableTransports = ":443", "", true, []string{"udp"}
	got := formatSettings("synapse", "2001:db8::1", "s", listEndpoints(relay, true))
	if !strings.Contains(got, "turns:[2001:db8::1]:443?") || strings.Contains(got, "udp") || strings.Contains(got, "Jitsi") {
		t.Errorf("with one TCP port:%s", got)
	}
}

func TestAddressesOfTheName(t *testing.T) {
	local := []netip.Prefix{netip.MustParsePrefix("10.0.0.5/8"), netip.MustParsePrefix("2001:db8::5/64")}
	for records, want := range map[string][2]bool{ // own, forwarded
		"127.0.1.1": {}, "::ffff:10.0.0.5": {}, "203.0.113.5": {false, true},
		"2001:db8::6 2001:db8::5": {true, false}, "2001:db8::5 203.0.113.5": {true, true},
	} {
		var found []netip.Addr
		for text := range strings.FieldsSeq(records) {
			found = append(found, netip.MustParseAddr(text))
		}
		if own, forwarded := classifyAddresses(found, local); [2]bool{own.IsValid(), forwarded.IsValid()} != want {
			t.Errorf("%s: own %s, forwarded %s", records, own, forwarded)
		}
	}
}

const bridgeFile, janusFile = "etc/jitsi/videobridge/jvb.conf", "etc/janus/janus.jcfg"

func TestMediaServerPorts(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{bridgeFile, "http-servers { public { port = 9090 } }", "10000"},
		{bridgeFile, "ice {\n udp {\n  # port = 1\n  port = 10001\n }\n tcp {\n port = 443 } }", "10001"},
		{bridgeFile, "# videobridge.ice.udp.port=1\nvideobridge.ice.udp.port=10002", "10002"},
		{bridgeFile, "ice { udp { port = 1 } }\nice { udp { port = 2 } }\nice.udp.port = \"3\" // ice.udp.port = 4", "3"},
		{bridgeFile, "url = \"http://a/*\", udp { a = 1, port = 5, mapped-port = 6 }", "5"},
		{bridgeFile, "ice.udp.port = 1\ninclude \"custom.conf\"\ninclude \"missing.conf\"", "10003"},
		{bridgeFile, "include required(file(\"/etc/jitsi/videobridge/custom.conf\"))", "10003"},
		{bridgeFile, "include \"custom.conf\"\nice.udp.port = 1\n# include \"custom.conf\"", "1"},
		{bridgeFile, "ice.udp.port = 1\ninclude \"jvb.conf\"\ninclude \"jvb.conf\"", "1"},
		{bridgeFile, "ice.udp.port = 1\nice.udp.port = ${?JVB_PORT}", ""},
		{janusFile, "/* old:\nrtp_port_range = \"1024-65535\"\n*/", ""},
		{janusFile, "/*\nrtp_port_range = \"1024-65535\"\n*/ rtp_port_range = \"1-2\"", "1-2"},
		{janusFile, "# plugins/*\npath = \"a/*\"\nrtp_port_range = \"1-2\"\n/* end */", "1-2"},
		{janusFile, `media: { rtp_port_range = "20000-20100" }`, "20000-20100"},
		{janusFile, "\t#rtp_port_range = \"20000-40000\"", ""},
	} {
		got := findMediaServers(fstest.MapFS{c.file: {Data: []byte(c.text)}, "etc/jitsi/videobridge/custom.conf": {Data: []byte("ice.udp.port = 10003")}})
		if len(got) != 1 || got[0].ports != c.want {
			t.Errorf("%q: got %v, want %s", c.text, got, c.want)
		}
	}
}

func TestLegacyPropertyOverridesTheBridgesPort(t *testing.T) {
	const key = "org.jitsi.videobridge.SINGLE_PORT_HARVESTER_PORT"
	got := findMediaServers(fstest.MapFS{
		bridgeFile: {Data: []byte("ice.udp.port = 1")},
		"etc/jitsi/videobridge/sip-communicator.properties": {Data: []byte(key + "=2\n#" + key + "=3\n")},
	})
	if len(got) != 1 || got[0].ports != "2" {
		t.Errorf("got %v", got)
	}
}

const execStart = "{ path=/usr/bin/turnserver ; argv[]=/usr/bin/turnserver -c /etc/t.conf --pidfile= --static-auth-secret=s -uann:p $MORE ; pid=0 }"

func TestCoturnCommandLine(t *testing.T) {
	if got := fmt.Sprintln(parseCommandLine(execStart)); got != "/etc/t.conf [--static-auth-secret -u $MORE]\n" {
		t.Error(got)
	}
}

func FuzzParsers(f *testing.F) {
	for _, seed := range []string{execStart, "argv[]=x - -c", "Turn.Example.", "fe80::1%'", `rtp_port_range="1-2" udp.port=3`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if file, _ := parseCommandLine(text); file == "" {
			t.Error("no file")
		}
		if host, _ := normalizeHost(text); strings.ContainsAny(host, "'\"\\ \n;/") {
			t.Errorf("the host %q needs quoting", host)
		}
		for _, s := range findMediaServers(fstest.MapFS{bridgeFile: {Data: []byte(text)}, janusFile: {Data: []byte(text)}}) {
			if strings.Trim(s.ports, "0123456789-") != "" {
				t.Errorf("ports %q", s.ports)
			}
		}
	})
}
