package udp

import (
	"encoding/binary"
	"net/netip"
	"sync/atomic"
)

// maxSharedBatch is the size of the largest GSO batch that shares a trigger. Each copy of it needs
// contiguous kernel memory, which with its overhead must not exceed four pages.
const maxSharedBatch = 15000

// FanOut sends a socket's media through a tc program, past the IP stack; see docs/design/fan-out.md.
// It belongs to the socket's thread, except for Count. The socket's Flush flushes it too.
type FanOut struct {
	socket   *Socket
	memory   *FanOutMemory
	host     *FanOutHost
	triggers triggers
	now      int64

	used    int // bytes of the arena
	queued  int // messages
	entries [fanOutMessages]entry

	pending [Outcomes]uint64 // not yet in counts
	counts  [Outcomes]atomic.Uint64
}

// entry is the part of a message that the program does not need.
type entry struct {
	flow           *Flow
	path           Path
	segment, count int
	probe          bool
}

// Count returns the number of packets that had an outcome.
func (f *FanOut) Count(o Outcome) uint64 { return f.counts[o].Load() }

// Reserve returns n bytes in which to build the next packet, so that Send need not copy it.
func (f *FanOut) Reserve(n int) []byte {
	if f.used+n > fanOutArena {
		f.Flush()
	}
	return f.memory.arena[f.used : f.used+n : f.used+n]
}

// Send queues an SRTP packet for the program if its flow is proven, and otherwise for the socket. A
// flow's packets stay in order. The packet may lie in the last reservation of either.
func (f *FanOut) Send(packet []byte, flow *Flow, path *Path, now int64) {
	f.now = now
	if flow.template.ifindex != 0 && flow.tooBig != f.countTooBig(path) {
		f.flushFlow(flow)
		flow.suspend(SmallMTU, now)
	}
	switch {
	case now >= flow.sampleAt,
		flow.state == InKernel && (len(packet) > int(flow.maxSize) || flow.changes != f.host.Changes.Load()):
		f.sendSample(packet, flow, path)
	case flow.state == InKernel && f.enqueue(packet, flow, path, false):
	default:
		f.pending[flow.state]++
		movePacket(f.socket.Reserve(len(packet)), packet)
		f.socket.Commit(len(packet), *path)
	}
}

// Probe sends a request through the program and never through the socket. The caller reports the
// response with Confirm. A flow whose probes stay unanswered returns to the socket.
func (f *FanOut) Probe(request []byte, flow *Flow, path *Path, now int64) {
	f.now = now
	if flow.unanswered < probeAttempts {
		flow.unanswered++
		flow.probeAt = now + probeRetryInterval
	} else {
		flow.state, flow.probeAt = Unproven, now+probeInterval
		f.flushFlow(flow)
	}
	f.enqueue(request, flow, path, true)
}

// Confirm notes that the subscriber has answered a probe.
func (f *FanOut) Confirm(flow *Flow, now int64) {
	if flow.state != InKernel {
		f.socket.Flush() // it may hold earlier packets of the flow
	}
	if flow.AwaitsResponse() {
		flow.state, flow.unanswered, flow.probeAt = InKernel, 0, now+probeInterval
	}
}

// Flush sends the queued messages. The socket sends them if the program does not run.
func (f *FanOut) Flush() {
	if f.queued > 0 {
		f.groupMessages()
		f.triggers.send(f.memory, f.socket.counters)
		f.memory.groups = 0
		f.settleMessages()
		f.used, f.queued = 0, 0
	}
	for o, n := range &f.pending {
		if n > 0 {
			f.counts[o].Add(n)
			f.pending[o] = 0
		}
	}
}

func (f *FanOut) flushFlow(flow *Flow) {
	if flow.queued {
		f.Flush()
	}
}

func (f *FanOut) countTooBig(path *Path) uint32 {
	return f.host.tooBig[path.Remote.Port()%portBuckets].Load()
}

// sendSample sends a packet through the socket at once, and learns from the way it leaves.
func (f *FanOut) sendSample(packet []byte, flow *Flow, path *Path) {
	if flow.state != InKernel || flow.queued {
		f.socket.Flush()
	}
	if changes := f.host.Changes.Load(); changes != flow.changes {
		flow.changes, flow.maxSize = changes, 0
	}
	flow.tooBig = f.countTooBig(path)

	m := f.memory
	m.sample, m.samplePrefix = egress{}, binary.NativeEndian.Uint64(packet)
	_ = f.socket.Post(packet, *path) // the socket counts a failure, and the sample stays empty
	m.samplePrefix = 0
	f.pending[Sampled]++

	sample, local := m.sample, netip.AddrPortFrom(path.Local, f.socket.LocalAddr().Port())
	if outcome := sample.classify(local, path.Remote); outcome != InKernel {
		flow.suspend(outcome, f.now)
		return
	}
	flow.adoptSample(sample, len(packet), f.now)
}

