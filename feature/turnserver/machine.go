package turnserver

import (
	"log/slog"
	"net/netip"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/policy"
)

// Machine holds the addresses that a peer policy depends on.
type Machine struct {
	turn.Addresses
	Local []netip.Prefix
}

// ExamineMachine returns the addresses that a server would start with.
func ExamineMachine(cfg config.Config) (m Machine, err error) {
	if m.Local, err = hostaddr.ListUsable(); err != nil {
		return m, err
	}
	public := hostaddr.TrackPublic(cfg.Media.PublicAddresses, slog.New(slog.DiscardHandler))
	defer public.Close()
	m.Relay4, m.Relay6 = chooseRelayAddresses(cfg.TURN, public.List(), m.Local)
	fixed, _ := selectFixed(cfg.TURN, public.List(), nil)
	hostaddr.Pick(&m.Public4, &m.Public6, fixed, nil)
	addFloating(&m.Addresses, cfg.TURN, m.Local)
	return m, nil
}

// BuildPolicy returns the peer policy that the default realm has on the machine.
func (m Machine) BuildPolicy(cfg config.TURN) *policy.Peers {
	p := newPeerPolicy(cfg.TURNAccess, cfg.AllowPeers, cfg.DenyPeers)
	p.Know(m.Local, nil)
	p.SetNAT(mapPublicToLocal(m.Addresses))
	return p
}
