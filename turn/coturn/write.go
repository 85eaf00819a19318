package coturn

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
)

// Bounds of turn.allocations, which cannot be unlimited.
const (
	defaultAllocations = 10000
	maxAllocations     = 1 << 20
)

// write returns the TOML file, and adds the notes that depend on several options.
func (s *settings) write() (string, error) {
	s.applyVersionDefaults()
	d := new(document)
	d.WriteString("# Converted from coturn. Run it with `sotto turn --config FILE`; `sotto config` lists all keys.\n")
	d.beginTable("turn")
	d.set("enabled", true)
	if err := s.writeListeners(d); err != nil {
		return "", err
	}
	if err := s.writeRelayAddresses(d); err != nil {
		return "", err
	}
	s.writeCredentials(d)
	s.writeLimits(d)
	s.writePeers(d)
	s.notePorts()
	if len(s.public) > 0 {
		d.beginTable("media")
		setList(d, "public_addresses", s.public)
	}
	if s.servesTLS() {
		d.beginTable("tls")
		for _, file := range [][2]string{{"cert", "cert_file"}, {"pkey", "key_file"}} {
			d.set(file[1], s.texts[file[0]])
			if !path.IsAbs(s.texts[file[0]]) {
				s.note(file[0], Differs, "a relative path starts at the working directory; make tls.%s absolute", file[1])
			} else {
				s.files = append(s.files, Note{Line: s.lines[file[0]], Option: file[0], Kind: Differs, Reason: s.texts[file[0]]})
			}
		}
	}
	if s.flags["verbose"] || s.flags["Verbose"] {
		d.beginTable("log")
		d.set("level", "debug")
	}
	return d.String(), nil
}

// servesTLS reports whether coturn would serve TLS or DTLS, which it does only with a certificate.
func (s *settings) servesTLS() bool {
	return s.hasCertificate() && (!s.flags["no-tls"] || !s.flags["no-dtls"])
}

func (s *settings) hasCertificate() bool { return s.texts["cert"] != "" && s.texts["pkey"] != "" }

func (s *settings) writeListeners(d *document) error {
	plainPort, tlsPort := s.getListeningPorts()
	var disabled []string
	for _, transport := range []string{"udp", "tcp", "tls", "dtls"} {
		if s.flags["no-"+transport] || transport == "dtls" && s.servesTLS() && plainPort == tlsPort && !s.flags["no-udp"] {
			disabled = append(disabled, transport)
		}
	}
	if s.flags["no-udp"] && s.flags["no-tcp"] && !s.servesTLS() {
		return errors.New("no-udp and no-tcp leave no transport, because TLS is off or has no cert and pkey")
	}

	plain, secure := s.listListenAddresses(plainPort), s.listListenAddresses(tlsPort)
	if slices.Contains(s.listen, netip.IPv4Unspecified()) && !slices.Contains(s.listen, netip.IPv6Unspecified()) {
		s.note("listening-ip", Differs, "Sotto listens on the IPv6 addresses too if the address is 0.0.0.0; to avoid that, name each address in turn.listen and turn.additional_listen")
	}
	for _, a := range s.auxiliary {
		plain = appendNew(plain, a)
	}
	if !s.servesTLS() {
		secure = []string{""}
		for _, name := range []string{"cert", "pkey", "tls-listening-port"} {
			if s.lines[name] > 0 {
				s.note(name, NotNeeded, "TLS and DTLS are off: they are disabled, or cert or pkey is missing")
			}
		}
	}
	detect := s.servesTLS() && !s.flags["no-tls"] && !s.flags["no-tcp"]
	if detect && plainPort == tlsPort {
		secure = []string{""}
	}
	d.set("listen", plain[0])
	setList(d, "additional_listen", plain[1:])
	d.set("tls_listen", secure[0])
	setList(d, "additional_tls_listen", secure[1:])
	if detect {
		d.set("detect_tls", true)
	}
	switch {
	case !s.servesTLS() || s.flags["no-dtls"]:
	case plainPort == tlsPort && (detect || !s.flags["no-udp"]):
		s.note("tls-listening-port", Differs, "DTLS is off, because it needs a port other than listening-port")
	case !s.flags["no-udp"]:
		s.note("tls-listening-port", Differs, "UDP port %d takes only DTLS, and UDP port %d only plain TURN", tlsPort, plainPort)
	}
	d.set("shared_ports", false)
	setList(d, "disable_transports", disabled)
	s.listeners.plain, s.listeners.secure, s.listeners.disabled = plain, secure, disabled
	if s.answersClassicSTUN {
		d.set("classic_stun", true)
	}
	setList(d, "alternate_servers", s.alternates)
	if len(s.tlsAlternates) == 0 && s.servesTLS() { // coturn then sends TLS clients to the same servers
		s.tlsAlternates = s.alternates
	}
	setList(d, "tls_alternate_servers", s.tlsAlternates)
	return nil
}

