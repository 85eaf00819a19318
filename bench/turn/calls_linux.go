package turn

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// maxCalls is how many of the allocations carry packets during an outage.
	maxCalls = 10
	// callInterval is the time between the packets of a call, and so the shortest gap.
	callInterval = 5 * time.Millisecond
	// outageLimit is how long a call or a server's state is waited for.
	outageLimit = 30 * time.Second
)

// calls sends packets from some clients through the relay to a peer, which echoes them.
type calls struct {
	allocations int
	clients     []*seat
	peer        *net.UDPConn
	epoch       time.Time // of all times below
	done        chan struct{}
	running     sync.WaitGroup

	mu      sync.Mutex
	echoes  []echo // the latest of each call
	longest time.Duration
}

type echo struct{ sent, arrived time.Duration }

// startCalls uses clients from the first to the last, because a replay restores them in that order.
func startCalls(all []*seat, peer *net.UDPConn) *calls {
	n := min(len(all), maxCalls)
	c := &calls{allocations: len(all), peer: peer, epoch: time.Now(), done: make(chan struct{}), echoes: make([]echo, n)}
	for i := range n {
		client := all[i*(len(all)-1)/max(1, n-1)]
		_ = client.conn.SetReadDeadline(time.Time{})
		c.clients = append(c.clients, client)
		c.running.Go(func() { c.receiveEchoes(i, client) })
	}
	c.running.Go(c.sendPackets)
	c.running.Go(c.echoPackets)
	return c
}

// stop closes the sockets of the calls.
func (c *calls) stop() {
	close(c.done)
	leave(c.clients)
	_ = c.peer.Close()
	c.running.Wait()
}

func (c *calls) sendPackets() {
	tick := time.NewTicker(callInterval)
	defer tick.Stop()
	const payloadSize = 160
	packet := make([]byte, 4+payloadSize)
	for {
		select {
		case <-tick.C:
		case <-c.done:
			return
		}
		for _, client := range c.clients {
			binary.BigEndian.PutUint32(packet, uint32(client.channel)<<16|payloadSize)
			binary.BigEndian.PutUint64(packet[4:], uint64(time.Since(c.epoch)))
			_, _ = client.conn.Write(packet) // fails while the server's port is closed
		}
	}
}

func (c *calls) echoPackets() {
	for b := make([]byte, 1500); ; {
		if n, from, err := c.peer.ReadFromUDPAddrPort(b); err == nil {
			_, _ = c.peer.WriteToUDPAddrPort(b[:n], from) // a loss shows as a gap
		} else if errors.Is(err, net.ErrClosed) {
			return
		}
	}
}

func (c *calls) receiveEchoes(i int, client *seat) {
	for {
		n, err := client.conn.Read(client.in)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if n < 12 || binary.BigEndian.Uint16(client.in) != client.channel {
			continue
		}
		c.mu.Lock()
		now := time.Since(c.epoch)
		c.longest = max(c.longest, now-c.echoes[i].arrived)
		c.echoes[i] = echo{time.Duration(binary.BigEndian.Uint64(client.in[4:])), now}
		c.mu.Unlock()
	}
}

// measureGap returns the longest silence of any call in seconds, from the start of an event until the server
// that relays after it has restored all allocations and given them to its engine.
func (c *calls) measureGap(ctx context.Context, after *server, event func() error) (float64, error) {
	c.mu.Lock()
	for i := range c.echoes {
		c.echoes[i].arrived = time.Since(c.epoch)
	}
	c.longest = 0
	c.mu.Unlock()
	if err := event(); err != nil {
		return 0, err
	}
	for _, await := range []func() error{
		func() error { return c.awaitEchoes(ctx, after) }, // first, because reading the metrics would slow the replay
		func() error { return after.awaitMetric(ctx, "sotto_turn_records_replayed_total", c.allocations) },
		func() error { return after.awaitBackgroundWork(ctx, c.allocations) },
		func() error { return c.awaitEchoes(ctx, after) },
	} {
		if err := await(); err != nil {
			return 0, err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.longest.Seconds(), nil
}

// awaitEchoes returns when each call has the echo of a packet that was sent from now on.
func (c *calls) awaitEchoes(ctx context.Context, s *server) error {
	for start := time.Since(c.epoch); time.Since(c.epoch) < start+outageLimit; time.Sleep(callInterval) {
		c.mu.Lock()
		silent := slices.ContainsFunc(c.echoes, func(e echo) bool { return e.sent < start })
		c.mu.Unlock()
		if !silent || ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return fmt.Errorf("bench: a call has not returned: %s", s.Log())
}
