package standby_test

import (
	"fmt"
	"net/netip"
	"slices"
	"testing/synctest"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
)

// check compares every running machine with the model.
func (sim *simulation) check() {
	synctest.Wait()
	sim.lowerBounds()
	for _, m := range sim.listRunning() {
		m.readFile()
		before := m.served
		m.listServed()
		for _, a := range sim.allocations {
			if shown, ok := m.served[a]; ok {
				_, isOld := before[a]
				m.checkServed(a, shown, !isOld)
			} else if m.hasAddress {
				m.checkMissing(a)
			}
		}
		m.checkPackets()
	}
}

// lowerBounds gives up the promises that a replay on some machine may break.
func (sim *simulation) lowerBounds() {
	for _, m := range sim.machines {
		for _, a := range sim.allocations {
			if k := m.memory[a]; !time.Now().Before(a.versions[k.oldest].remembered.Add(-margin)) {
				m.memory.edit(a, func(k *knowledge) { k.oldest, k.hasRecord, k.hasRefused = 0, false, false })
			}
			for i := range a.versions {
				for p := range peerCount {
					if m.rules.deniedPeers[p] || m.rules.permissions < peerCount {
						a.versions[i].least.removePeer(p)
					}
				}
			}
		}
	}
}

func (m *machine) listServed() {
	m.served = map[*allocation]turn.Allocation{}
	for _, shown := range m.server.Allocations() {
		if shown.User == visitorUser {
			continue
		}
		i := slices.IndexFunc(m.sim.allocations, func(a *allocation) bool { return a.id == shown.ID })
		if i < 0 || m.sim.allocations[i].relayed != shown.Relayed || m.sim.allocations[i].client.user != shown.User {
			m.sim.t.Fatalf("%s serves %+v, which no client has allocated", m.name, shown)
		}
		m.served[m.sim.allocations[i]] = shown
	}
}

func (m *machine) getBounds(a *allocation) version { return a.mergeVersions(m.memory[a].oldest) }

// countServed returns the number of allocations of a client's user, and of the client itself.
func (m *machine) countServed(c *client) (ofUser, ofClient int) {
	for a := range m.served {
		if a.client.user == c.user {
			ofUser++
		}
		if a.client == c {
			ofClient++
		}
	}
	return ofUser, ofClient
}

// checkServed checks an allocation that the machine has. Lowered quotas and removed credentials concern only new ones.
func (m *machine) checkServed(a *allocation, shown turn.Allocation, isNew bool) {
	k, bounds, fault := m.memory[a], m.getBounds(a), ""
	switch ofUser, _ := m.countServed(a.client); {
	case !m.hasAddress:
		fault = "without the address"
	case m.confirmed[a]:
		fault = "after it has confirmed the termination"
	case k.terminated:
		fault = "after the termination has reached it"
	case time.Now().Before(k.releasedUntil):
		fault = "after the release has reached it"
	case !time.Now().Before(bounds.most.allocation) || shown.Expires.After(bounds.most.allocation):
		fault = "beyond its lifetime"
	case !slices.Contains(bounds.clients, shown.Client):
		fault = "where the client no longer is"
	case m.rules.deniedClients[a.client.index] || isNew && !m.rules.admits(a.client):
		fault = "against its rules"
	case isNew && (len(m.served) > m.rules.allocations || ofUser > m.rules.userAllocations || max(len(shown.Permissions), len(shown.Channels)) > m.rules.permissions):
		fault = "beyond a quota"
	}
	if fault != "" {
		m.sim.t.Fatalf("%s serves %s %s: %+v", m.name, m.sim.nameAllocation(a), fault, shown)
	}
	if isNew && m.mustServe(a) {
		m.sim.seen["survivals"]++
	}
	m.memory.edit(a, func(k *knowledge) { k.hasRecord = true })
}

// mustServe reports whether the machine has a record of an allocation that has certainly not ended.
func (m *machine) mustServe(a *allocation) bool {
	return m.memory[a].hasRecord && !a.mayEnd && time.Now().Add(margin).Before(m.getBounds(a).least.allocation)
}

// mayWithhold reports whether the machine may have refused a record before it could pass that on.
func (m *machine) mayWithhold(a *allocation) bool {
	return m.hasAddress && time.Now().Before(a.mergeVersions(0).most.allocation) &&
		!slices.ContainsFunc(m.server.Allocations(), func(shown turn.Allocation) bool { return shown.ID == a.id })
}

// checkMissing checks that a machine with the address has a reason to lack an allocation.
func (m *machine) checkMissing(a *allocation) {
	ofUser, ofClient := m.countServed(a.client)
	isFull := ofUser >= m.rules.userAllocations || ofClient >= m.rules.allocations-len(m.served)-m.countVisitors() // or over the fair share
	if m.mustServe(a) {
		if m.rules.admits(a.client) && !isFull {
			m.sim.t.Fatalf("%s has lost %s: %+v", m.name, m.sim.nameAllocation(a), m.store.Stats())
		}
		m.sim.seen["refusals"]++
	}
	if !m.rules.admits(a.client) || isFull || a.mayEnd {
		m.memory.allowRefusal(a)
	}
}

