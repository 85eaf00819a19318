package config

import (
	"net/netip"
	"net/url"
	"strings"
)

// LoopbackTrusted reports whether requests from this host may create meetings and use WHIP and
// WHEP without a token. A URL with a non-loopback host, or a trusted proxy on loopback, turns that
// off unless TrustLoopback is set: a reverse proxy on the same host makes every visitor connect from
// loopback.
func (s Server) LoopbackTrusted() bool {
	if s.hasLocalProxy() {
		return s.TrustLoopback
	}
	if s.URL == "" || s.TrustLoopback {
		return true
	}
	u, err := url.Parse(s.URL)
	if err != nil {
		return false
	}
	host := strings.ToLower(u.Hostname())
	if host == "localhost" || strings.HasSuffix(host, ".localhost") { // RFC 6761 §6.3
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}
