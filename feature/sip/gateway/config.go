package gateway

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/fraud"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	netbudget "github.com/sotto-edge/sotto/internal/net/budget"
)

// Config configures a Gateway.
type Config struct {
	// Autonomous means that cluster.autonomy_hours is set.
	Autonomous bool

	// Store, Guard and Link are required. The caller runs them, and stops them after Run has returned.
	Store *store.Store
	Guard *fraud.Guard
	Link  *phonelink.Link

	// Budget is that of ua.Config.
	Budget *netbudget.Budget

	// Name identifies this gateway in CDRs.
	Name string
	// Network says where the gateway listens.
	Network Network
	// Realm is the digest realm, and the domain of the registrar's accounts.
	Realm string
	// DirectDial lets a caller that is neither a trunk nor an account join with a valid meeting code
	// as the user part of the Request-URI.
	DirectDial bool
	// SIPHost is the host name in invitations if DirectDial is set. The default is the appliance's.
	SIPHost string
	// Codecs lists the accepted codecs in order of preference: "PCMU", "PCMA", "G722", "opus".
	// The default is all of them.
	Codecs []string
	// Language is the default language of prompts, "en" or "ja".
	Language string
	// PromptDir holds WAV files that replace the embedded prompts, as LANGUAGE/NAME.wav.
	PromptDir string
	// ServersFile keeps the addresses of the trunks for a start without DNS; optional.
	ServersFile string
	// MaxCalls limits concurrent calls. The default is 500.
	MaxCalls int
	// MediaTimeout ends a call that is not on hold and receives no RTP. The default is 30 seconds.
	MediaTimeout time.Duration
	// Logger receives one line per call event. If nil, nothing is logged.
	Logger *slog.Logger
}

// Network holds the gateway's addresses and TLS settings.
type Network struct {
	// Listen is the "host:port" for SIP over UDP and TCP, and ListenTLS that for TLS. An empty
	// string disables the listener, and port 0 selects a free port.
	Listen, ListenTLS string
	// PublicAddress, if valid, replaces the local address in Contact, Via and SDP. A globally
	// routable one is not advertised to peers in private networks.
	PublicAddress netip.Addr
	// ListHostAddresses, if not nil, returns the machine's current public addresses. Without a
	// PublicAddress, the first that suits a peer is advertised.
	ListHostAddresses func() []netip.Addr
	// ContactHost is the host of Contact and Via over TLS. The default is a name of the certificate,
	// preferably Domain.
	ContactHost, Domain string
	// MinRTPPort and MaxRTPPort bound the media ports. The default is 20000 to 29999.
	MinRTPPort, MaxRTPPort uint16
	// Certificate supplies the certificate of the TLS listener.
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// RootCAs verifies trunks that have no CA of their own. If nil, the system roots are used.
	RootCAs *x509.CertPool
}

// publicAddressFor returns the address to advertise to a peer, or the zero value for the local one.
func (n Network) publicAddressFor(peer netip.Addr) netip.Addr {
	peer = peer.Unmap()
	isPrivate := peer.IsPrivate() || !n.PublicAddress.IsValid() && sharedAddressSpace.Contains(peer)
	for _, public := range n.listPublicAddresses() {
		if public.Is4() == peer.Is4() && !peer.IsLoopback() && (!isPrivate || public.IsPrivate()) {
			return public
		}
	}
	return netip.Addr{}
}

// sharedAddressSpace (RFC 6598 §7) is used by VPNs and carriers' own links, which bypass the NAT.
var sharedAddressSpace = netip.MustParsePrefix("100.64.0.0/10")

func (n Network) listPublicAddresses() []netip.Addr {
	if n.PublicAddress.IsValid() {
		return []netip.Addr{n.PublicAddress.Unmap()}
	} else if n.ListHostAddresses != nil {
		return n.ListHostAddresses()
	}
	return nil
}
