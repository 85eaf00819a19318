package coturn

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// readers has the options that are carried over.
var readers = map[string]func(*settings, option) error{
	"listening-port": readPort(1), "tls-listening-port": readPort(1), "min-port": readPort(1024), "max-port": readPort(1024),
	"user-quota": readLimit, "total-quota": readLimit, "max-bps": readLimit, "bps-capacity": readLimit,

	"no-udp": readFlag, "no-tcp": readFlag, "no-tls": readFlag, "no-dtls": readFlag, "dtls": readFlag, "no-tcp-relay": readFlag,
	"use-auth-secret": readFlag, "lt-cred-mech": readFlag, "allow-loopback-peers": readFlag, "keep-address-family": readFlag,
	"verbose": readFlag, "Verbose": readFlag,
	"stun-backward-compatibility": readFlag, "no-stun-backward-compatibility": readFlag, "rfc3489-compatibility": readFlag,

	"realm": readRealm, "cert": readText, "pkey": readText, "user": readUser, "static-auth-secret": readSecret,
	"listening-ip": readListenAddress, "relay-ip": readRelayAddress, "external-ip": readExternalAddress,
	"aux-server": readServer, "alternate-server": readServer, "tls-alternate-server": readServer, "allocation-default-address-family": readFamily,
	"allowed-peer-ip": readPeers, "denied-peer-ip": readPeers,
}

