package gateway

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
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
func (out *outgoing) dialAddress(uri sipmsg.URI) (dialog *ua.Call, failure *dialFailure) {
	access := out.settings.Access
	transport := ua.Transport(uri.Params.Get("transport"))
	switch {
	case uri.Scheme == "sips":
		transport = ua.TLS
	case access.DirectRequireTLS && transport == "":
		transport, uri.Params = ua.TLS, uri.Params.With("transport", string(ua.TLS))
	case access.DirectRequireTLS && transport != ua.TLS:
		const remedy = "calls to SIP addresses require TLS: omit the transport, or set directRequireTls=false"
		return nil, failLocally(403, phonelink.NotAllowed, remedy).setCause(failedEncryption)
	}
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
	for _, out.party.srtp = range listAddressOffers(access, transport) {
		if dialog, failure = out.sendInvite(options); !out.mayRetry(failure) || failure.hostCause != failedIncompatible {
			break
		}
	}
	switch {
	case failure == nil:
	case failure.hostCause == failedCredentials: // there is no trunk whose password could be wrong
		failure.hostCause = failedRefused
	case failure.hostCause == failedUnreachable && access.DirectRequireTLS:
		failure.setCause(failedEncryption).reason += "; if the callee lacks TLS, set directRequireTls=false"
	case failure.hostCause == failedIncompatible && access.DirectRequireSRTP:
		failure.setCause(failedEncryption).reason += "; if the callee lacks SRTP, set directRequireSrtp=false"
	}
	return dialog, failure
}

// listAddressOffers returns the offers to try on a SIP address while it refuses them. The transport is
// empty if DNS selects it.
func listAddressOffers(access store.Access, transport ua.Transport) []rtpleg.SRTPPolicy {
	switch {
	case access.DirectRequireSRTP && transport == ua.TLS:
		return []rtpleg.SRTPPolicy{rtpleg.SRTPRequired, rtpleg.SRTPDTLS}
	case access.DirectRequireSRTP:
		return []rtpleg.SRTPPolicy{rtpleg.SRTPRequired}
	case transport == ua.TLS:
		return []rtpleg.SRTPPolicy{rtpleg.SRTPRequired, rtpleg.SRTPDTLS, rtpleg.SRTPOptional}
	}
	return []rtpleg.SRTPPolicy{rtpleg.SRTPOptional, rtpleg.SRTPRequired}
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
