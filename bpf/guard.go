package bpf

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"time"

	"github.com/cilium/ebpf"

	"github.com/sotto-edge/sotto/bpf/tc"
)

// GuardConfig is what a Guard is made of.
type GuardConfig struct {
	Ports, Sessions, Sources int // most of each; of sources, those heard of last are remembered
	// Rate is how many packets per second a stranger may send, an IPv4 address or an IPv6 network of 64 bits, and Burst how many at once.
	Rate, Burst int
	// Allow are networks that may send as much as they like, Deny those that may send nothing. The longer prefix counts.
	Allow, Deny []netip.Prefix
	// ClassicSTUN lets the Binding requests of RFC 3489 count as STUN, except on the media port.
	ClassicSTUN bool
}

// mediaShare is how many packets of strangers at the media port count as one: a whole company behind one address may join at once.
const mediaShare = 10

const (
	maxGuardNetworks = 1 << 24 // only the entries in use take memory
	verdictDenied    = 2       // in the map of networks
)

// Guard drops what comes to guarded ports from those without a session, unless it is STUN and not too much of it. Attach, Prune,
// Interfaces and Close may be called from one goroutine at a time, the rest from any until Close.
type Guard struct {
	objects guardObjects
	program tc.Program
	packet  time.Duration // that one packet takes of a stranger's time
	links   map[int]tc.Attachment

	networks map[guardNetwork]uint8 // as the kernel has them
}

// NewGuard loads the guard. It drops nothing until it is attached, and has a port to guard.
func NewGuard(cfg GuardConfig) (*Guard, error) {
	spec, err := loadGuard()
	if err != nil {
		return nil, fmt.Errorf("bpf: parse packet filter object: %w", err)
	}
	for name, most := range map[string]int{
		"guarded": cfg.Ports, "sessions": cfg.Sessions, "sources": cfg.Sources, "networks": maxGuardNetworks,
	} {
		spec.Maps[name].MaxEntries = uint32(most)
	}
	g := &Guard{packet: time.Second / time.Duration(cfg.Rate), links: map[int]tc.Attachment{}, networks: map[guardNetwork]uint8{}}
	if err := errors.Join(spec.Variables["burst_time"].Set(uint64(g.packet)*uint64(cfg.Burst-1)), spec.Variables["classic_stun"].Set(cfg.ClassicSTUN)); err != nil {
		return nil, fmt.Errorf("bpf: configure packet filter: %w", err)
	}
	if err := spec.LoadAndAssign(&g.objects, nil); err != nil {
		return nil, fmt.Errorf("bpf: load packet filter: %w", err)
	}
	if g.program, err = tc.Prepare(g.objects.GuardTcx, tc.Hook{First: true}); err != nil {
		return nil, errors.Join(fmt.Errorf("bpf: load packet filter: %w", err), g.objects.Close())
	}
	if err := g.SetNetworks(cfg.Allow, cfg.Deny); err != nil {
		return nil, errors.Join(err, g.Close())
	}
	return g, nil
}

// SetNetworks replaces GuardConfig.Allow and GuardConfig.Deny. If it fails, the previous ones stay. It may
// be called from one goroutine at a time.
func (g *Guard) SetNetworks(allow, deny []netip.Prefix) error {
	wanted := map[guardNetwork]uint8{}
	// The index is the verdict, and deny wins a tie. The first entry keeps an IPv6 network that contains
	// the mapped addresses, such as ::/0, from matching IPv4.
	for verdict, networks := range [][]netip.Prefix{{netip.PrefixFrom(netip.IPv4Unspecified(), 0)}, allow, deny} {
		for _, p := range networks {
			p = p.Masked()
			key := guardNetwork{Bits: uint32(p.Bits())}
			if p.Addr().Is4() {
				key.Bits += 96
			}
			key.Addr.Word = words(p.Addr())
			wanted[key] = uint8(verdict)
		}
	}
	previous := maps.Clone(g.networks)
	if err := g.writeNetworks(wanted); err != nil {
		return fmt.Errorf("bpf: update the networks of the packet filter: %w", errors.Join(err, g.writeNetworks(previous)))
	}
	return nil
}

