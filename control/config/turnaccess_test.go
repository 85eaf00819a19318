package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestTURNAccessProblems(t *testing.T) {
	const nested, override = "deny_peers = ['10.0.0.0/8']\nallow_peers = ['10.1.0.0/16']\n", "allow_overrides_deny = true\n"
	for keys, want := range map[string]string{
		nested:            "set turn.allow_overrides_deny",
		override + nested: "[]",
		override + "deny_peers = ['10.0.0.0/8']\nallow_peers = ['10.0.0.1/8']":                         "remove one of them",
		"deny_peers = ['10.0.0.0/8']\nallow_peers = ['10.0.0.1:5000']":                                 "has no effect",
		"deny_peers = ['10.0.0.0/8']\nallow_peers = ['self:5000']":                                     "[]",
		"deny_peers = ['10.1.0.0/16']\nallow_peers = ['10.0.0.0/8']":                                   "[]",
		"deny_peers = ['::ffff:0.0.0.0/96']":                                                           "denies the IPv4 peers 0.0.0.0/0",
		"[[turn.realms]]\nname = 'second'\n" + nested:                                                  "second: allow_peers",
		"tls_alternate_servers = ['[2001:db8::7]:5349#turn2.example.org']":                             "[]",
		"tls_alternate_servers = ['198.51.100.7:5349#']":                                               "want an address with a port",
		"alternate_servers = ['198.51.100.7:3478#turn2.example.org']":                                  "want an address with a port",
		"[[turn.realms]]\nname = 'b'\nserves = ['198.18.0.3:3478']":                                    "matches no local address",
		"[[turn.realms]]\nname = 'b'\nserves = ['198.18.0.0/24']":                                      "matches no local address",
		"[[turn.realms]]\nname = 'b'\nserves = ['2001:db8::1', 'b.example', 'https://b.example:8443']": "[]",
		"[[turn.realms]]\nname = 'b'\ndeny_sources = []":                                               "move the line into [turn]",
		"[[turn.realms]]\nname = 'b'\nlisten = ''":                                                     "move the line into [turn]",
		"disable_transports = ['sctp']":                                                                "want udp, tcp",
		"disable_transports = ['udp', 'tcp']\ntls_listen = ''":                                         "no transport is left",
		"disable_transports = ['tls']\ndetect_tls = true":                                              "needs tcp and tls",
	} {
		cfg, err := Load("file", []byte("[turn]\n"+keys))
		got := fmt.Sprint(cfg.TURN.Warnings())
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) && (want == "[]" || !strings.Contains(got, want)) {
			t.Errorf("%q: %s, want %q", keys, got, want)
		}
	}
}
