package relay

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/bpf"
	"github.com/sotto-edge/sotto/internal/net/netlink"
)

// Kernel relays in the kernel, where packets come in from the device. Netfilter does not see what it relays, so it refuses
// flows that the host's NAT translates. Neither does IPsec, so a flow stays in user space while a policy covers it.
//
// It attaches itself to the interfaces that flows' ways lead through, and follows the routing table: a flow whose way is lost goes
// back to the server until there is one again.
//
// By XDP it does so in the drivers of network cards, which is cheaper there. Its tcx program stands behind: for what XDP leaves, and for
// interfaces whose drivers have none.
type Kernel struct {
	watches []*netlink.Subscription
	follows sync.WaitGroup // until no one follows what they say

	mu         sync.Mutex
	closed     bool
	kernel     *bpf.Relay
	routes     *routes
	neighbours *neighbours // nil: not by XDP
	conntrack  conntrack
	ipsec      ipsecPolicies
	fallback   Engine // may be nil
	flows      map[Flow]*placed
	free       []uint32 // slots given back
	next       uint32   // slot never used
	limit      uint32
	stats      Stats // but for the levels

	xdpRefusals map[uint32]xdpRefusal // by interface index
}

// placed is a flow that the engine was told of.
type placed struct {
	slot     uint32 // first of two: up, down
	stranded bool   // it has no route, or an IPsec policy covers it
	hops     [2]hop // that it is handed to

	unverified bool // not yet in the eBPF map; see SetFallback
}

// NewTCX loads the kernel's part for as many flows. It fails where eBPF is not to be had, with the reason.
func NewTCX(flows int) (*Kernel, error) { return newKernel(flows, false) }

// NewXDP is NewTCX for one that relays by XDP where drivers have it.
func NewXDP(flows int) (*Kernel, error) { return newKernel(flows, true) }

func newKernel(flows int, early bool) (*Kernel, error) {
	e := &Kernel{flows: map[Flow]*placed{}, limit: uint32(2 * flows), xdpRefusals: map[uint32]xdpRefusal{}}
	if err := e.open(early); err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}

func (e *Kernel) open(early bool) (err error) {
	load := bpf.NewTCXRelay
	if early {
		load = bpf.NewRelay
	}
	if e.kernel, err = load(int(e.limit)); err != nil {
		return fmt.Errorf("relay: %w", err)
	}
	if e.routes, err = newRoutes(); err != nil {
		return err
	}
	e.conntrack = openConntrack()
	if err := e.watchIPsec(); err != nil {
		return err
	}
	if !early {
		return e.watch(unix.NETLINK_ROUTE, changes, e.moved)
	}
	if e.neighbours, err = newNeighbours(e.kernel, e.routes, int(e.limit)); err != nil {
		return err
	}
	return errors.Join(e.watch(unix.NETLINK_ROUTE, changes, e.moved), e.watch(unix.NETLINK_ROUTE, unix.RTMGRP_NEIGH, e.met))
}

// watch passes the notifications of netlink groups to f until Close.
func (e *Kernel) watch(protocol int, groups uint32, f func([]syscall.NetlinkMessage)) error {
	w, err := netlink.SubscribeProtocol(protocol, groups)
	if err != nil {
		return err
	}
	e.watches = append(e.watches, w)
	e.follows.Go(func() {
		for {
			messages, ok := w.Wait()
			if !ok {
				return
			}
			f(messages)
		}
	})
	return nil
}

