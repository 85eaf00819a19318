package relay

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"

	"github.com/sotto-edge/sotto/bpf"
	"github.com/sotto-edge/sotto/internal/net/netlink"
)

// Guard keeps strangers from UDP ports before any socket sees what they send. It stands at all Ethernet interfaces that have an address
// of a guarded port, and follows them as they come, go, and get other addresses.
type Guard struct {
	*bpf.Guard
	watch  *netlink.Subscription
	follow sync.WaitGroup

	mu     sync.Mutex
	closed bool
	ports  []netip.AddrPort        // that carry nothing but TURN
	media  uint16                  // that TURN shares with media, at all addresses; 0: none
	at     map[netip.AddrPort]bool // of media, as the kernel knows them
}

// NewGuard loads a guard, which has nothing to guard yet.
func NewGuard(cfg bpf.GuardConfig) (*Guard, error) {
	kernel, err := bpf.NewGuard(cfg)
	if err != nil {
		return nil, fmt.Errorf("relay: %w", err)
	}
	w, err := netlink.Subscribe(changes)
	if err != nil {
		return nil, errors.Join(err, kernel.Close())
	}
	g := &Guard{Guard: kernel, watch: w, at: map[netip.AddrPort]bool{}}
	g.follow.Go(func() {
		for {
			if _, ok := w.Wait(); !ok {
				return
			}
			g.mu.Lock()
			if !g.closed {
				_ = g.stand() // whoever has just gone is not to be guarded, and whoever comes says so once more when he is up
			}
			g.mu.Unlock()
		}
	})
	return g, nil
}

// Watch guards ports that carry nothing but TURN, and one that it shares with media (0: none).
func (g *Guard) Watch(ports []netip.AddrPort, media uint16) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return net.ErrClosed
	}
	for _, p := range ports {
		if err := g.Guard.Watch(p, false); err != nil {
			return err
		}
	}
	g.ports, g.media = append(g.ports, ports...), media
	return g.stand()
}

// OpenMedia lets everything through to the port of media again. net.ErrClosed: that has been so since Close.
func (g *Guard) OpenMedia() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return net.ErrClosed
	}
	g.media = 0
	return g.stand()
}

// Interfaces returns how many interfaces it stands at.
func (g *Guard) Interfaces() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return 0
	}
	return g.Guard.Interfaces()
}

// stand makes true where the guard stands, and for which addresses of media.
func (g *Guard) stand() error {
	g.Prune()
	all, err := net.Interfaces()
	if err != nil {
		return fmt.Errorf("relay: list network interfaces: %w", err)
	}
	var errs []error
	media := map[netip.AddrPort]bool{}
	for _, i := range all {
		if i.Flags&net.FlagLoopback != 0 || len(i.HardwareAddr) != 6 {
			continue
		}
		addrs, err := i.Addrs()
		if err != nil {
			continue // it has just gone
		}
		wanted := false
		for _, a := range addrs {
			p, err := netip.ParsePrefix(a.String())
			if err != nil {
				continue
			}
			at := p.Addr().Unmap()
			if g.media != 0 {
				media[netip.AddrPortFrom(at, g.media)] = true
			}
			wanted = wanted || g.media != 0 || g.guards(at)
		}
		if wanted {
			errs = append(errs, g.Attach(i.Index))
		}
	}
	for a := range g.at {
		if !media[a] {
			errs = append(errs, g.Unwatch(a))
			delete(g.at, a)
		}
	}
	for a := range media {
		if !g.at[a] {
			errs = append(errs, g.Guard.Watch(a, true))
			g.at[a] = true
		}
	}
	return errors.Join(errs...)
}

func (g *Guard) guards(a netip.Addr) bool {
	for _, p := range g.ports {
		if p.Addr().Unmap() == a {
			return true
		}
	}
	return false
}

// Close takes it off all interfaces. It may be called twice.
func (g *Guard) Close() error {
	g.mu.Lock()
	var err error
	if !g.closed {
		g.closed = true
		err = errors.Join(g.watch.Close(), g.Guard.Close())
	}
	g.mu.Unlock()
	g.follow.Wait()
	return err
}
