package coturn

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
)

// port is a port or a range of ports on which a server receives.
type port struct {
	name   string // such as "UDP 3478"
	option string // of coturn, for the note
	reason string // why the other server lacks it
}

// portList collects the ports of one server.
type portList []port

func (l *portList) addIf(isOpen bool, protocol string, number any, option, reason string) {
	if name := fmt.Sprint(protocol, " ", number); isOpen && !l.contains(name) {
		*l = append(*l, port{name, option, reason})
	}
}

func (l *portList) contains(name string) bool {
	return slices.ContainsFunc(*l, func(p port) bool { return p.name == name })
}

// notePorts adds a note for each port that only one of the two servers has.
func (s *settings) notePorts() {
	before, after := s.listCoturnPorts(), s.listSottoPorts()
	for _, p := range after {
		if !before.contains(p.name) {
			s.note(p.option, PortOpens, "%s, %s", p.name, p.reason)
		}
	}
	for _, p := range before {
		if !after.contains(p.name) {
			s.note(p.option, PortCloses, "%s, %s", p.name, p.reason)
		}
	}
}

// listSottoPorts returns the ports of the file that writeListeners has written.
func (s *settings) listSottoPorts() (l portList) {
	serves := func(transport string) bool { return !slices.Contains(s.listeners.disabled, transport) }
	const proxied = "because coturn takes TCP only on tcp-proxy-port"
	for _, address := range s.listeners.plain {
		l.addIf(serves("udp"), "UDP", getPort(address), "listening-port", "for clients")
		l.addIf(serves("tcp"), "TCP", getPort(address), "tcp-proxy-port", proxied)
	}
	for _, address := range s.listeners.secure {
		l.addIf(address != "" && serves("dtls"), "UDP", getPort(address), "tls-listening-port", "for DTLS")
		l.addIf(address != "" && serves("tls"), "TCP", getPort(address), "tcp-proxy-port", proxied)
	}
	option := "multiplex-peer"
	for _, name := range []string{"no-udp-relay", "stun-only"} {
		if s.isOn(name) {
			option = name
		}
	}
	l.addIf(true, "UDP", s.formatRelayRange(), option,
		"where each allocation gets a port of its own; admit peers to this range in the firewall, or change turn.first_port and turn.last_port")
	return l
}

func (s *settings) listCoturnPorts() (l portList) {
	plain, secure := s.getListeningPorts()
	udp, tcp, isProxied := !s.flags["no-udp"], !s.flags["no-tcp"], s.lines["tcp-proxy-port"] > 0
	tls, dtls := s.hasCertificate() && !s.flags["no-tls"], s.hasCertificate() && !s.flags["no-dtls"]
	addListeners := func(plain, secure int, option, reason string) {
		l.addIf(udp, "UDP", plain, option, reason)
		l.addIf(tcp && !isProxied, "TCP", plain, option, reason)
		l.addIf(dtls, "UDP", secure, option, reason)
		l.addIf(tls && !isProxied, "TCP", secure, option, reason)
	}
	addListeners(plain, secure, "tls-listening-port", "because DTLS needs a port other than listening-port")
	for _, address := range s.auxiliary {
		number := getPort(address)
		addListeners(number, number, "aux-server", "because the port takes TLS or DTLS only if you add it to turn.additional_tls_listen")
	}
	if s.discoversNAT() {
		addListeners(s.getNumber("alt-listening-port", plain+1), s.getNumber("alt-tls-listening-port", secure+1), "rfc5780",
			"a second port for NAT behavior discovery (RFC 5780), which WebRTC does not use; see turn.nat_discovery_port")
	}
	l.addIf(isProxied && tcp, "TCP", s.getNumber("tcp-proxy-port", 0), "tcp-proxy-port", "until you add it to turn.additional_listen")

	relays, isMultiplexed := !s.isOn("stun-only"), s.lines["multiplex-peer"] > 0 // coturn ignores the value
	relaysUDP := relays && !s.isOn("no-udp-relay")
	l.addIf(relaysUDP && !isMultiplexed, "UDP", s.formatRelayRange(), "min-port", "for peers")
	l.addIf(isMultiplexed, "UDP", s.formatMultiplexRange(), "multiplex-peer", "which all allocations shared")
	l.addIf(relays && !s.flags["no-tcp-relay"], "TCP", s.formatRelayRange(), "no-tcp-relay",
		"because TCP allocations (RFC 6062) are refused; WebRTC does not use them, and other clients need turn.disable_tcp_relay = false")

	const administration = "coturn's administration; `sotto turn --admin` opens server.admin_listen instead"
	hasCLI := s.isOn("cli") || s.version.isBefore(optInCLI) && !s.isOn("no-cli")
	l.addIf(hasCLI && s.omitted["cli-password"].text != "", "TCP", s.getNumber("cli-port", 5766), "cli-password", administration)
	l.addIf(s.isOn("web-admin") && !s.flags["no-tls"], "TCP", s.getNumber("web-admin-port", 8080), "web-admin", administration)
	l.addIf(s.isOn("prometheus") || s.isOn("prometheus-tls"), "TCP", s.getNumber("prometheus-port", 9641), "prometheus",
		"coturn's metrics; `sotto turn --admin` serves /metrics on server.admin_listen instead")
	return l
}

// discoversNAT reports whether coturn opens its alternative ports, for which it needs two addresses and no
// NAT. Without listening-ip, it counts the loopback addresses too.
func (s *settings) discoversNAT() bool {
	isEnabled := s.lines["rfc5780"] > 0 || s.version.isBefore(optInClassicSTUN) && s.lines["no-rfc5780"] == 0
	return isEnabled && len(s.listen) != 1 && !s.hasUnpairedExternal
}

func (s *settings) getListeningPorts() (plain, secure int) {
	return cmp.Or(s.numbers["listening-port"], 3478), cmp.Or(s.numbers["tls-listening-port"], 5349)
}

func (s *settings) getRelayRange() (first, last int) {
	return cmp.Or(s.numbers["min-port"], 49152), cmp.Or(s.numbers["max-port"], 65535)
}

func (s *settings) formatRelayRange() string {
	first, last := s.getRelayRange()
	return fmt.Sprintf("%d-%d", first, last)
}

func (s *settings) formatMultiplexRange() string {
	first := s.getNumber("multiplex-peer-port", 3480)
	if threads := s.getNumber("relay-threads", s.getNumber("cpus", 0)); threads > 0 {
		return fmt.Sprintf("%d-%d", first, first+2*threads-1)
	}
	return fmt.Sprintf("%d and up (two for each CPU)", first)
}

// isOn reports whether the file sets a flag that is not carried over.
func (s *settings) isOn(name string) bool {
	o, isSet := s.omitted[name]
	on, _ := o.parseBool()
	return isSet && on
}

// getNumber returns the value of an option that is not carried over, or fallback unless it is positive.
func (s *settings) getNumber(name string, fallback int) int {
	n, _ := s.omitted[name].parseInt(1, 65535)
	return cmp.Or(n, fallback)
}

// getPort returns the port of a listen address, or 0 for an empty one.
func getPort(address string) int {
	_, text, _ := net.SplitHostPort(address)
	number, _ := strconv.Atoi(text)
	return number
}