// writeNetworks changes the map in an order in which no source is denied that both lists let pass.
func (g *Guard) writeNetworks(wanted map[guardNetwork]uint8) error {
	for _, step := range []struct{ remove, denied bool }{{false, false}, {true, true}, {false, true}, {true, false}} {
		entries := wanted
		if step.remove {
			entries = g.networks
		}
		for key, verdict := range entries {
			old, present := g.networks[key]
			_, kept := wanted[key]
			switch {
			case (verdict == verdictDenied) != step.denied:
			case step.remove && !kept:
				if err := g.objects.Networks.Delete(key); err != nil {
					return err
				}
				delete(g.networks, key)
			case !step.remove && (!present || old != verdict):
				if err := g.objects.Networks.Put(key, verdict); err != nil {
					return err
				}
				g.networks[key] = verdict
			}
		}
	}
	return nil
}

// Attach has the guard see what comes in by an interface, before anybody else does. It does so once, however often it is called.
func (g *Guard) Attach(index int) error {
	if g.links[index] != nil {
		return nil
	}
	l, err := g.program.Attach(index)
	if err != nil {
		return fmt.Errorf("bpf: attach packet filter to interface %d: %w", index, err)
	}
	g.links[index] = l
	return nil
}

// Prune forgets interfaces that are gone, and those from which somebody else has taken the guard, so that it can be attached again.
func (g *Guard) Prune() { prune(g.links) }

// Interfaces returns how many interfaces the guard sees.
func (g *Guard) Interfaces() int { return len(g.links) }

// Watch guards a UDP port. That of media is one, too, for those who are in a meeting, and has more room for strangers.
func (g *Guard) Watch(local netip.AddrPort, media bool) error {
	at := guardWatched{PacketTime: uint64(g.packet)}
	if media {
		at.PacketTime, at.Media = at.PacketTime/mediaShare, 1
	}
	if err := g.objects.Guarded.Put(port(local), at); err != nil {
		return fmt.Errorf("bpf: start filtering %s: %w", local, err)
	}
	return nil
}

// Unwatch lets everything through to a port again.
func (g *Guard) Unwatch(local netip.AddrPort) error {
	if err := g.objects.Guarded.Delete(port(local)); err != nil && !errors.Is(err, ebpf.ErrKeyNotExist) {
		return fmt.Errorf("bpf: stop filtering %s: %w", local, err)
	}
	return nil
}

func port(local netip.AddrPort) guardPort {
	key := guardPort{Port: big(local.Port())}
	key.Local.Word = words(local.Addr())
	return key
}

// Admit lets everything through that a client sends to a guarded port; at that of media to whichever address, where server has none.
func (g *Guard) Admit(client, server netip.AddrPort) error {
	if err := g.objects.Sessions.Put(new(session(client, server)), []byte{1}); err != nil {
		return fmt.Errorf("bpf: add session to packet filter: %w", err)
	}
	return nil
}

// Forget makes a stranger of a client.
func (g *Guard) Forget(client, server netip.AddrPort) error {
	if err := g.objects.Sessions.Delete(new(session(client, server))); err != nil && !errors.Is(err, ebpf.ErrKeyNotExist) {
		return fmt.Errorf("bpf: remove session from packet filter: %w", err)
	}
	return nil
}

func session(client, server netip.AddrPort) guardSession {
	out := guardSession{LocalPort: big(server.Port()), RemotePort: big(client.Port())}
	out.Local.Word, out.Remote.Word = words(server.Addr()), words(client.Addr())
	return out
}

// guardVerdicts are their names, by number.
var guardVerdicts = [...]string{
	guardGuardVerdictKNOWN: "known", guardGuardVerdictALLOWED: "allowed", guardGuardVerdictSTRANGER: "stranger",
	guardGuardVerdictDENIED: "denied", guardGuardVerdictMALFORMED: "malformed", guardGuardVerdictSTRAY: "stray", guardGuardVerdictFLOOD: "flood",
}

// GuardVerdicts returns what a guard counts: packets that passed as known, allowed or stranger, and those dropped as denied, malformed,
// stray or flood.
func GuardVerdicts() []string { return append([]string(nil), guardVerdicts[:]...) }

// Verdicts returns how many packets met which end; those of none are left out.
func (g *Guard) Verdicts() (map[string]uint64, error) {
	return tally(g.objects.GuardVerdicts, guardVerdicts[:])
}

// Close takes the guard off all interfaces. It may be called twice.
func (g *Guard) Close() error {
	if err := errors.Join(detach(g.links), g.program.Close(), g.objects.Close()); err != nil {
		return fmt.Errorf("bpf: close packet filter: %w", err)
	}
	return nil
}