// Add begins to relay a flow. It asks the kernel and waits for nobody else.
func (e *Kernel) Add(f Flow) error {
	f, ok := f.plain()
	if !ok {
		return ErrUnsupported
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return ErrUnsupported
	}
	if _, there := e.flows[f]; there {
		return nil
	}
	nat := e.checkNAT(f)
	if errors.Is(nat, errTranslated) {
		e.stats.Translated++
		return fmt.Errorf("%w: %w", ErrUnsupported, nat)
	}
	slot, err := e.takeSlots()
	if err != nil {
		return err
	}
	p := &placed{slot: slot, unverified: nat != nil}
	if err := e.place(f, p); errors.Is(err, unix.ENETUNREACH) || errors.Is(err, errIPsec) {
		// A replay follows an address at once, and its routes may come later. A change of routes or policies places the flow.
		p.stranded = true
		e.stats.Losses++
	} else if err != nil {
		e.free = append(e.free, slot)
		return fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	e.flows[f] = p
	return nil
}

// Remove ends it. Packets that the program has in its hands at this moment still leave.
func (e *Kernel) Remove(f Flow) {
	f = f.unmapped()
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.closed {
		e.remove(f)
	}
}

func (e *Kernel) remove(f Flow) {
	p, there := e.flows[f]
	if !there {
		return
	}
	e.displace(f)
	delete(e.flows, f)
	e.free = append(e.free, p.slot)
}

// Count returns what has been relayed since Add, from the client and to it.
func (e *Kernel) Count(f Flow) (up, down Counters, ok bool) {
	f = f.unmapped()
	e.mu.Lock()
	defer e.mu.Unlock()
	if p := e.flows[f]; p != nil && p.unverified && !e.closed {
		e.verify(f, p)
	}
	p, there := e.flows[f]
	if !there || e.closed {
		return Counters{}, Counters{}, false
	}
	u, err := e.kernel.Traffic(p.slot)
	d, err2 := e.kernel.Traffic(p.slot + 1)
	return Counters(u), Counters(d), err == nil && err2 == nil
}

// Engine returns its name.
func (e *Kernel) Engine() string {
	if e.neighbours != nil {
		return "xdp"
	}
	return "tcx"
}

// EngineOf returns the same as Engine, or "none" while the kernel passes a flow on to user space.
func (e *Kernel) EngineOf(f Flow) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	if p := e.flows[f.unmapped()]; p != nil && p.stranded {
		return noEngine
	}
	return e.Engine()
}

// Verdicts returns the names of what can become of a packet in the kernel.
func Verdicts() []string { return bpf.VerdictNames() }

// Verdicts returns how many packets met which end in the kernel, relayed or not.
func (e *Kernel) Verdicts() (map[string]uint64, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, nil
	}
	return e.kernel.Verdicts()
}

// Attach looks at what comes in by an interface from now on, which Add does by itself where a flow's way leads. It is a way to know in
// advance: an error says why not. ErrDriver is that only XDP is missing.
func (e *Kernel) Attach(index int) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return ErrUnsupported
	}
	return e.attach(uint32(index))
}

// Stats returns what the engine says of itself.
func (e *Kernel) Stats() Stats {
	e.mu.Lock()
	defer e.mu.Unlock()
	out := e.stats
	if e.closed {
		return out
	}
	out.Flows = len(e.flows)
	out.Interfaces, out.Drivers = e.kernel.Interfaces()
	for _, p := range e.flows {
		if p.stranded {
			out.Stranded++
		}
	}
	return out
}

// Reconcile makes what the kernel has true to the flows that live: it forgets others, enters what is missing, and attaches the relay
// again where somebody else has taken it off.
func (e *Kernel) Reconcile(live []Flow) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	alive, keep := make(map[Flow]bool, len(live)), make(map[bpf.Key]bool, 2*len(live))
	for _, f := range live {
		f = f.unmapped()
		alive[f] = true
	}
	for f, p := range e.flows {
		if !alive[f] {
			e.remove(f)
			e.stats.Strays++
		} else if !p.stranded && !p.unverified {
			up, down := keys(f)
			keep[up], keep[down] = true, true
		}
	}
	e.look()
	_ = e.ipsec.reload() // after a failure every flow is covered
	entered, err := e.kernel.Keys()
	if err != nil {
		return // and again the next time
	}
	for _, k := range entered {
		if keep[k] {
			delete(keep, k)
		} else if e.kernel.Delete(k) == nil {
			e.stats.Strays++
		}
	}
	e.stats.Gaps += uint64(len(keep))
	hops := map[hop]bool{}
	for f, p := range e.flows {
		e.again(f)
		hops[p.hops[0]], hops[p.hops[1]] = true, true
	}
	if e.neighbours != nil {
		e.neighbours.keep(hops)
	}
}

