package data

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/sctp"
)

const (
	// maxFlightBytes bounds what SCTP holds for one receiver, over all channels.
	maxFlightBytes = 1 << 20
	// minFlightBytes is what a receiver may have in flight even if its room has used up its share.
	minFlightBytes = 16 << 10
)

// flight measures the messages that SCTP holds until a member acknowledges them. Unlike queued messages,
// they are copies, and they outlast their channel.
type flight struct {
	bytes   atomic.Int64 // with chunkOverhead for each message
	blocked atomic.Bool  // the writer waits for bytes to fall, or for its room's share

	mu       sync.Mutex
	written  int64 // payload bytes since the start
	messages []sentMessage
}

type sentMessage struct {
	end int64 // flight.written after it
	at  time.Time
}

// writeMessage passes a message to SCTP, and counts it.
func (m *Member) writeMessage(o *outgoing, msg *message) error {
	f := &m.flight
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, err := o.dc.WriteDataChannel(msg.b, msg.text); err != nil {
		return err
	}
	size := int64(max(len(msg.b), 1))
	f.written += size
	f.messages = append(f.messages, sentMessage{f.written, time.Now()})
	m.addFlight(size + chunkOverhead)
	return nil
}

func (m *Member) addFlight(bytes int64) {
	m.flight.bytes.Add(bytes)
	m.room.flightBytes.Add(bytes)
	m.hub.flightBytes.Add(bytes)
}

// updateFlight subtracts what has been acknowledged, or everything if a is nil. It returns for how long
// the oldest message has been waiting.
func (m *Member) updateFlight(a *sctp.Association) (age time.Duration) {
	f := &m.flight
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.messages) == 0 {
		return 0
	}
	var buffered int64
	if a != nil {
		buffered = int64(a.BufferedAmount())
	}
	for len(f.messages) > 0 && f.messages[0].end <= f.written-buffered {
		f.messages = f.messages[1:]
	}
	if len(f.messages) == 0 {
		f.messages, buffered = nil, 0
	} else {
		age = time.Since(f.messages[0].at)
	}
	m.addFlight(buffered + int64(len(f.messages))*chunkOverhead - f.bytes.Load())
	return age
}

// maySend reports whether SCTP may take a message. Half of Config.TotalBytes is for messages in flight,
// and a room gets no more of that than it leaves to the others. Its members have equal shares, so that a
// few stalled receivers cannot starve the rest.
func (m *Member) maySend(msg *message) bool {
	own, room := m.flight.bytes.Load(), m.room.flightBytes.Load()
	free := int64(m.hub.cfg.TotalBytes/2) - m.hub.flightBytes.Load()
	hasShare := room < free && own*m.room.size.Load() < (room+free)/2
	if own+int64(len(msg.b)) <= minFlightBytes || own < maxFlightBytes && hasShare {
		return true
	}
	m.flight.blocked.Store(true)
	return false
}

// wakeBlockedWriter lets a writer that waits for maySend try again.
func (m *Member) wakeBlockedWriter() {
	if m.flight.blocked.Load() {
		m.stir()
	}
}
