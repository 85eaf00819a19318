package data_test

import (
	"fmt"
	"net"
	"sync"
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

// evictions records the members that a hub has evicted.
type evictions struct{ sync.Map }

func (e *evictions) record(_ string, c data.Closed) {
	if c.Reason == data.Evicted {
		e.Store(c.Member, true)
	}
}

func (e *evictions) has(member string) bool {
	_, ok := e.Load(member)
	return ok
}

func openChannel(t *testing.T, a *sctp.Association, stream uint16) *datachannel.DataChannel {
	return must.Get(datachannel.Dial(a, stream, &datachannel.Config{Label: "x", LoggerFactory: logging.NewDefaultLoggerFactory()}))(t)
}

// startOtherMeeting returns a function that checks that a message crosses another room.
func startOtherMeeting(t *testing.T, hub *data.Hub) (check func()) {
	var received tally
	room := hub.Room("other")
	dc := openChannel(t, join(t, room, "cem"), 0)
	go received.acceptChannels(join(t, room, "dan"))
	return func() {
		t.Helper()
		before := received.messages.Load()
		must.Get(dc.Write([]byte("hello")))(t)
		if time.Sleep(time.Second); received.messages.Load() != before+1 {
			t.Error("the other meeting has lost a message")
		}
	}
}

// SCTP keeps a copy of each message until it is acknowledged, also of one on a closed channel.
func TestStalledReceiverHoldsLittleInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := data.NewHub(data.Config{}, func(string, data.Closed) {})
		t.Cleanup(hub.Close)
		room := hub.Room("room")
		var down atomic.Bool
		ann := join(t, room, "ann")
		joinedBy(t, room, "ben", func(c net.Conn) net.Conn { return faultyLink{c, &down} })
		synctest.Wait()
		down.Store(true)
		for i := range uint16(100) {
			dc := openChannel(t, ann, 2*i)
			must.Get(dc.Write(make([]byte, 60_000)))(t)
			must.Succeed(t, dc.Close())
			time.Sleep(100 * time.Millisecond)
		}
		if st := hub.Stats(); st.BytesOut > 1100<<10 || st.Evicted != 0 {
			t.Errorf("SCTP holds %d bytes for one receiver; %d evictions", st.BytesOut, st.Evicted)
		}
	})
}

func TestStalledReceiversGiveWayToOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var evicted evictions
		hub := data.NewHub(data.Config{TotalBytes: 8 << 20}, evicted.record)
		t.Cleanup(hub.Close)
		checkOther, room := startOtherMeeting(t, hub), hub.Room("room")
		var down atomic.Bool
		for i := range 40 {
			joinedBy(t, room, fmt.Sprint("stalled", i), func(c net.Conn) net.Conn { return faultyLink{c, &down} })
		}
		ann, ben := join(t, room, "ann"), join(t, room, "ben")
		var received atomic.Int32
		go func() {
			dc, err := datachannel.Accept(ben, &datachannel.Config{LoggerFactory: logging.NewDefaultLoggerFactory()})
			for b := make([]byte, 64<<10); err == nil; {
				if _, err = dc.Read(b); err == nil {
					received.Add(1)
				}
			}
		}()
		synctest.Wait()
		down.Store(true)
		const messages = 30
		dc := openChannel(t, ann, 0)
		for range messages {
			must.Get(dc.Write(make([]byte, 60_000)))(t)
		}
		for range 15 {
			if checkOther(); hub.Stats().HeldBytes > 8<<20 {
				t.Fatalf("%d bytes are held", hub.Stats().HeldBytes)
			}
		}
		if received.Load() != messages || evicted.has("ann") || evicted.has("ben") || hub.Stats().Evicted == 0 {
			t.Errorf("%d messages have arrived; %+v", received.Load(), hub.Stats())
		}
	})
}

// unfinishedWhen sends unfinished messages while a flag is set.
type unfinishedWhen struct {
	net.Conn
	on *atomic.Bool
}

func (c unfinishedWhen) Write(packet []byte) (int, error) {
	if c.on.Load() {
		return unfinished{c.Conn}.Write(packet)
	}
	return c.Conn.Write(packet)
}

