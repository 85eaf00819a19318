package config

import (
	"errors"
	"net/netip"
	"strings"
)

// checkBindAddress validates media.bind_address.
func (c Config) checkBindAddress() error {
	if c.Media.BindAddress == "" {
		return nil
	}
	addr, _ := netip.ParseAddr(c.Media.BindAddress)
	if !addr.IsGlobalUnicast() && !addr.IsLoopback() || addr.Zone() != "" {
		return errors.New(`want a unicast IP address of this host without a port, or "" for all addresses`)
	}
	https, err := netip.ParseAddrPort(strings.Replace(c.Server.Listen, "localhost", "127.0.0.1", 1))
	if c.Media.TCP && err == nil && !https.Addr().IsUnspecified() && https.Addr().Unmap() != addr.Unmap() {
		return errors.New("ICE-TCP is offered at this address, but server.listen has another; listen on this address or on all, or set media.tcp = false")
	}
	return nil
}