// omissions has the other options of coturn.
var omissions = []struct {
	kind          Kind
	names, reason string
}{
	{NotNeeded, "fingerprint", "a response has FINGERPRINT if its request has"},
	{NotNeeded, "stale-nonce stateless-nonce stateless-nonce-secret", "nonces are stateless and last an hour"},
	{NotNeeded, "mobility", "mobility (RFC 8016) is always on"},
	{NotNeeded, "no-multicast-peers no-loopback-peers", "these peers are refused by default"},
	{NotNeeded, "no-sslv2 no-sslv3 no-tlsv1 no-tlsv1_1", "versions before TLS 1.2 are never accepted"},
	{NotNeeded, "dh-file dh566 dh1066 dh2066", "key exchange needs no Diffie-Hellman parameters"},
	{
		NotNeeded, "no-cli no-software-attribute prod no-http no-rfc5780 response-origin-only-with-rfc5780 " +
			"no-auth-pings no-dynamic-ip-list no-dynamic-realms rfc5766-channel-numbers drop-invalid-packets unauthorized-ratelimit",
		"this is the default",
	},
	{
		NotNeeded, "relay-threads cpus sock-buf-size ne udp-recvmmsg udp-gso udp-self-balance",
		"threads, buffers and batching are set up automatically",
	},
	{NotNeeded, "version secret-ts-exp-time", "it has no effect in this file"},
	{
		NotNeeded, "udp-pending-session-limit udp-pending-session-per-source",
		"a UDP client has no session before it authenticates, and its requests are limited by source",
	},
	{Differs, "ebpf-filter", "turn.guard is the equivalent; it is on by default, has no mode that only observes, and needs a kernel engine in turn.engine"},
	{NotCarriedOver, "ebpf-deny-source-port", "turn.guard and turn.deny_sources filter by address; drop source ports in the firewall"},
	{NotCarriedOver, "unauthorized-ratelimit-rps", "the limit is 20 requests a second for each source, except those in turn.allow_sources"},
	{NotCarriedOver, "no-even-port", "EVEN-PORT is always accepted, and a reserved port counts toward turn.allocations"},
	{NotCarriedOver, "udp-to-tcp-write-limit", "the queue of each TCP or TLS client is bounded, but its size cannot be configured"},
	{NotCarriedOver, "dtls-half-open-timeout", "the timeout of handshakes cannot be configured"},
	{
		NotCarriedOver, "multiplex-peer multiplex-peer-port multiplex-peer-max-peers",
		"allocations never share a port; turn.first_port and turn.last_port set their range",
	},
	{NotCarriedOver, "drain-min-allocations", "SIGUSR1 drains the relay but never stops it; run `sotto ctl turn drain --wait`, and then stop it"},
	{NotCarriedOver, "acme-redirect", `the TURN ports do not answer HTTP; with acme.mode = "on", the relay gets its own certificate`},
	{
		NotCarriedOver, "syslog syslog-facility log-file no-stdout-log simple-log new-log-timestamp new-log-timestamp-format log-binding " +
			"log-min-level drop-invalid-packets-log udp-recvmmsg-log udp-sendmmsg-log",
		"the log goes to standard error; see log.level and log.format",
	},
	{NotCarriedOver, "daemon pidfile proc-user proc-group", "set this in the service manager"},
	{
		NotCarriedOver, "cli cli-ip cli-port cli-password cli-max-output-sessions web-admin web-admin-ip web-admin-port web-admin-listen-on-workers",
		"run `sotto turn --admin` and use `sotto ctl turn`",
	},
	{
		NotCarriedOver, "prometheus prometheus-port prometheus-address prometheus-path prometheus-username-labels prometheus-tls prometheus-cert prometheus-key redis-statsdb",
		"run `sotto turn --admin`, which serves /metrics on server.admin_listen",
	},
	{
		NotCarriedOver, "userdb db psql-userdb sql-userdb mysql-userdb mongo-userdb redis-userdb secret-key-file",
		"databases are not read; copy their users, secrets and realms to turn.users, turn.secrets and turn.realms",
	},
	{NotCarriedOver, "cipher-list ec-curve-name tlsv1 tlsv1_1 no-tlsv1_2 raw-public-keys", "TLS versions and cipher suites cannot be configured"},
	{NotCarriedOver, "CA-file", "client certificates are not verified"},
	{NotCarriedOver, "pkey-pwd", "decrypt the private key, for example with `openssl pkey`"},
	{NotCarriedOver, "no-auth", "every allocation needs credentials"},
	{NotCarriedOver, "oauth oauth-legacy-mac-key server-name", "third-party authorization (RFC 7635) is not supported"},
	{NotCarriedOver, "rest-api-separator", "time-limited user names must use a colon"},
	{NotCarriedOver, "secure-stun no-stun", "Binding requests are always answered, without authentication"},
	{NotCarriedOver, "stun-only no-udp-relay", "every client with credentials can relay UDP"},
	{NotCarriedOver, "server-relay", "peers always need a permission"},
	{NotCarriedOver, "max-allocate-lifetime channel-lifetime permission-lifetime max-allocate-timeout", "lifetimes are those of RFC 8656"},
	{NotCarriedOver, "listening-device relay-device", "select addresses with turn.listen and turn.relay_addresses"},
	{NotCarriedOver, "rfc5780 alt-listening-port alt-tls-listening-port", "for NAT behavior discovery (RFC 5780), set turn.nat_discovery_port"},
	{NotCarriedOver, "tcp-proxy-port", "add the port to turn.additional_listen and the proxy's address to turn.trusted_proxies"},
	{NotCarriedOver, "tcp-alternate-server udp-alternate-server", "turn.alternate_servers applies to both UDP and TCP"},
	{NotCarriedOver, "check-origin-consistency", "ORIGIN only selects a realm; see serves in turn.realms"},
	{NotCarriedOver, "software-attribute include-reason-string", "responses name neither the software nor details of an error; the log has the reason of each refusal"},
	{NotCarriedOver, "respond-http-unsupported", "the TURN ports do not answer HTTP; `sotto turn --admin` serves /readyz on server.admin_listen"},
	{NotCarriedOver, "sctp", "clients connect over UDP, TCP, TLS or DTLS"},
}

// explainOmission returns why an option is not carried over, if coturn has it.
func explainOmission(name string) (kind Kind, reason string, ok bool) {
	for _, o := range omissions {
		for known := range strings.FieldsSeq(o.names) {
			if known == name {
				return o.kind, o.reason, true
			}
		}
	}
	return "", "", false
}