// Fragments of one byte hardly count toward SCTP's window.
func TestTinyFragmentsCostTheirSenderItsAssociation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var evicted evictions
		hub := data.NewHub(data.Config{TotalBytes: 512 << 10}, evicted.record)
		t.Cleanup(hub.Close)
		checkOther, room := startOtherMeeting(t, hub), hub.Room("room")
		var on atomic.Bool
		join(t, room, "ann")
		eve, _ := joinedBy(t, room, "eve", func(c net.Conn) net.Conn { return unfinishedWhen{c, &on} })
		dc := openChannel(t, eve, 0)
		time.Sleep(time.Second)
		on.Store(true)
		for range 3000 {
			_, _ = dc.Write([]byte{1}) // it fails after the eviction
		}
		time.Sleep(10 * time.Second)
		checkOther()
		if st := hub.Stats(); !evicted.has("eve") || st.Evicted != 1 || st.HeldBytes > 64<<10 {
			t.Errorf("%+v", st)
		}
	})
}

// A backlog of small and large messages is no excess, however long it lasts.
func TestBacklogOfSmallMessagesIsDelivered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := data.NewHub(data.Config{TotalBytes: 12 << 20}, func(_ string, c data.Closed) { t.Errorf("closed: %+v", c) })
		t.Cleanup(hub.Close)
		room := hub.Room("room")
		ann, _ := joinedBy(t, room, "ann", func(c net.Conn) net.Conn { return narrow{c, 100 * time.Microsecond} })
		dc := openChannel(t, ann, 0)
		const messages = 40_000
		for i := range messages {
			for dc.BufferedAmount() > 64<<10 {
				time.Sleep(10 * time.Millisecond)
			}
			must.Get(dc.Write(make([]byte, 1+i%2*1000)))(t)
		}
		time.Sleep(2 * time.Minute)
		if st := hub.Stats(); st.MessagesIn != messages || st.HeldBytes > 64<<10 {
			t.Errorf("%+v", st)
		}
	})
}

func TestTooManyChannelsCostTheirSenderItsAssociation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var evicted evictions
		hub := data.NewHub(data.Config{TotalBytes: 1 << 20}, evicted.record)
		t.Cleanup(hub.Close)
		checkOther, room := startOtherMeeting(t, hub), hub.Room("room")
		var received tally
		for i := range 8 {
			go received.acceptChannels(join(t, room, fmt.Sprint("receiver", i)))
		}
		ann, eve := join(t, room, "ann"), join(t, room, "eve")
		go received.acceptChannels(ann)
		must.Get(openChannel(t, ann, 0).Write([]byte("hello")))(t)
		for i := range uint16(32) {
			must.Get(openChannel(t, eve, 2*i).Write([]byte("hello")))(t)
			synctest.Wait()
		}
		time.Sleep(5 * time.Second)
		checkOther()
		if st := hub.Stats(); !evicted.has("eve") || st.Evicted != 1 || st.HeldBytes > 256<<10 {
			t.Errorf("%+v", st)
		}
	})
}

func TestHundredsOfChannelsASecondCauseFewOffers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := data.NewHub(data.Config{}, func(_ string, c data.Closed) { t.Errorf("closed: %+v", c) })
		t.Cleanup(hub.Close)
		room := hub.Room("room")
		var sent, received tally
		senders := []*sctp.Association{join(t, room, "ann"), join(t, room, "eve")}
		for _, a := range senders {
			go sent.acceptChannels(a)
		}
		ben, member := joined(t, room, "ben")
		var offers []time.Time
		var mu sync.Mutex
		member.SetOfferRequester(func() {
			mu.Lock()
			defer mu.Unlock()
			offers = append(offers, time.Now())
			member.NoteOffer()
			member.NoteAnswer()
		})
		go received.acceptChannels(ben)
		const channels = 2000
		for i := range uint16(channels) {
			time.Sleep(time.Second / 400)
			sent.sendAndClose(t, senders[i%2], i&^1)
		}
		time.Sleep(2 * time.Minute)
		if n := received.messages.Load(); n != channels {
			t.Errorf("%d messages have arrived", n)
		}
		mu.Lock()
		defer mu.Unlock()
		for i := 3; i < len(offers); i++ { // the first ones follow the burst
			if gap := offers[i].Sub(offers[i-1]); gap < 5*time.Second {
				t.Errorf("offer %d follows after %s", i, gap)
			}
		}
	})
}
