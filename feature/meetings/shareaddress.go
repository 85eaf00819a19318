package meetings

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/net/localrequest"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// shareAddress finds the origin that other devices can open, for links that are copied on the
// server's own machine.
type shareAddress struct {
	serverURL string
	listener  netip.AddrPort
	addresses func() []netip.Addr   // of this machine, best first
	certified func(netip.Addr) bool // whether the certificate names an address
}

func (s shareAddress) find() wire.ShareAddress {
	if u, err := url.Parse(s.serverURL); err == nil && u.Host != "" && !localrequest.IsLocalHost(u.Host) {
		return wire.ShareAddress{URL: "https://" + u.Host}
	}
	addresses := []netip.Addr{s.listener.Addr().Unmap()}
	switch {
	case addresses[0].IsLoopback():
		return wire.ShareAddress{Problem: wire.ShareLoopback}
	case addresses[0].IsUnspecified():
		addresses = s.addresses()
	}
	if len(addresses) == 0 {
		return wire.ShareAddress{Problem: wire.ShareOffline}
	}
	i := slices.IndexFunc(addresses, s.certified)
	if i < 0 {
		return wire.ShareAddress{Problem: wire.ShareCertificate}
	}
	return wire.ShareAddress{URL: "https://" + strings.TrimSuffix(netip.AddrPortFrom(addresses[i], s.listener.Port()).String(), ":443")}
}