// look has everything asked for again that is known of interfaces and neighbours. Not every change of theirs is said.
func (e *Kernel) look() {
	e.routes.forget()
	e.kernel.Prune()
	if e.neighbours != nil {
		e.neighbours.refreshAll()
	}
}

// Close gives all traffic back to the server's sockets. It may be called twice.
func (e *Kernel) Close() error {
	e.mu.Lock()
	var err error
	if !e.closed {
		e.closed = true
		err = e.release()
	}
	e.mu.Unlock()
	e.follows.Wait()
	return err
}

// release lets go of what there is; who follows changes then ends.
func (e *Kernel) release() error {
	errs := []error{e.conntrack.close(), e.ipsec.close()}
	for _, w := range e.watches {
		errs = append(errs, w.Close())
	}
	if e.kernel != nil {
		errs = append(errs, e.kernel.Close())
	}
	if e.neighbours != nil {
		errs = append(errs, e.neighbours.close())
	}
	if e.routes != nil {
		errs = append(errs, e.routes.close())
	}
	return errors.Join(errs...)
}

// moved looks up the routes of the flows again after a change of the links, addresses or routes.
func (e *Kernel) moved(messages []syscall.NetlinkMessage) {
	onlyIPv6 := concernsOnlyIPv6(messages)
	for _, f := range e.changed() {
		if onlyIPv6 && f.Client.Addr().Is4() && f.Peer.Addr().Is4() {
			continue
		}
		e.mu.Lock() // one by one: Add and Remove do not wait for all of them
		e.again(f)
		e.mu.Unlock()
	}
}

// concernsOnlyIPv6 reports whether all notifications are about IPv6 addresses and routes, which autoconfiguration
// changes often. No messages mean that some were lost.
func concernsOnlyIPv6(messages []syscall.NetlinkMessage) bool {
	for _, m := range messages {
		kinds := []uint16{unix.RTM_NEWADDR, unix.RTM_DELADDR, unix.RTM_NEWROUTE, unix.RTM_DELROUTE}
		if !slices.Contains(kinds, m.Header.Type) || len(m.Data) == 0 || m.Data[0] != unix.AF_INET6 {
			return false
		}
	}
	return len(messages) > 0
}

// met looks at neighbours of which something has changed.
func (e *Kernel) met(messages []syscall.NetlinkMessage) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	if messages == nil {
		e.neighbours.refreshAll()
	}
	for i := range messages {
		if h, ok := changed(messages[i].Data); ok {
			e.neighbours.refresh(h)
		}
	}
}

// changed returns the flows whose ways may have.
func (e *Kernel) changed() []Flow {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil
	}
	e.look()
	return slices.Collect(maps.Keys(e.flows))
}

// again finds the way of a flow once more. Without one the server relays it.
func (e *Kernel) again(f Flow) {
	p, there := e.flows[f]
	if !there || e.closed {
		return
	}
	lost := e.place(f, p) != nil
	if lost {
		e.displace(f)
	}
	switch {
	case lost && !p.stranded:
		e.stats.Losses++
	case !lost && p.stranded:
		e.stats.Returns++
	}
	p.stranded = lost
}

// takeSlots returns the first of two free counters, both zero.
func (e *Kernel) takeSlots() (uint32, error) {
	if n := len(e.free); n > 0 {
		slot := e.free[n-1]
		if err := errors.Join(e.kernel.Clear(slot), e.kernel.Clear(slot+1)); err != nil {
			return 0, fmt.Errorf("%w: %w", ErrUnsupported, err)
		}
		e.free = e.free[:n-1]
		return slot, nil
	}
	if e.next == e.limit {
		return 0, fmt.Errorf("%w: %d flows in use", ErrFull, len(e.flows))
	}
	e.next += 2
	return e.next - 2, nil
}

