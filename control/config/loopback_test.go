package config_test

import (
	"testing"

	"github.com/sotto-edge/sotto/control/config"
)

func TestLoopbackTrusted(t *testing.T) {
	for url, want := range map[string]bool{
		"":                              true,
		"https://LocalHost:8443":        true,
		"https://meet.localhost":        true,
		"https://127.0.0.2":             true,
		"https://[::1]:8443":            true,
		"https://meet.example.org":      false,
		"https://localhost.example.org": false,
		"https://198.18.0.1:8443":       false,
	} {
		if got := (config.Server{URL: url}).LoopbackTrusted(); got != want {
			t.Errorf("url %q: trusted = %v, want %v", url, got, want)
		}
		if !(config.Server{URL: url, TrustLoopback: true}).LoopbackTrusted() {
			t.Errorf("url %q: trust_loopback has no effect", url)
		}
	}
}

func TestSettingsThatShowAProxy(t *testing.T) {
	for _, c := range []struct {
		server  config.Server
		trusted bool
	}{
		{config.Server{Embedders: []string{"http://localhost:5180", "http://127.0.0.1:5181"}}, true},
		{config.Server{Embedders: []string{"http://localhost:5180", "https://meet.example.org"}}, false},
		{config.Server{URL: "https://localhost", Embedders: []string{"https://meet.example.org"}}, false},
		{config.Server{ServerNetwork: config.ServerNetwork{TCPProxies: []string{"127.0.0.1"}}}, false},
	} {
		if got := c.server.LoopbackTrusted(); got != c.trusted {
			t.Errorf("%+v: trusted = %t", c.server, got)
		}
	}
}
