package standby_test

import (
	"cmp"
	"maps"
	"net/netip"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
)

// steps are what can happen, with their weights. A step that is impossible does nothing.
var steps = []struct {
	weight int
	run    func(*simulation)
}{
	{10, (*simulation).allocate},
	{14, (*simulation).addPeer},
	{6, (*simulation).refresh},
	{5, (*simulation).announceMove},
	{4, (*simulation).completeMove},
	{2, (*simulation).release},
	{3, (*simulation).terminate},
	{5, (*simulation).passTime},
	{6, (*simulation).changeRules},
	{8, (*simulation).stopMachine},
	{12, (*simulation).startMachine},
	{12, (*simulation).moveAddress},
	{3, (*simulation).partition},
	{3, (*simulation).heal},
	{3, (*simulation).toggleDrain},
	{8, (*simulation).placeCall},
	{4, (*simulation).handOver},
}

// pickServed returns a machine and one of its allocations, or nil.
func (sim *simulation) pickServed() (*machine, *allocation) {
	if m := pick(sim, sim.listHolders()); m != nil {
		return m, pick(sim, m.listAllocations())
	}
	return nil, nil
}

// addVersion notes a change that a machine has made.
func (m *machine) addVersion(a *allocation, change func(*version)) {
	var v version
	if len(a.versions) > 0 {
		v = m.getBounds(a)
	}
	change(&v)
	v.remembered = chooseLater(v.remembered, v.least.allocation)
	a.versions = append(a.versions, v)
	m.memory.edit(a, func(k *knowledge) { k.oldest, k.hasRecord = len(a.versions)-1, true })
	for _, other := range m.sim.allocations {
		other.mayEnd = other.mayEnd || a.isRival(other)
	}
}

// setLifetime applies a response to Allocate or Refresh.
func (v *version) setLifetime(lifetime time.Duration, response *stun.Message) {
	v.most.allocation, v.least.allocation = time.Now().Add(lifetime), time.Now().Add(lifetime)
	if ticket, err := response.Get(attrMobilityTicket); err == nil {
		v.ticket = string(ticket)
	}
}

func (sim *simulation) pickLifetime() (time.Duration, stun.Setter) {
	seconds := pick(sim, []uint32{600, 600, 900, 3600})
	return time.Duration(seconds) * time.Second, makeAttribute(stun.AttrLifetime, seconds)
}

func (sim *simulation) allocate() {
	m, c := pick(sim, sim.listHolders()), pick(sim, sim.clients)
	if m == nil {
		return
	}
	source, port := c.getSource(sim.random.IntN(sourcesPerClient)), firstPort+uint16(sim.random.IntN(portCount))
	lifetime, attribute := sim.pickLifetime()
	m.freePort = port
	response := c.request(m, source, stun.MethodAllocate, makeAttribute(stun.AttrRequestedTransport, 17<<24), attribute, stun.RawAttribute{Type: attrMobilityTicket})
	if m.freePort = 0; response == nil {
		return
	}
	all := m.server.Allocations()
	shown := all[slices.IndexFunc(all, func(a turn.Allocation) bool { return a.Relayed.Port() == port })]
	a := &allocation{id: shown.ID, client: c, relayed: shown.Relayed, sources: []netip.AddrPort{source}}
	sim.allocations = append(sim.allocations, a)
	sim.log("%s allocates %s for %s: %s, %s, %s", m.name, sim.nameAllocation(a), c.user, source, a.relayed, lifetime)
	m.addVersion(a, func(v *version) {
		v.clients = []netip.AddrPort{source}
		v.setLifetime(lifetime, response)
	})
	sim.seen["survivals"]-- // the next check finds it new
}

// request sends a request for an allocation that the machine serves. It may fail only if that is expected.
func (m *machine) request(a *allocation, from netip.AddrPort, mayFail bool, method stun.Method, attributes ...stun.Setter) *stun.Message {
	response := a.client.request(m, from, method, attributes...)
	m.sim.log("%s gets %s for %s from %s with %v: %t", m.name, method, m.sim.nameAllocation(a), from, attributes, response != nil)
	if admitted := m.rules.admits(a.client); response == nil && admitted && !mayFail || response != nil && !admitted {
		m.sim.t.Fatal("the response contradicts the rules")
	}
	return response
}

