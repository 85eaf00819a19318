package data_test

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/datachannel"
	"github.com/pion/logging"
	"github.com/pion/sctp"

	"github.com/sotto-edge/sotto/sfu/data"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// faultyLink loses the packets to the client while it is down.
type faultyLink struct {
	net.Conn
	down *atomic.Bool
}

func (l faultyLink) Read(b []byte) (int, error) {
	for {
		if n, err := l.Conn.Read(b); err != nil || !l.down.Load() {
			return n, err
		}
	}
}

// tally counts the messages and the closed channels of a client.
type tally struct{ messages, closed atomic.Int32 }

func (c *tally) readChannel(dc *datachannel.DataChannel) {
	for b := make([]byte, 64); ; c.messages.Add(1) {
		if _, err := dc.Read(b); err != nil {
			if errors.Is(err, io.EOF) {
				c.closed.Add(1)
			}
			return
		}
	}
}

func (c *tally) acceptChannels(a *sctp.Association) {
	for {
		dc, err := datachannel.Accept(a, &datachannel.Config{LoggerFactory: logging.NewDefaultLoggerFactory()})
		if err != nil {
			return
		}
		go c.readChannel(dc)
	}
}

// sendAndClose sends one message on a new channel, as the flush of the SDK of 1.2.0 does.
func (c *tally) sendAndClose(t *testing.T, a *sctp.Association, stream uint16) {
	dc := must.Get(datachannel.Dial(a, stream, &datachannel.Config{Label: "x", LoggerFactory: logging.NewDefaultLoggerFactory()}))(t)
	must.Get(dc.Write([]byte("hello")))(t)
	must.Succeed(t, dc.Close())
	go c.readChannel(dc)
}

func TestFlushIsConfirmedAfterReceiversAcknowledge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := data.NewHub(data.Config{Patience: 10 * time.Second}, func(_ string, c data.Closed) { t.Errorf("closed: %+v", c) })
		t.Cleanup(hub.Close)
		room := hub.Room("room")
		var down atomic.Bool
		var sent, received tally
		ann := join(t, room, "ann")
		ben, _ := joinedBy(t, room, "ben", func(c net.Conn) net.Conn { return faultyLink{c, &down} })
		go received.acceptChannels(ben)
		synctest.Wait()

		down.Store(true)
		sent.sendAndClose(t, ann, 0)
		if time.Sleep(2 * time.Second); sent.closed.Load() != 0 {
			t.Fatal("confirmed before the receiver has the message")
		}
		down.Store(false)
		if time.Sleep(5 * time.Second); sent.closed.Load() != 1 || received.messages.Load() != 1 {
			t.Fatalf("%d confirmed, %d received", sent.closed.Load(), received.messages.Load())
		}

		down.Store(true)
		sent.sendAndClose(t, ann, 2)
		if time.Sleep(11 * time.Second); sent.closed.Load() != 2 {
			t.Fatal("an unreachable receiver holds the sender for good")
		}
		down.Store(false)
		if time.Sleep(time.Minute); received.messages.Load() != 2 {
			t.Error("the message was not kept for the receiver")
		}
	})
}

func TestReceiverChannelClosesAfterAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := data.NewHub(data.Config{}, func(_ string, c data.Closed) { t.Errorf("closed: %+v", c) })
		t.Cleanup(hub.Close)
		room := hub.Room("room")
		var sent, received tally
		var requests atomic.Int32
		ann := join(t, room, "ann")
		ben, member := joined(t, room, "ben")
		member.SetOfferRequester(func() { requests.Add(1) })
		go received.acceptChannels(ben)
		synctest.Wait()

		member.NoteOffer() // it precedes the messages, so its answer proves nothing
		const channels = 20
		for i := range uint16(channels) {
			sent.sendAndClose(t, ann, 2*i)
		}
		time.Sleep(15 * time.Second)
		member.NoteAnswer()
		if time.Sleep(time.Second); received.closed.Load() != 0 || sent.closed.Load() != channels {
			t.Fatalf("before the answer, %d channels are closed and %d confirmed", received.closed.Load(), sent.closed.Load())
		}
		if n := requests.Load(); n < 1 || n > 2 {
			t.Errorf("%d requests for an offer", n)
		}
		member.NoteOffer()
		member.NoteAnswer()
		if time.Sleep(time.Second); received.closed.Load() != channels || received.messages.Load() != channels {
			t.Errorf("%d channels are closed after %d messages", received.closed.Load(), received.messages.Load())
		}

		sent.sendAndClose(t, ann, 2*channels)
		if time.Sleep(time.Minute); received.closed.Load() != channels+1 {
			t.Error("a receiver that never answers keeps its stream")
		}
	})
}

func TestOneSenderCausesFewOffers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := data.NewHub(data.Config{}, func(string, data.Closed) {})
		t.Cleanup(hub.Close)
		room := hub.Room("room")
		var sent, received tally
		var requests atomic.Int32
		ann := join(t, room, "ann")
		ben, member := joined(t, room, "ben")
		member.SetOfferRequester(func() {
			requests.Add(1)
			member.NoteOffer()
			member.NoteAnswer()
		})
		go received.acceptChannels(ben)
		const seconds, perSecond = 20, 40
		for i := range uint16(seconds * perSecond) {
			time.Sleep(time.Second / perSecond)
			sent.sendAndClose(t, ann, 2*i)
		}
		time.Sleep(5 * time.Second)
		if offers, channels := requests.Load(), received.messages.Load(); offers > 5 || channels != seconds*perSecond {
			t.Errorf("%d offers and %d channels in %d s", offers, channels, seconds)
		}
	})
}

// A receiver that does not acknowledge runs out of streams. It is then a slow receiver, of which both sides learn.
func TestReceiverWithoutFreeStreamIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var told atomic.Int32
		hub := data.NewHub(data.Config{}, func(_ string, c data.Closed) {
			if told.Add(1); c.Reason != data.Slow {
				t.Errorf("closed: %+v", c)
			}
		})
		t.Cleanup(hub.Close)
		room := hub.Room("room")
		var sent, received tally
		ann := join(t, room, "ann")
		var down atomic.Bool
		ben, member := joinedBy(t, room, "ben", func(c net.Conn) net.Conn { return faultyLink{c, &down} })
		member.SetOfferRequester(func() {})
		go received.acceptChannels(ben)
		synctest.Wait()
		down.Store(true)
		const streams = 512
		for i := range uint16(streams + 1) {
			time.Sleep(time.Second)
			sent.sendAndClose(t, ann, 2*i)
		}
		if time.Sleep(time.Minute); told.Load() != 2 {
			t.Fatalf("%d members were told", told.Load())
		}
		down.Store(false)
		time.Sleep(5 * time.Minute)
		before := received.messages.Load()
		sent.sendAndClose(t, ann, 2*(streams+1))
		if time.Sleep(time.Minute); received.messages.Load() != before+1 || told.Load() != 2 {
			t.Errorf("%d messages arrived afterwards, and %d members were told", received.messages.Load()-before, told.Load())
		}
	})
}