// enqueue adds a packet to the batch. It reports false if a flush has suspended the flow.
func (f *FanOut) enqueue(packet []byte, flow *Flow, path *Path, probe bool) bool {
	n := len(packet)
	if probe || !f.extendMessage(n, flow) {
		// The next GSO batch is probably as large as the last, and should not be split.
		if f.queued == fanOutMessages || f.queued > 0 && f.used+n+int(f.memory.messages[f.queued-1].length) > fanOutArena {
			reserved := f.used
			if f.Flush(); reserved < n {
				f.used = reserved // moving the packet would overwrite the caller's bytes
			}
		}
		if flow.template.ifindex == 0 {
			return false
		}
		f.memory.messages[f.queued] = outgoing{egress: flow.template, offset: uint32(f.used), length: uint16(n), next: fanOutMessages}
		f.entries[f.queued] = entry{flow: flow, path: *path, segment: n, count: 1, probe: probe}
		f.queued++
		flow.queued = true
	}
	movePacket(f.memory.arena[f.used:], packet)
	f.used += n
	return true
}

// extendMessage makes n more bytes a GSO segment of the last message, if they can be one.
func (f *FanOut) extendMessage(n int, flow *Flow) bool {
	if f.queued == 0 {
		return false
	}
	e, m := &f.entries[f.queued-1], &f.memory.messages[f.queued-1]
	if e.flow != flow || e.probe || n > e.segment || int(m.length) != e.segment*e.count ||
		e.count == maxRun || int(m.length)+n > maxRunBytes || f.used+n > fanOutArena {
		return false
	}
	e.count++
	m.length, m.gsoSize = m.length+uint16(n), uint16(e.segment)
	return true
}

// groupMessages completes the headers and links the messages that can share a trigger. Groups are
// sent in order, so a message never joins a group before that of its flow's previous message.
func (f *FanOut) groupMessages() {
	memory := f.memory
	var last [fanOutMessages]uint8
	groups := uint8(0)
	for i := range uint16(f.queued) {
		m, flow := &memory.messages[i], f.entries[i].flow
		m.egress.complete(m.length, flow.nextID)
		flow.nextID += uint16(f.entries[i].count)

		g := flow.group
		for g < groups && !m.canFollow(&memory.messages[last[g]]) {
			g++
		}
		if g == groups {
			memory.first[g] = i
			groups++
		} else {
			memory.messages[last[g]].next = i
		}
		last[g], flow.group = uint8(i), g
	}
	memory.nextGroup, memory.groups = 0, uint16(groups)
}

// canFollow reports whether the program can turn one message into m. It can resize a datagram, but
// not a GSO batch.
func (m *outgoing) canFollow(other *outgoing) bool {
	return m.gsoSize == other.gsoSize && (m.gsoSize == 0 || m.length == other.length) &&
		m.length <= maxSharedBatch && m.egress.isIPv6() == other.egress.isIPv6()
}

// settleMessages counts the messages that the program has handled, and gives the others to the socket.
func (f *FanOut) settleMessages() {
	var datagrams, bytes, segments uint64
	for i := range f.queued {
		e, m := &f.entries[i], &f.memory.messages[i]
		e.flow.queued, e.flow.group = false, 0
		if m.sent == messageRefused {
			f.dropMessage(e, m)
			continue
		}
		if m.sent != messageSent {
			f.resendMessage(e, f.memory.arena[m.offset:][:m.length])
			continue
		}
		datagrams, bytes = datagrams+uint64(e.count), bytes+uint64(m.length)
		if e.count > 1 {
			segments, e.flow.refusedBatches = segments+uint64(e.count), 0
		}
		if !e.probe {
			f.pending[InKernel] += uint64(e.count)
		}
	}
	c := f.socket.counters
	c.sentDatagrams.Add(datagrams)
	c.sentBytes.Add(bytes)
	c.gsoSegments.Add(segments)
}

// dropMessage counts a message that found the device's queue full. The socket would offer it to the same
// queue. The program does not say why it failed, but a lasting fault still ends the flow: its probes
// stay unanswered, or all its GSO batches fail.
func (f *FanOut) dropMessage(e *entry, m *outgoing) {
	f.socket.counters.sendDrops.Add(uint64(e.count))
	f.socket.counters.droppedBytes.Add(uint64(m.length))
	if e.count > 1 {
		if e.flow.refusedBatches++; e.flow.refusedBatches%maxRefusedBatches == 0 {
			e.flow.suspend(SendFailed, f.now)
		}
	}
}

func (f *FanOut) resendMessage(e *entry, payload []byte) {
	if e.flow.state != SendFailed {
		e.flow.suspend(SendFailed, f.now)
	}
	for !e.probe && len(payload) > 0 {
		n := min(e.segment, len(payload))
		_ = f.socket.Post(payload[:n], e.path) // the socket counts a failure
		f.pending[SendFailed]++
		payload = payload[n:]
	}
}

func movePacket(to, packet []byte) {
	if &to[0] != &packet[0] {
		copy(to, packet)
	}
}
