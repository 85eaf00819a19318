package gateway

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/internal/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/internal/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

// minAddressPort keeps calls to SIP addresses away from the ports of system services.
const minAddressPort = 1024

// addressFilter decides to which servers a host's SIP address may lead. It sees the result of the only
// DNS lookup, so a record that changes gains nothing.
type addressFilter struct {
	networks []netip.Prefix // the operator's exceptions to "public, and not this machine"
	own      []netip.Addr
	ownPorts []uint16
	isTrunk  func(netip.Addr) bool
}

func (f addressFilter) allowsServer(server netip.AddrPort) bool {
	addr := server.Addr().Unmap().WithZone("")
	isOwn := addr.IsLoopback() || slices.Contains(f.own, addr)
	switch {
	case server.Port() < minAddressPort, !addr.IsGlobalUnicast() && !addr.IsLoopback():
		return false
	case f.isTrunk(addr): // it would take the call for one that the dial-out policy has allowed
		return false
	case isOwn && slices.Contains(f.ownPorts, server.Port()):
		return false
	}
	return egress.IsPublic(addr) && !isOwn || slices.ContainsFunc(f.networks, func(n netip.Prefix) bool { return n.Contains(addr) })
}

// dialAddress calls a SIP address directly and without credentials. The callee is not trusted, so it can
// direct neither requests nor media at another host.
func (out *outgoing) dialAddress(uri sipmsg.URI) (*ua.Call, *dialFailure) {
	filter, err := out.newAddressFilter()
	if err != nil {
		return nil, failLocally(500, phonelink.Unavailable, err.Error())
	}
	out.party.name = displayName(uri.Userinfo, out.party.language)
	out.updateRecord(func(r *store.CDR) { r.From = keypadUser })
	from := ua.Identity{Name: "Sotto", User: keypadUser, Host: "anonymous.invalid"}
	if strings.Contains(out.g.cfg.Realm, ".") {
		from.Host = out.g.cfg.Realm
	}
	options := ua.DialOptions{URI: uri.String(), From: from, Allow: filter.allowsServer}
	dialog, failure := out.sendInvite(options)
	if out.mayRetry(failure) && failure.hostCause == failedIncompatible { // the callee may insist on SRTP
		out.party.srtp = rtpleg.SRTPRequired
		dialog, failure = out.sendInvite(options)
	}
	if failure != nil && failure.hostCause == failedCredentials { // there is no trunk whose password could be wrong
		failure.hostCause = failedRefused
	}
	return dialog, failure
}

func (out *outgoing) newAddressFilter() (addressFilter, error) {
	g := out.g
	plain, secure := g.Addrs()
	f := addressFilter{
		networks: out.settings.Policy.SIPNetworks, own: g.cfg.Network.listPublicAddresses(), ownPorts: []uint16{plain.Port(), secure.Port()},
	}
	interfaces, err := net.InterfaceAddrs()
	for _, local := range interfaces {
		if prefix, err := netip.ParsePrefix(local.String()); err == nil {
			f.own = append(f.own, prefix.Addr())
		}
	}
	carriers := out.listTrunkNetworks()
	f.isTrunk = func(addr netip.Addr) bool {
		return g.trunks.isTrusted(addr) || slices.ContainsFunc(carriers, func(n netip.Prefix) bool { return n.Contains(addr) })
	}
	return f, err
}

// listTrunkNetworks includes disabled trunks, whose carriers may still accept calls from the gateway.
func (out *outgoing) listTrunkNetworks() (networks []netip.Prefix) {
	ctx, cancel := context.WithTimeout(out.ctx, requestTimeout)
	defer cancel()
	for _, t := range out.settings.Trunks {
		networks = append(networks, slices.DeleteFunc(slices.Clone(t.Networks), func(n netip.Prefix) bool { return n.Bits() == 0 })...)
		for _, host := range append([]string{t.Address, t.OutboundProxy, t.Domain}, t.BackupAddresses...) {
			servers, _ := out.g.agent.Resolve(ctx, "sip:"+host+";transport="+t.Transport) // none for an empty host
			for _, server := range servers {
				networks = append(networks, netip.PrefixFrom(server.Addr(), server.Addr().BitLen()))
			}
		}
	}
	return networks
}