func (sim *simulation) addPeer() {
	m, a := sim.pickServed()
	if a == nil {
		return
	}
	p, method, attributes := sim.random.IntN(peerCount), stun.MethodCreatePermission, []stun.Setter(nil)
	if sim.isChosen(2) {
		method, attributes = stun.MethodChannelBind, []stun.Setter{makeAttribute(stun.AttrChannelNumber, uint32(firstChannel+p)<<16)}
	}
	shown := m.served[a]
	isOverQuota := !slices.Contains(shown.Permissions, getPeer(p).Addr()) && len(shown.Permissions) >= m.rules.permissions
	if m.request(a, shown.Client, m.rules.deniedPeers[p] || m.rules.permissions < peerCount, method, append(attributes, peerAttribute(p))...) == nil {
		return
	} else if isOverQuota {
		sim.t.Fatal("the permission exceeds the quota")
	}
	m.addVersion(a, func(v *version) {
		for _, d := range []*deadlines{&v.most, &v.least} {
			if d.permission[p] = time.Now().Add(5 * time.Minute); method == stun.MethodChannelBind {
				d.bound[p] = time.Now().Add(10 * time.Minute)
			}
		}
	})
}

func (sim *simulation) refresh() {
	if m, a := sim.pickServed(); a != nil {
		lifetime, attribute := sim.pickLifetime()
		if response := m.request(a, m.served[a].Client, false, stun.MethodRefresh, attribute); response != nil {
			m.addVersion(a, func(v *version) { v.setLifetime(lifetime, response) })
		}
	}
}

// announceMove sends the mobility ticket from another source (RFC 8016 §3.2.1).
func (sim *simulation) announceMove() {
	m, a := sim.pickServed()
	if a == nil {
		return
	}
	ticket, to := m.getBounds(a).ticket, a.client.getSource(sim.random.IntN(sourcesPerClient))
	if ticket == "" || slices.ContainsFunc(m.listAllocations(), func(other *allocation) bool { return slices.Contains(other.sources, to) }) {
		return
	}
	// The relay drops requests from unknown sources while it expects records.
	if response := m.request(a, to, m.store.IsExpecting(), stun.MethodRefresh, stun.RawAttribute{Type: attrMobilityTicket, Value: []byte(ticket)}); response != nil {
		isContested := slices.ContainsFunc(sim.allocations, func(other *allocation) bool { return slices.Contains(other.sources, to) })
		a.sources = append(a.sources, to)
		m.addVersion(a, func(v *version) {
			if v.next = to; isContested { // a replay gives the 5-tuple to an allocation that is already there
				v.next = netip.AddrPort{}
			}
			v.setLifetime(10*time.Minute, response)
		})
		if sim.isChosen(2) {
			sim.check()
			sim.completeMove()
		}
	}
}

func (sim *simulation) completeMove() {
	m := pick(sim, sim.listHolders())
	if m == nil {
		return
	}
	for _, a := range m.listAllocations() {
		if to := m.getBounds(a).next; to.IsValid() && !a.mayEnd {
			sim.log("%s gets data for %s from %s", m.name, sim.nameAllocation(a), to)
			m.exchange(datagram{to, serverAddress, formatChannelData(firstChannel+peerCount, nil)})
			m.addVersion(a, func(v *version) { v.clients, v.next = []netip.AddrPort{to}, netip.AddrPort{} })
			sim.seen["moves"]++
		}
	}
}

func (sim *simulation) release() {
	if m, a := sim.pickServed(); a != nil && m.request(a, m.served[a].Client, false, stun.MethodRefresh, makeAttribute(stun.AttrLifetime, 0)) != nil {
		a.mayEnd = true
		m.memory.edit(a, func(k *knowledge) { k.releasedUntil = m.getBounds(a).remembered.Add(-margin) })
	}
}

