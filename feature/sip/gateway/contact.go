package gateway

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/ua"
)

// advertiseHost returns the host of Contact and Via. Over TLS it is a name of the certificate, because
// a peer verifies it when it opens a connection for a request within the dialog (RFC 5922 §7.3).
func (g *Gateway) advertiseHost(peer ua.Peer) string {
	n := g.cfg.Network
	addr := n.publicAddressFor(peer.Addr.Addr())
	if !addr.IsValid() {
		addr = peer.Local.WithZone("")
	}
	switch {
	case peer.Transport != ua.TLS:
	case n.ContactHost != "":
		return n.ContactHost
	case g.cfg.Store.Shared() && (peer.ServerName == "" || g.trunks.isTrusted(peer.Addr.Addr())):
		// The name may resolve to all gateways. A phone keeps its connection to this one; a carrier need not.
	case n.Certificate != nil:
		if certificate, err := n.Certificate(&tls.ClientHelloInfo{ServerName: peer.ServerName}); err == nil && certificate.Leaf != nil {
			return chooseCertifiedHost(certificate.Leaf, addr, peer.ServerName, n.Domain)
		}
	}
	return addr.String()
}

// checkContactHost warns of a configuration in which peers cannot verify the host of Contact.
func (n Network) checkContactHost(sharesDatabase bool, log *slog.Logger) {
	if n.ListenTLS == "" {
		return
	}
	switch certificate, err := n.Certificate(&tls.ClientHelloInfo{ServerName: n.ContactHost}); {
	case err != nil || certificate.Leaf == nil:
	case n.ContactHost != "" && certificate.Leaf.VerifyHostname(n.ContactHost) != nil:
		log.Warn("sip: the certificate does not cover sip.contact_host", "host", n.ContactHost)
	case n.ContactHost == "" && sharesDatabase && len(certificate.Leaf.IPAddresses) == 0:
		log.Warn("sip: TLS trunks get an IP address in Contact; set sip.contact_host to a name of this gateway alone")
	}
}

// chooseCertifiedHost returns a host that the certificate covers and that leads to this gateway, or else
// the address. requested is the name by which the peer has connected.
func chooseCertifiedHost(leaf *x509.Certificate, addr netip.Addr, requested, domain string) string {
	hasWildcard := func(name string) bool { return strings.Contains(name, "*") }
	for _, host := range []string{requested, addr.String(), domain} {
		if host != "" && !hasWildcard(host) && leaf.VerifyHostname(host) == nil {
			return strings.Trim(host, "[]")
		}
	}
	// The other names of a wildcard certificate belong to other servers, and those of a generated
	// certificate, which lists addresses, are not in DNS.
	if len(leaf.DNSNames) > 0 && len(leaf.IPAddresses) == 0 && !slices.ContainsFunc(leaf.DNSNames, hasWildcard) {
		return leaf.DNSNames[0]
	}
	return addr.String()
}