// listListenAddresses returns at least one listen address, and none that another one includes.
func (s *settings) listListenAddresses(port int) (out []string) {
	if len(s.listen) == 0 || slices.Contains(s.listen, netip.IPv6Unspecified()) {
		return []string{":" + strconv.Itoa(port)}
	}
	allIPv4 := slices.Contains(s.listen, netip.IPv4Unspecified())
	for _, a := range s.listen {
		if a.Is6() || a.IsUnspecified() || !allIPv4 {
			out = append(out, net.JoinHostPort(a.String(), strconv.Itoa(port)))
		}
	}
	return out
}

// listRelayAddresses returns the addresses that coturn relays from. The first of each family is Sotto's
// default, so those that peers are likely to reach come first.
func (s *settings) listRelayAddresses() (relay []netip.Addr) {
	option, candidates := "relay-ip", slices.Clone(s.relay)
	if len(candidates) == 0 {
		option, candidates = "listening-ip", slices.DeleteFunc(slices.Clone(s.listen), func(a netip.Addr) bool { return !a.IsGlobalUnicast() })
	}
	rank := func(a netip.Addr) int {
		return slices.Index([]bool{slices.Contains(s.public, a.String()), a.IsGlobalUnicast() && !a.IsPrivate(), true}, true)
	}
	slices.SortStableFunc(candidates, func(a, b netip.Addr) int { return rank(a) - rank(b) })
	for _, a := range slices.Concat(s.private, candidates) {
		switch {
		case a.IsUnspecified() || a.IsMulticast() || slices.Contains(relay, a):
		case hasFamily(relay, a) && slices.ContainsFunc(s.public, func(p string) bool { return strings.Contains(p, ":") == a.Is6() }):
			s.note(option, Differs, "Sotto does not relay from %s, because external-ip stands for one address per family", a)
		default:
			relay = append(relay, a)
		}
	}
	if len(relay) > 2 || len(relay) == 2 && relay[0].Is4() == relay[1].Is4() {
		s.note(option, Differs, "a client is relayed from the address that it calls if turn.relay_addresses has it, and otherwise from the first of its family there")
	}
	return relay
}

func (s *settings) writeRelayAddresses(d *document) error {
	relay := s.listRelayAddresses()
	setList(d, "relay_addresses", relay)
	if len(relay) == 1 && len(s.relay) == 0 && (len(s.listen) == 0 || slices.Contains(s.listen, netip.IPv6Unspecified())) {
		s.note("external-ip", Differs, "Sotto relays only from %s; on a dual-stack machine, add an address of the other family to turn.relay_addresses", relay[0])
	}
	first, last := s.getRelayRange()
	if first > last {
		return fmt.Errorf("min-port %d is above max-port %d", first, last)
	}
	d.set("first_port", first)
	d.set("last_port", last)
	if s.flags["keep-address-family"] {
		d.set("default_address_family", "client")
	} else if family := s.texts["allocation-default-address-family"]; family != "" {
		d.set("default_address_family", family)
	}
	return nil
}

func (s *settings) writeCredentials(d *document) {
	if realm := s.texts["realm"]; realm != "" {
		d.set("realm", realm)
	} else {
		s.note("realm", Differs, `it is not set, so the realm is "sotto"; hashed users need the realm that their keys were made with`)
	}
	var users []string
	for _, u := range s.users {
		if s.flags["use-auth-secret"] || s.lines["static-auth-secret"] > 0 {
			s.lines["user"] = u.line
			s.note("user", NotCarriedOver, "coturn ignores users when it has a shared secret; add the user to turn.users if you want both")
		} else {
			users = append(users, u.text)
		}
	}
	setList(d, "users", users)
	setList(d, "secrets", s.secrets)
	if len(users)+len(s.secrets) == 0 {
		s.note("credentials", Differs, "none were carried over, so clients are refused until you set turn.users or turn.secrets")
	}
}

func (s *settings) writeLimits(d *document) {
	total := min(cmp.Or(s.numbers["total-quota"], defaultAllocations), maxAllocations)
	if total != s.numbers["total-quota"] {
		s.note("total-quota", Differs, "allocations cannot be unlimited; turn.allocations is %d", total)
	} else if total > 1 {
		s.note("total-quota", Differs, "one client address gets at most %d of the %d allocations; if most clients are behind one NAT, double turn.allocations", (total+1)/2, total)
	}
	perUser := min(s.numbers["user-quota"], total)
	d.set("allocations", total)
	d.set("user_allocations", cmp.Or(perUser, total))
	// coturn limits each direction, Sotto their sum.
	if n := s.numbers["max-bps"]; n > 0 {
		limit := 2 * n * max(perUser, 1)
		d.set("user_bytes_per_second", limit)
		s.note("max-bps", Differs, "the limit is %d bytes/s per user, for all allocations and both directions together", limit)
	}
	if n := s.numbers["bps-capacity"]; n > 0 {
		d.set("total_bytes_per_second", 2*n)
		s.note("bps-capacity", Differs, "the limit is %d bytes/s for both directions together, and applies to traffic, not to reservations", 2*n)
	}
}