// terminate ends an allocation at any relay, which may only hold its record.
func (sim *simulation) terminate() {
	m, a := sim.pickServed()
	if a == nil {
		return
	}
	if sim.isChosen(3) {
		m = pick(sim, sim.listRunning())
	}
	if _, served := m.served[a]; m.server.End(a.id) != nil {
		if served || m.mustServe(a) {
			sim.t.Fatalf("%s cannot terminate %s", m.name, sim.nameAllocation(a))
		}
		return
	}
	m.noteTermination(a)
	if sim.isChosen(4) { // the operator gets no answer
		return
	}
	unreached, err := m.store.Confirm(sim.t.Context(), a.id)
	must.Succeed(sim.t, err)
	sim.log("%s confirms it, except for %v", m.name, unreached)
	sim.seen["terminations"]++
	for _, other := range sim.machines {
		other.confirmed[a] = other.confirmed[a] || !slices.Contains(unreached, other.name)
	}
	if sim.isChosen(2) {
		sim.check()
		pick(sim, append(sim.listRunning(), m)).restartAlone()
	}
}

// restartAlone cuts the power, and lets the machine replay its file before it hears from another.
func (m *machine) restartAlone() {
	m.crash(true)
	m.stop()
	m.sim.log("%s loses power, keeps %d bytes, and starts with the address", m.name, len(m.image))
	m.setAddress(true)
	m.start()
}

func (m *machine) noteTermination(a *allocation) {
	m.sim.log("%s terminates %s", m.name, m.sim.nameAllocation(a))
	a.mayEnd = true
	m.memory.edit(a, func(k *knowledge) { k.terminated = true })
}

// passTime prefers the moment at which something expires.
func (sim *simulation) passTime() {
	wait := time.Duration(sim.random.Int64N(int64(90 * time.Second)))
	if m := pick(sim, sim.listHolders()); m != nil && sim.isChosen(2) {
		var waits []time.Duration
		for _, a := range m.listAllocations() {
			d := m.getBounds(a).most
			for p := range peerCount {
				waits = append(waits, time.Until(chooseLater(d.permission[p], d.bound[p])))
			}
			waits = append(waits, time.Until(d.allocation))
		}
		waits = slices.DeleteFunc(waits, func(left time.Duration) bool { return left <= 0 || left > 10*time.Minute })
		slices.Sort(waits)
		wait = cmp.Or(pick(sim, waits[:min(len(waits), 2)]), wait)
	}
	sim.settle()
	sim.log("%s pass", wait)
	time.Sleep(wait - settleTime)
}

// changeRules changes one setting or restores all, usually on every machine.
func (sim *simulation) changeRules() {
	targets := sim.machines
	if sim.isChosen(3) {
		targets = []*machine{pick(sim, sim.machines)}
	}
	r := targets[0].rules
	switch sim.random.IntN(11) {
	case 0:
		r.removed[sim.random.IntN(len(credentials))] = true
	case 1:
		r.deniedPeers[sim.random.IntN(peerCount)] = true
	case 2:
		r.deniedClients[sim.random.IntN(clientCount)] = true
	case 3:
		r.allocations = 2 + sim.random.IntN(4)
	case 4:
		r.userAllocations = 1 + sim.random.IntN(2)
	case 5:
		r.permissions = 1
	default:
		r = defaultRules
	}
	for _, m := range targets {
		sim.log("%s gets the rules %+v", m.name, r)
		if m.setRules(r); m.process != nil {
			m.reload()
			time.Sleep(time.Microsecond)
			sim.check()
		}
	}
	if sim.isChosen(2) { // a replay applies more of the rules than a reload
		sim.moveAddress()
	}
}

func (m *machine) reload() {
	must.Succeed(m.sim.t, m.server.Reload(m.rules.convert()))
	for _, a := range m.listAllocations() {
		a.mayEnd = a.mayEnd || m.rules.deniedClients[a.client.index]
		for p, denied := range m.rules.deniedPeers {
			if denied && slices.Contains(m.served[a].Permissions, getPeer(p).Addr()) {
				m.addVersion(a, func(v *version) {
					v.most.removePeer(p)
					v.least.removePeer(p)
				})
			}
		}
	}
}

