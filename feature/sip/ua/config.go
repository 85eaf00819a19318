package ua

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/feature/sip/trace"
	"github.com/sotto-edge/sotto/internal/net/budget"
)

// Config configures an Agent. Its functions are called concurrently.
type Config struct {
	// Budget has the connections of untrusted peers until they carry a call or a binding. Optional.
	Budget *budget.Budget

	// Listen is the host:port for UDP and TCP, and TLSListen the one for TLS. An empty address
	// disables the listener; port 0 picks a free port.
	Listen, TLSListen string
	// Certificate returns the certificate for TLS, also when a server asks for a client
	// certificate (the argument is then empty). It is required with TLSListen.
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// WantsCertificate reports whether to ask a TLS client for a certificate; nil asks all. linphone
	// halts the handshake to ask its user for a password when it gets that request.
	WantsCertificate func(netip.Addr) bool
	// RootCAs verifies TLS servers. Nil means the system's roots.
	RootCAs *x509.CertPool
	// RootsFor, if set, returns the roots for the host of a next hop's URI. Nil means RootCAs.
	RootsFor func(host string) *x509.CertPool
	// Advertise returns the host for Via and Contact toward a peer, for example a public address
	// behind NAT. Nil or an empty result means Peer.Local.
	Advertise func(Peer) string
	// Realm is the digest realm. The default is "sotto".
	Realm string
	// UserAgent is the value of the User-Agent and Server headers. The default is "Sotto".
	UserAgent string

	// Handler runs in a goroutine of its own for each new INVITE and may keep running for the
	// whole call. If it returns without a final response, the caller gets 500.
	Handler func(*Invite)
	// Trusted reports whether an address belongs to a trunk. Such sources are exempt from the
	// per-source limits and from Penalize. It runs for every message and must be fast.
	Trusted func(netip.Addr) bool
	// Accounts looks up a registrar account by user name. If it is nil, REGISTER gets 405.
	Accounts AccountLookup
	// IsAccount reports whether a user name is one of Accounts. Its phone is then treated as any other
	// even at a trusted address, which it may share with a trunk. It must not block.
	IsAccount func(username string) bool
	// TrunkAccounts, if set, is asked before Accounts, for user names that are valid only for some peers.
	TrunkAccounts func(username string, peer Peer) (Account, bool)
	// ShortBindings grants registrations for about a minute, so that a phone soon finds another agent
	// after the loss of this one. Registrations over TCP and TLS are always that short.
	ShortBindings bool
	// DefaultAlgorithm returns the algorithm for challenging a request whose From user has no
	// account, such as a trunk's INVITE. Nil means SHA256. Return MD5 if any account uses it:
	// some peers give up when they see a SHA-256 challenge.
	DefaultAlgorithm func() Algorithm
	// AnswerOptions reports whether to answer a peer's OPTIONS. If it is nil, only trusted sources,
	// registered phones and the peers of a call get an answer, so that scanners do not find the agent.
	AnswerOptions func(Peer) bool
	// Profile returns the profile of an address, and must be fast. Nil means the zero value for all.
	Profile func(netip.Addr) Profile
	// Trace, if not nil, records the messages.
	Trace *trace.Recorder

	// SessionExpires is the preferred session interval (RFC 4028). The default is 30 minutes.
	SessionExpires time.Duration
	// MinSessionExpires is the shortest interval accepted. The default is 90 seconds.
	MinSessionExpires time.Duration
	Limits            Limits
	// Resolver resolves next hops (RFC 3263). The default is net.DefaultResolver.
	Resolver Resolver
	// ServersFile, if set, keeps the last known servers of next hops across restarts.
	ServersFile string
	Log         *slog.Logger
}

// Limits bounds the resources of untrusted sources. A source is an IPv4 address or an IPv6 /64.
// A zero field takes its default.
type Limits struct {
	Rate                 float64       // messages and new connections per second and source; 20
	Burst                int           // 1000
	Connections          int           // TCP and TLS connections without a registration; 2000
	ConnectionsPerSource int           // 256
	Transactions         int           // server transactions of all untrusted sources; 10000
	IdleTimeout          time.Duration // of a connection without a call or registration; 2 minutes
	Penalties            int           // penalties within ten minutes that block a source; 10
	PasswordFailures     int           // wrong passwords that block a user name at a source; 10
	BlockTime            time.Duration // of the first block, doubling up to a day; 5 minutes
}

// Resolver is the part of *net.Resolver that the agent uses.
type Resolver interface {
	LookupSRV(ctx context.Context, service, proto, name string) (string, []*net.SRV, error)
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// Negotiator is one call's side of the offer/answer model (RFC 3264). Calls never overlap. An
// offer that the peer rejects is not followed by Accept; the previous session then stays in force.
type Negotiator interface {
	// Offer returns an offer for the current session, with the same o= version if it is unchanged.
	Offer() ([]byte, error)
	// Answer applies the peer's offer. An error rejects it with 488.
	Answer(offer []byte) ([]byte, error)
	// Accept applies the answer to the last Offer. An error ends the call. During Dial it may be
	// called again for the same offer, if the final answer differs from that of early media.
	Accept(answer []byte) error
	// OfferAllCodecs replaces Offer in the response to a re-INVITE without SDP (RFC 3261 §14.2).
	OfferAllCodecs() ([]byte, error)
	// SelectFork directs the media, Accept and Answer to the session of one of the early dialogs that
	// answer an offer. A new ID starts from the unanswered offer.
	SelectFork(id int)
	// ConfirmFork ends all sessions but the selected one.
	ConfirmFork()
}

// SingleSession is embedded by a Negotiator that has the same session for all early dialogs.
type SingleSession struct{}

// SelectFork implements Negotiator.
func (SingleSession) SelectFork(int) {}

// ConfirmFork implements Negotiator.
func (SingleSession) ConfirmFork() {}

// Transport is a SIP transport, spelled as in a URI parameter.
type Transport string

// The supported transports.
const (
	UDP Transport = "udp"
	TCP Transport = "tcp"
	TLS Transport = "tls"
)

// Peer describes the other end of a signaling path.
type Peer struct {
	Transport Transport
	Addr      netip.AddrPort
	// Local is this host's address toward the peer.
	Local netip.Addr
	// TLSVersion and CipherSuite are names such as "TLS 1.3", or empty without TLS.
	TLSVersion, CipherSuite string
	// ServerName is the name by which a TLS client has connected (RFC 6066 §3), if any.
	ServerName string
	// Chain holds the certificates that the peer presented, leaf first. Client certificates are
	// optional and not verified, except that the peer holds the leaf's private key.
	Chain []*x509.Certificate
}

// Identity is the content of a header such as From.
type Identity struct {
	Name string // display name: valid UTF-8 without control characters
	User string // unescaped user part or tel: number, without parameters such as ;npdi
	Host string
	URI  string
}

func newIdentity(a sipmsg.Address) Identity {
	if a.URI.Scheme == "" {
		return Identity{}
	}
	return Identity{Name: sipmsg.Printable(a.Name), User: sipmsg.Printable(a.URI.User()), Host: a.URI.Host, URI: a.URI.String()}
}

// Header is an additional header of a request.
type Header struct{ Name, Value string }
