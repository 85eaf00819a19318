package probe

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// The default ports (RFC 8656 §5).
const (
	plainPort  = 3478
	securePort = 5349
)

// Transport is how a client connects, as named in turn.disable_transports.
type Transport string

// The transports.
const (
	UDP  Transport = "udp"
	TCP  Transport = "tcp"
	TLS  Transport = "tls"
	DTLS Transport = "dtls"
)

// Target is one transport of a relay.
type Target struct {
	Host      string
	Port      uint16
	Transport Transport
	// Implied says that only the host was given, and the port and the transport are defaults.
	Implied bool
}

// IsSecure reports whether the transport is TLS or DTLS.
func (t Target) IsSecure() bool { return t.Transport == TLS || t.Transport == DTLS }

func (t Target) getNetwork() string {
	if t.Transport == TCP || t.Transport == TLS {
		return "tcp"
	}
	return "udp"
}

// ParseTargets parses a TURN URI (RFC 7065), HOST:PORT, which stands for UDP and TCP, or a host, which
// stands for every transport.
func ParseTargets(text string) ([]Target, error) {
	invalid := fmt.Errorf("%q: want a host, or a URL such as turn:HOST:3478?transport=udp or turns:HOST:5349", text)
	rest, query, _ := strings.Cut(strings.ToLower(strings.TrimSpace(text)), "?")
	scheme, address, isURL := strings.Cut(rest, ":")
	if isURL = isURL && (scheme == "turn" || scheme == "turns"); !isURL {
		scheme, address = "", rest
	}
	transports := map[string][]Transport{
		"?": {UDP, TCP}, "turn?": {UDP}, "turns?": {TLS},
		"turn?transport=udp": {UDP}, "turn?transport=tcp": {TCP},
		"turns?transport=udp": {DTLS}, "turns?transport=tcp": {TLS},
	}[scheme+"?"+query]

	var port uint64
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.TrimSuffix(strings.TrimPrefix(address, "["), "]")
	} else if port, err = strconv.ParseUint(portText, 10, 16); err != nil || port == 0 {
		return nil, invalid
	}
	if _, err := netip.ParseAddr(host); transports == nil || err != nil && (host == "" || strings.ContainsAny(host, ":/@[], ")) {
		return nil, invalid
	}
	implied := !isURL && port == 0
	if implied {
		transports = append(transports, TLS, DTLS)
	}
	if !isURL && port == securePort {
		transports = []Transport{TLS, DTLS}
	}
	var targets []Target
	for _, transport := range transports {
		t := Target{Host: host, Port: uint16(port), Transport: transport, Implied: implied}
		if port == 0 && t.IsSecure() {
			t.Port = securePort
		} else if port == 0 {
			t.Port = plainPort
		}
		targets = append(targets, t)
	}
	return targets, nil
}