func isKnown(o option) bool {
	_, _, omitted := explainOmission(o.name)
	return omitted || readers[o.name] != nil
}

var (
	optionName = lazyregexp.New(`^[A-Za-z_-]{1,40}[0-9]?$`) // anything else may be a stray secret
	hostName   = lazyregexp.New(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]{2,20}$`)
)

func (s *settings) read(o option) error {
	s.lines[o.name] = o.line
	if reader := readers[o.name]; reader != nil {
		return reader(s, o)
	}
	kind, reason, known := explainOmission(o.name)
	if known {
		s.omitted[o.name] = o
	} else {
		kind, reason = NotCarriedOver, "unknown option"
		if meant := strings.ToLower(strings.ReplaceAll(strings.TrimLeft(o.name, "-"), "_", "-")); isKnown(option{name: meant}) {
			reason = "coturn ignores this spelling of " + meant
		} else if !optionName().MatchString(o.name) {
			o.name, reason = "this line", "not an option"
		}
	}
	s.notes = append(s.notes, Note{Line: o.line, Option: o.name, Kind: kind, Reason: reason})
	return nil
}

func readPort(least int) func(*settings, option) error {
	return func(s *settings, o option) (err error) {
		s.numbers[o.name], err = o.parseInt(least, 65535)
		return err
	}
}

func readLimit(s *settings, o option) (err error) {
	s.numbers[o.name], err = o.parseInt(0, 1<<40)
	return err
}

func readFlag(s *settings, o option) (err error) {
	s.flags[o.name], err = o.parseBool()
	return err
}

func readText(s *settings, o option) (err error) {
	s.texts[o.name], err = o.parseText()
	if strings.Contains(o.text, " #") || strings.Contains(o.text, "\t#") || strings.HasSuffix(o.text, ";") {
		s.note(o.name, Differs, "the comment or semicolon at the end is part of the value, in coturn too; check that you mean it")
	}
	return err
}

func readRealm(s *settings, o option) error {
	if len(o.text) > 127 || strings.ContainsAny(o.text, `"\`) {
		return errors.New("want at most 127 bytes without quotes or backslashes")
	}
	return readText(s, o)
}

func readUser(s *settings, o option) error {
	name, password, _ := strings.Cut(o.text, ":")
	password = strings.TrimLeft(password, " \t")
	if name == "" || password == "" {
		return errors.New("want name:password or name:0xKEY")
	}
	o.text = name + ":" + password
	s.users = slices.DeleteFunc(s.users, func(u option) bool { return strings.HasPrefix(u.text, name+":") })
	s.users = append(s.users, o)
	return readText(s, o)
}

// MinSecretLength is the shortest value that turn.secrets accepts.
const MinSecretLength = 16

func readSecret(s *settings, o option) error {
	if err := readText(s, o); err != nil {
		return err
	}
	if len(o.text) < MinSecretLength {
		s.note(o.name, NotCarriedOver, "a secret needs %d characters; put a new one in turn.secrets and in the application server", MinSecretLength)
	} else {
		s.secrets = appendNew(s.secrets, o.text)
	}
	return nil
}

func readListenAddress(s *settings, o option) error {
	a, err := parseAddress(cmp.Or(o.word(), "0.0.0.0"))
	s.listen = appendNew(s.listen, a.Unmap())
	return err
}

func readRelayAddress(s *settings, o option) error {
	a, err := parseAddress(o.word())
	switch a = a.Unmap(); {
	case err != nil || slices.Contains(s.relay, a):
	case a.IsUnspecified() || a.IsMulticast():
		s.note(o.name, NotNeeded, "Sotto chooses an address by default")
	default:
		s.relay = append(s.relay, a)
	}
	return err
}

