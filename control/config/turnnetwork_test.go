package config

import (
	"strings"
	"testing"
)

func TestNetworkKeys(t *testing.T) {
	for line, valid := range map[string]bool{
		`media.public_addresses = ["turn.example.org", "TURN.example.org.", "gateway"]`: true,
		`media.public_addresses = ["198.51.100.256"]`:                                   false,
		`media.public_addresses = ["turn.example.org:30443", "[2001:db8::1]:443"]`:      true,
		`media.public_addresses = ["turn.example.org:0"]`:                               false,
		`media.public_addresses = ["198.51.100.7:"]`:                                    false,
		`media.public_addresses = ["0.0.0.0:443"]`:                                      false,
		`media.public_addresses = [":443"]`:                                             false,
		`media.public_addresses = ["stun:a.test", "stun:198.18.0.1:9", "stun:443"]`:     true,
		`media.public_addresses = ["stun:"]`:                                            false,
		`media.public_addresses = ["stun://a.test"]`:                                    false,
		`media.public_addresses = ["stun:a.test:0"]`:                                    false,
		`server.tcp_proxies = ["10.0.0.1", "10.1.0.0/24"]`:                              true,
		`server.tcp_proxies = ["0.0.0.0/0"]`:                                            false,
		`media.public_addresses = [""]`:                                                 false,
		`turn.additional_listen = [":80", "[::1]:3478"]`:                                true,
		`turn.additional_listen = [":0"]`:                                               false,
		`turn.additional_tls_listen = ["https"]`:                                        false,
		`turn.default_address_family = "keep"`:                                          false,
		`turn.trusted_proxies = ["10.0.0"]`:                                             false,
		`turn.nat_discovery_port = 3479`:                                                true,
		`turn.nat_discovery_port = 3478`:                                                false,
	} {
		key, _, _ := strings.Cut(line, " ")
		if _, err := Load("f.toml", []byte(line)); valid != (err == nil) || !valid && !strings.Contains(err.Error(), "f.toml:1: "+key) {
			t.Errorf("%s: %v", line, err)
		}
	}
}