var loopback = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}

func (s *settings) writePeers(d *document) {
	// In coturn an allowed range beats every denied one; in Sotto only a wider one.
	deny := slices.DeleteFunc(slices.Clone(s.deny), func(p netip.Prefix) bool { return covers(s.allow, p) })
	allow, allowsLoopback := slices.Clone(s.allow), s.flags["allow-loopback-peers"]
	for _, p := range loopback {
		if allowsLoopback && !covers(deny, p) {
			allow = appendNew(allow, p)
		}
	}
	// Without allow-loopback-peers, coturn refuses loopback peers even in an allowed range.
	if !allowsLoopback && slices.ContainsFunc(loopback, func(p netip.Prefix) bool { return slices.ContainsFunc(allow, p.Overlaps) }) {
		s.note("allowed-peer-ip", Differs, "loopback addresses are left out, because allow-loopback-peers is not set")
		allow = slices.DeleteFunc(allow, func(p netip.Prefix) bool { return covers(loopback, p) })
		for _, p := range loopback {
			if covers(allow, p) {
				deny = appendNew(deny, p)
			}
		}
	}
	d.set("allow_overrides_deny", true)
	var entries []string
	for _, p := range allow {
		entries = append(entries, p.String())
	}
	setList(d, "allow_peers", append(entries, s.listOwnPorts()...))
	setList(d, "deny_peers", deny)

	var closed []string
	for _, private := range []string{"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16", "fc00::/7"} {
		if p := netip.MustParsePrefix(private); !covers(s.deny, p) && !covers(s.allow, p) {
			closed = append(closed, private)
		}
	}
	if len(closed) > 0 {
		s.note("private peers", Differs, "Sotto refuses %s and reserved networks by default; add the peers that you need to turn.allow_peers", strings.Join(closed, ", "))
	} else if !covers(s.deny, netip.MustParsePrefix("0.0.0.0/0")) {
		s.note("reserved peers", Differs, "Sotto refuses all reserved networks (RFC 6890) by default; add the peers that you need to turn.allow_peers")
	}
	if !s.flags["no-multicast-peers"] {
		s.note("multicast peers", Differs, "Sotto never relays to them")
	}
}

// listOwnPorts returns the entries of turn.allow_peers for a media server on the relay's machine.
func (s *settings) listOwnPorts() (entries []string) {
	if len(s.mediaPorts) == 0 {
		s.note(OwnPeers, Differs, "coturn reaches every port of this machine; if a media server runs here, pass its UDP ports as --media-ports")
	}
	ports := slices.DeleteFunc(slices.Clone(s.mediaPorts), func(r string) bool { return r == "none" })
	for _, r := range ports {
		entries = appendNew(entries, "self:"+r)
	}
	// coturn maps its public address to the private one before it applies its lists.
	if slices.ContainsFunc(s.public, s.isDenied) {
		entries = append(entries, config.PeerAllocations)
	}
	for _, a := range s.private { // coturn allows the private half of external-ip even in a denied range
		if a.IsGlobalUnicast() && s.isDenied(a.String()) {
			for _, r := range ports {
				entries = appendNew(entries, net.JoinHostPort(a.String(), r))
			}
		}
	}
	return entries
}

// isDenied reports whether coturn's lists close an address, or for a host name every IPv4 address.
func (s *settings) isDenied(host string) bool {
	p := netip.MustParsePrefix("0.0.0.0/0")
	if a, err := netip.ParseAddr(host); err == nil {
		p = netip.PrefixFrom(a, a.BitLen())
	}
	return covers(s.deny, p) && !covers(s.allow, p)
}

// covers reports whether one of the networks contains all of p.
func covers(networks []netip.Prefix, p netip.Prefix) bool {
	return slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Bits() <= p.Bits() && n.Contains(p.Addr()) })
}

// document is a TOML file that is being written.
type document struct{ strings.Builder }

func (d *document) beginTable(name string) { fmt.Fprintf(d, "\n[%s]\n", name) }

// set writes a string, a number or a boolean.
func (d *document) set(key string, value any) {
	if text, ok := value.(string); ok {
		value = quote(text)
	}
	fmt.Fprintf(d, "%s = %v\n", key, value)
}

// setList writes a list of strings, unless it is empty.
func setList[T any](d *document, key string, values []T) {
	items := make([]string, len(values))
	for i, v := range values {
		items[i] = quote(fmt.Sprint(v))
	}
	switch {
	case len(items) > 2:
		fmt.Fprintf(d, "%s = [\n  %s,\n]\n", key, strings.Join(items, ",\n  "))
	case len(items) > 0:
		fmt.Fprintf(d, "%s = [%s]\n", key, strings.Join(items, ", "))
	}
}

// quote returns a TOML basic string.
func quote(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b.WriteString(`\` + string(r))
		case r < 0x20 || r == 0x7F:
			fmt.Fprintf(&b, `\u%04X`, r)
		default:
			b.WriteRune(r)
		}
	}
	return `"` + b.String() + `"`
}