// place enters both directions, the one back first: a peer may answer the first packet.
func (e *Kernel) place(f Flow, p *placed) error {
	if e.ipsec.covers(f) {
		return errIPsec
	}
	toPeer, err := e.way(f.Relayed.Addr(), f.Peer.Addr())
	if err != nil {
		return err
	}
	toClient, err := e.way(f.Server.Addr(), f.Client.Addr())
	if err != nil {
		return err
	}
	if p.unverified {
		return nil
	}
	p.hops = [2]hop{{toPeer.Interface, toPeer.Hop}, {toClient.Interface, toClient.Hop}}
	toPeer.Source, toPeer.Dest, toPeer.Slot = f.Relayed, f.Peer, p.slot
	toClient.Source, toClient.Dest, toClient.Slot, toClient.Channel = f.Server, f.Client, p.slot+1, f.Channel
	up, down := keys(f)
	if err := e.kernel.Put(down, toClient); err != nil {
		return err
	}
	if err := e.kernel.Put(up, toPeer); err != nil {
		return errors.Join(err, e.kernel.Delete(down))
	}
	return nil
}

// way says how packets from one address reach another, and lets the relay see what comes in from there.
func (e *Kernel) way(from, to netip.Addr) (bpf.Way, error) {
	w, err := e.routes.find(from, to)
	if err != nil {
		return bpf.Way{}, err
	}
	if err := e.attach(w.Interface); err != nil && !errors.Is(err, ErrDriver) {
		return bpf.Way{}, fmt.Errorf("%w: %w", ErrInterface, err)
	}
	if e.neighbours != nil {
		w.Next = e.neighbours.row(hop{w.Interface, w.Hop})
	}
	return w, nil
}

// attach has the relay see what comes in by an interface; ErrDriver: by its tcx program alone.
func (e *Kernel) attach(index uint32) error {
	d, err := e.routes.device(index)
	if err != nil {
		return err
	}
	if d.seen {
		return d.refused
	}
	d.seen, d.refused = true, e.kernel.Attach(int(index))
	if d.refused == nil && e.neighbours != nil {
		d.refused = e.attachXDP(index, d)
	}
	return d.refused
}

// xdpRefusal is a driver's answer at one MTU.
type xdpRefusal struct {
	mtu uint32
	err error
}

// attachXDP asks a driver that has refused again only at another MTU, because drivers write each refusal
// to the kernel log.
func (e *Kernel) attachXDP(index uint32, d *device) error {
	if r := e.xdpRefusals[index]; r.mtu == d.mtu {
		return r.err
	}
	delete(e.xdpRefusals, index)
	err := e.kernel.AttachEarly(int(index), d.address)
	if err == nil {
		return nil
	}
	invalid := errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ERANGE)
	if invalid && d.mtu > 1500 {
		err = fmt.Errorf("the MTU of %d is probably too large for it; try 1500: %w", d.mtu, err)
	}
	err = fmt.Errorf("%w: %w", ErrDriver, err)
	if invalid || errors.Is(err, unix.EOPNOTSUPP) { // other causes pass, such as a predecessor's program
		e.xdpRefusals[index] = xdpRefusal{d.mtu, err}
	}
	return err
}

// displace takes both directions out. Deleting what may not be there fails for no reason that a second attempt would mend.
func (e *Kernel) displace(f Flow) {
	up, down := keys(f)
	_ = e.kernel.Delete(up)
	_ = e.kernel.Delete(down)
}

func keys(f Flow) (up, down bpf.Key) {
	return bpf.Key{Local: f.Server, Remote: f.Client, Channel: f.Channel}, bpf.Key{Local: f.Relayed, Remote: f.Peer}
}