// stopMachine stops a process in order, kills it, or cuts the power. It may start again at once.
func (sim *simulation) stopMachine() {
	m := pick(sim, append(sim.listRunning(), sim.listHolders()...))
	if m == nil {
		return
	}
	how := pick(sim, []string{"is stopped", "is killed", "loses power"})
	if how == "is stopped" {
		m.image = m.stop()
		m.marks = []mark{{0, maps.Clone(m.memory)}}
	} else {
		m.crash(how == "loses power")
		m.stop()
	}
	sim.log("%s %s, and keeps %d bytes", m.name, how, len(m.image))
	if sim.isChosen(2) {
		sim.startMachine()
	}
}

func (sim *simulation) startMachine() {
	if m := pick(sim, slices.DeleteFunc(slices.Clone(sim.machines), func(m *machine) bool { return m.process != nil })); m != nil {
		if len(sim.listHolders()) == 0 && sim.isChosen(2) {
			m.setAddress(true)
		}
		sim.log("%s starts; address: %t", m.name, m.hasAddress)
		m.interruptReplay(m.start)
	}
}

// moveAddress gives a machine the address. The others usually lose it, unless a partition separates them from it.
func (sim *simulation) moveAddress() {
	to := pick(sim, sim.listRunning())
	if to == nil {
		return
	}
	for _, l := range sim.links {
		if i := slices.Index(l.ends[:], to); i >= 0 && l.ends[1-i].hasAddress && l.partitioned == sim.isChosen(5) {
			from := l.ends[1-i]
			sim.log("%s loses the address", from.name)
			if from.setAddress(false); from.process != nil {
				from.applyAddress()
			}
		}
	}
	sim.log("%s gains the address", to.name)
	to.setAddress(true)
	to.interruptReplay(to.applyAddress)
	if sim.isChosen(4) {
		sim.check()
		sim.moveAddress()
	}
}

// interruptReplay may let something happen while a replay binds one of its first ports.
func (m *machine) interruptReplay(replay func()) {
	sim := m.sim
	how, binds, victim := sim.random.IntN(10), 1+sim.random.IntN(3), pick(sim, sim.allocations)
	var terminating sync.WaitGroup
	var crashed, terminated bool
	m.onBind = func() {
		if binds--; binds != 0 || how > 3 {
			return
		}
		sim.seen["interrupted replays"]++
		switch how {
		case 0, 1:
			sim.log("%s crashes during the replay; power loss: %t", m.name, how == 1)
			m.crash(how == 1)
			crashed = true
		case 2:
			sim.log("%s loses the address during the replay", m.name)
			m.setAddress(false)
		case 3:
			terminating.Go(func() { terminated = m.server.End(victim.id) == nil })
			runtime.Gosched()
		}
	}
	replay()
	terminating.Wait()
	m.onBind = nil
	if terminated {
		m.noteTermination(victim)
	}
	if how <= 3 && binds <= 0 { // the next check does not see why it has refused anything
		for _, a := range sim.allocations {
			if !m.rules.admits(a.client) || m.rules.allocations < defaultRules.allocations || m.rules.userAllocations < defaultRules.userAllocations || a.mayEnd {
				m.memory.allowRefusal(a)
				m.marks[len(m.marks)-1].memory.allowRefusal(a)
			}
		}
	}
	if crashed {
		m.stop()
	} else if !m.hasAddress {
		m.applyAddress()
	}
}

// partition cuts one machine off, or only one link.
func (sim *simulation) partition() {
	m, one := pick(sim, sim.machines), sim.isChosen(4)
	for _, l := range sim.links {
		if slices.Contains(l.ends[:], m) {
			sim.log("%s is cut", l)
			l.partitioned = true
			if l.disconnect(); one {
				return
			}
		}
	}
}

func (sim *simulation) heal() {
	sim.log("all links work")
	for _, l := range sim.links {
		l.partitioned = false
	}
}
