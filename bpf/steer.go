package bpf

import (
	"errors"
	"fmt"
	"net/netip"
	"syscall"

	"github.com/cilium/ebpf"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

// Steering gives each datagram to that socket of a group which has its sender's session. One goroutine uses it at a time.
type Steering struct {
	objects steerObjects
	entered map[netip.AddrPort]int
}

// NewSteering has a group of sockets chosen among by where their peers belong, for as many of them. Nobody is known at first, and a hash
// chooses. The sockets keep the program for as long as one of them is open, and with it goes everything else.
func NewSteering(group []*udp.Socket, peers int) (*Steering, error) {
	spec, err := loadSteer()
	if err != nil {
		return nil, fmt.Errorf("bpf: parse steering object: %w", err)
	}
	var queues []int
	for _, s := range group {
		queues = append(queues, s.Queues()...)
	}
	if len(queues) == 0 {
		return nil, fmt.Errorf("bpf: steer: %w", errors.ErrUnsupported)
	}
	spec.Maps["peers"].MaxEntries, spec.Maps["queues"].MaxEntries = uint32(peers), uint32(len(queues))
	var patient [8]steerPattern
	for i, p := range udp.Patient {
		patient[i] = steerPattern{Mask: big(p.Mask), Is: big(p.Is)}
	}
	for name, value := range map[string]any{
		"patient": patient, "patterns": uint32(len(udp.Patient)), "sockets": uint32(len(group)), "queues_each": uint32(len(queues) / len(group)),
	} {
		if err := spec.Variables[name].Set(value); err != nil {
			return nil, fmt.Errorf("bpf: configure steering program: %w", err)
		}
	}
	s := &Steering{entered: map[netip.AddrPort]int{}}
	if err := spec.LoadAndAssign(&s.objects, nil); err != nil {
		return nil, fmt.Errorf("bpf: load steering program: %w", err)
	}
	for i, fd := range queues {
		if err := s.objects.Queues.Put(uint32(i), uint64(fd)); err != nil {
			return nil, errors.Join(fmt.Errorf("bpf: add socket to steering map: %w", err), s.Close())
		}
	}
	if err := group[0].Choose(s.objects.SteerMedia.FD()); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Steer replaces what is known of peers. It returns how many of them it has room for.
func (s *Steering) Steer(rows []udp.Steered) (int, error) {
	wanted := make(map[netip.AddrPort]int, len(rows))
	for _, r := range rows {
		wanted[r.Remote] = r.Index
	}
	for a := range s.entered {
		if _, stays := wanted[a]; stays {
			continue
		}
		if err := s.objects.Peers.Delete(peer(a)); err != nil && !errors.Is(err, ebpf.ErrKeyNotExist) {
			return len(s.entered), fmt.Errorf("bpf: remove peer from steering map: %w", err)
		}
		delete(s.entered, a)
	}
	for a, index := range wanted {
		if was, there := s.entered[a]; there && was == index {
			continue
		}
		err := s.objects.Peers.Put(peer(a), uint32(index))
		if errors.Is(err, syscall.E2BIG) {
			continue // full: a hash finds those who are left
		}
		if err != nil {
			return len(s.entered), fmt.Errorf("bpf: add peer to steering map: %w", err)
		}
		s.entered[a] = index
	}
	return len(s.entered), nil
}

// Close lets go of the program; the sockets keep it, and what it knew last. It may be called twice.
func (s *Steering) Close() error {
	if err := s.objects.Close(); err != nil {
		return fmt.Errorf("bpf: close steering program: %w", err)
	}
	return nil
}

func peer(a netip.AddrPort) steerPeer {
	out := steerPeer{Port: big(a.Port())}
	out.Addr.Word = words(a.Addr())
	return out
}
