package relaysetup

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"strconv"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/keepalived"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// Invitation is what another relay needs to honor the same credentials. It holds secrets. The seed and the
// certificate follow over the link, when the token is redeemed.
type Invitation struct {
	Format string `json:"format"`
	Token  string `json:"token"`
	URL    string `json:"url,omitempty"` // server.url
	// TURN has the effective settings, with the contents of the files that they name.
	TURN config.TURN `json:"turn"`
	// Floating is the address of the invited relay. Without one, it becomes a standby.
	Floating   hostaddr.Floating `json:"floating,omitzero"`
	Keepalived bool              `json:"keepalived,omitempty"`
}

// NewInvitation returns the invitation of a relay.
func NewInvitation(cfg config.Config, token string, floating hostaddr.Floating) Invitation {
	return Invitation{
		Format: join.Relays.InvitationFormat(), Token: token, URL: cfg.Server.URL, TURN: cfg.TURN, Floating: floating, Keepalived: keepalived.IsInstalledForRelay(),
	}
}

// ReadInvitation parses the output of `sotto-turn setup invite`.
func ReadInvitation(r io.Reader) (in Invitation, _ error) {
	err := join.DecodeInvitation(r, join.Relays, &in, func() bool {
		_, err := join.ParseToken(in.Token)
		return err == nil && len(in.TURN.ListFloating()) > 0
	})
	return in, err
}

// applyInvitation copies the settings that differ. p.relay has the present ones.
func (p *plan) applyInvitation(in Invitation) error {
	own, wanted := p.relay.TURN, in.TURN
	if err := p.assignAddresses(in); err != nil {
		return err
	}
	if err := p.validate(); err != nil {
		return err
	}
	wanted.Enabled = true
	if p.previous != nil {
		wanted.Allocations = max(wanted.Allocations, own.Allocations) // a standby may need more
	}
	adaptListeners(&wanted, own, hostaddr.ListLocal(p.relay.TURN.ListFloating())[0])
	have, want := own.ListValues(), wanted.ListValues()
	for _, key := range slices.Sorted(maps.Keys(want)) {
		if !slices.Contains(config.TURNMachineKeys, key) && !reflect.DeepEqual(have[key], want[key]) {
			p.setValue("turn."+key+"_file", nil)
			p.setValue("turn."+key, want[key])
		}
	}
	if p.relay.Server.URL == "" && in.URL != "" {
		p.setValue("server.url", in.URL)
	}
	return nil
}

// assignAddresses gives the relay the invitation's address, or else makes it a standby for all of the
// inviting relay's. One that has an address of its own keeps its role.
func (p *plan) assignAddresses(in Invitation) error {
	own, offered := p.relay.TURN.ListFloating(), in.TURN.ListFloating()
	switch {
	case in.Floating != hostaddr.Floating{}:
		p.setValue("turn.floating_address", in.Floating.String())
		p.setStandbyFor(slices.DeleteFunc(config.TURNFloating{StandbyFor: p.relay.TURN.StandbyFor}.ListFloating(), func(f hostaddr.Floating) bool { return f == in.Floating }))
	case p.relay.TURN.FloatingAddress == "":
		p.setStandbyFor(append(own, slices.DeleteFunc(offered, func(f hostaddr.Floating) bool { return slices.Contains(own, f) })...))
	case !p.isMember && !slices.Contains(offered, own[0]):
		return fmt.Errorf("this relay has the floating address %s: invite it from its standby, with `sotto-turn setup invite --floating-address '%[1]s'`", own[0])
	}
	return nil
}

func (p *plan) setStandbyFor(all []hostaddr.Floating) {
	var list []any
	for _, f := range all {
		list = append(list, f.String())
	}
	if len(list) == 0 {
		p.setValue("turn.standby_for", nil)
	} else {
		p.setValue("turn.standby_for", list)
	}
}

// adaptListeners replaces the other machine's addresses by a floating one, which stands for all that the relay
// has. A listen address whose port is right stays as it is.
func adaptListeners(wanted *config.TURN, own config.TURN, floating netip.Addr) {
	adapt := func(address string, present ...string) string {
		host, port, _ := net.SplitHostPort(address)
		addr, _ := netip.ParseAddr(host)
		if !addr.IsGlobalUnicast() {
			return address
		}
		for _, text := range present {
			if at, err := netip.ParseAddrPort(text); err == nil && strconv.Itoa(int(at.Port())) == port {
				return text
			}
		}
		return net.JoinHostPort(floating.String(), port)
	}
	adaptAll := func(main string, addresses, present []string) []string {
		adapted := []string{}
		for _, address := range addresses {
			if address = adapt(address, present...); address != main && !slices.Contains(adapted, address) {
				adapted = append(adapted, address)
			}
		}
		return adapted
	}
	wanted.Listen, wanted.TLSListen = adapt(wanted.Listen, own.Listen), adapt(wanted.TLSListen, own.TLSListen)
	wanted.AdditionalListen = adaptAll(wanted.Listen, wanted.AdditionalListen, own.AdditionalListen)
	wanted.AdditionalTLSListen = adaptAll(wanted.TLSListen, wanted.AdditionalTLSListen, own.AdditionalTLSListen)
}