// readExternalAddress reads PUBLIC or PUBLIC/PRIVATE.
func readExternalAddress(s *settings, o option) error {
	public, private, paired := strings.Cut(strings.ToLower(o.word()), "/")
	a, err := parseAddress(public)
	if a = a.Unmap(); err == nil && !a.IsUnspecified() && !a.IsMulticast() {
		public = a.String()
	} else if len(public) > 253 || !hostName().MatchString(public) {
		return fmt.Errorf("%q: want a unicast address or a host name", public)
	}
	s.hasUnpairedExternal = s.hasUnpairedExternal || !paired
	if a.IsValid() && slices.ContainsFunc(s.public, func(p string) bool { return p != public && strings.Contains(p, ":") == a.Is6() }) {
		s.note(o.name, NotCarriedOver, "behind a NAT, Sotto relays from one address per family")
		return nil
	}
	s.public = appendNew(s.public, public)
	if !paired {
		return nil
	}
	a, err = parseAddress(private)
	s.private = append(s.private, a.Unmap())
	return err
}

// readServer reads ADDRESS:PORT. The port of an alternate server is optional.
func readServer(s *settings, o option) error {
	at, err := netip.ParseAddrPort(o.word())
	defaultPort := map[string]uint16{"alternate-server": 3478, "tls-alternate-server": 5349}[o.name]
	if a, errAddr := parseAddress(o.word()); errAddr == nil {
		at, err = netip.AddrPortFrom(a, defaultPort), nil
	}
	switch {
	case err != nil || at.Port() == 0 || at.Addr().Zone() != "":
		return fmt.Errorf("%q: want an address with a port, such as 198.51.100.7:3478", o.word())
	case o.name == "aux-server":
		s.auxiliary = appendNew(s.auxiliary, at.String())
		return nil
	case o.name == "tls-alternate-server":
		s.tlsAlternates = appendNew(s.tlsAlternates, at.String())
	default:
		s.alternates = appendNew(s.alternates, at.String())
	}
	s.note(o.name, Differs, "clients are redirected only while this server is full or draining, and Chromium follows only to another Sotto relay")
	return nil
}

func readFamily(s *settings, o option) error {
	family, ok := map[string]string{"ipv4": "ipv4", "ipv6": "ipv6", "keep": "client"}[strings.ToLower(o.word())]
	if !ok {
		return fmt.Errorf("%q: want ipv4, ipv6 or keep", o.word())
	}
	s.texts[o.name] = family
	return nil
}

func readPeers(s *settings, o option) error {
	if len(s.allow)+len(s.deny) > maxNetworks {
		return nil // reported at the line that passed the limit
	}
	networks, err := parseRange(o.word())
	list := &s.deny
	if o.name == "allowed-peer-ip" {
		list = &s.allow
	}
	const openBound = "coturn up to 4.19 reads 0.0.0.0 and :: as no bound at all, in either address family"
	switch open := expandOpenRange(o.word()); {
	case open == nil:
	case list == &s.allow: // the wider range would open private networks and this machine
		s.note(o.name, Differs, "%s; Sotto opens only the addresses that are written, so add any others to turn.allow_peers", openBound)
	default:
		networks, err = open, nil
		s.note(o.name, Differs, "%s, so turn.deny_peers closes more than is written; remove what you did not mean to close", openBound)
	}
	// In deny_peers, an IPv4-mapped network would close the IPv4 peers themselves.
	plain := slices.DeleteFunc(slices.Clone(networks), func(p netip.Prefix) bool { return p.Addr().Is4In6() })
	if len(plain) < len(networks) {
		s.note(o.name, NotNeeded, "IPv4-mapped addresses follow the rules for IPv4")
	}
	for _, p := range plain {
		*list = appendNew(*list, p)
	}
	if len(s.allow)+len(s.deny) > maxNetworks {
		return fmt.Errorf("the peer ranges make more than %d networks", maxNetworks)
	}
	return err
}

func appendNew[T comparable](list []T, v T) []T {
	if slices.Contains(list, v) {
		return list
	}
	return append(list, v)
}

func hasFamily(list []netip.Addr, a netip.Addr) bool {
	return slices.ContainsFunc(list, func(b netip.Addr) bool { return a.Is4() == b.Is4() })
}