// crossing is a packet that a machine has relayed.
type crossing struct {
	client, relayed netip.AddrPort
	peer            int
	up, inChannel   bool
}

func (c crossing) String() string {
	return fmt.Sprintf("a packet between %s and %s at %s (from the client: %t, in a channel: %t)", c.client, getPeer(c.peer), c.relayed, c.up, c.inChannel)
}

// probe sends packets from every source to every peer, and from every peer to every relayed port.
func (m *machine) probe() map[crossing]bool {
	var in []datagram
	var probes []crossing
	add := func(c crossing, format func(payload []byte) datagram) {
		in, probes = append(in, format([]byte{0, byte(len(probes) >> 8), byte(len(probes)), 0})), append(probes, c)
	}
	for p := range peerCount {
		for _, source := range m.listProbingSources() {
			add(crossing{client: source, peer: p, up: true}, func(b []byte) datagram { return datagram{source, serverAddress, formatSendIndication(p, b)} })
			add(crossing{client: source, peer: p, up: true, inChannel: true}, func(b []byte) datagram {
				return datagram{source, serverAddress, formatChannelData(firstChannel+uint16(p), b)}
			})
		}
		for port := range uint16(portCount) {
			relayed := netip.AddrPortFrom(serverAddress.Addr(), firstPort+port)
			add(crossing{relayed: relayed, peer: p}, func(b []byte) datagram { return datagram{getPeer(p), relayed, b} })
		}
	}
	crossings := map[crossing]bool{}
	for _, d := range m.exchange(in...) {
		number, payload, inChannel := parseChannelData(d.payload)
		if d.from != serverAddress {
			payload = d.payload
		} else if !inChannel {
			indication := &stun.Message{Raw: d.payload}
			must.Succeed(m.sim.t, indication.Decode())
			payload = must.Get(indication.Get(stun.AttrData))(m.sim.t)
		}
		c := probes[int(payload[1])<<8|int(payload[2])]
		if c.up {
			c.relayed = d.from
		} else {
			c.client, c.inChannel = d.to, inChannel
		}
		if c.up && d.to != getPeer(c.peer) || inChannel && number != firstChannel+uint16(c.peer) {
			m.sim.t.Fatalf("%s has turned %+v into %+v", m.name, c, d)
		}
		crossings[c] = true
	}
	return crossings
}

// listProbingSources returns the sources that were ever used, except where a packet might complete a move.
func (m *machine) listProbingSources() (sources []netip.AddrPort) {
	for _, a := range m.sim.allocations {
		sources = append(sources, a.sources...)
	}
	for a := range m.served {
		sources = slices.DeleteFunc(sources, func(s netip.AddrPort) bool { return slices.Contains(a.sources[1:], s) })
	}
	for _, shown := range m.served {
		sources = append(sources, shown.Client)
	}
	slices.SortFunc(sources, netip.AddrPort.Compare)
	return slices.Compact(sources)
}

// checkPackets checks that the machine relays all that it must, and nothing that it may not.
func (m *machine) checkPackets() {
	crossings, now := m.probe(), time.Now()
	for _, a := range m.listAllocations() {
		bounds := m.getBounds(a)
		for p := range peerCount {
			for _, up := range []bool{false, true} {
				c := crossing{m.served[a].Client, a.relayed, p, up, true}
				indication := c
				indication.inChannel = false
				for _, c := range []crossing{c, indication} {
					switch passed := crossings[c] || !up && !c.inChannel && crossings[crossing{c.client, c.relayed, p, up, true}]; {
					case crossings[c] && (m.rules.deniedPeers[p] || !bounds.most.permits(p, c.inChannel, now)):
						m.sim.t.Fatalf("%s relays %+v for %s without a live permission", m.name, c, m.sim.nameAllocation(a))
					case !bounds.least.permits(p, c.inChannel, now.Add(margin)):
					case !passed:
						m.sim.t.Fatalf("%s drops %+v for %s", m.name, c, m.sim.nameAllocation(a))
					default:
						m.sim.seen["packets"]++
					}
				}
				delete(crossings, c)
				delete(crossings, indication)
			}
		}
	}
	for c := range crossings {
		m.sim.t.Fatalf("%s relays %+v without an allocation", m.name, c)
	}
}

// listAllocations returns those that the machine serves, in an order that depends only on the seed.
func (m *machine) listAllocations() []*allocation {
	return slices.DeleteFunc(slices.Clone(m.sim.allocations), func(a *allocation) bool {
		_, ok := m.served[a]
		return !ok
	})
}
