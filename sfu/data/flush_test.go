package data_test

import (
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/datachannel"
	"github.com/pion/logging"

	"github.com/sotto-edge/sotto/sfu/data"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestFlushRequestIsAnsweredOnItsChannel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const patience = 10 * time.Second
		hub := data.NewHub(data.Config{Patience: patience, QueueBytes: 64 << 10}, func(string, data.Closed) {})
		t.Cleanup(hub.Close)
		room := hub.Room("room")
		var down atomic.Bool
		var received tally
		ann := join(t, room, "ann")
		ben, member := joinedBy(t, room, "ben", func(c net.Conn) net.Conn { return faultyLink{c, &down} })
		member.SetOfferRequester(func() { t.Error("a flush has caused an offer") })
		go received.acceptChannels(ben)
		synctest.Wait()
		dc := must.Get(datachannel.Dial(ann, 0, &datachannel.Config{Label: "sotto.reliable.1/x", LoggerFactory: logging.NewDefaultLoggerFactory()}))(t)
		expectReply := func(want string) {
			t.Helper()
			b := make([]byte, 64)
			if got := string(b[:must.Get(dc.Read(b))(t)]); got != want {
				t.Fatalf("the reply is %q, want %q", got, want)
			}
		}
		sendAndFlush := func(count, size int, want string) time.Duration {
			t.Helper()
			start := time.Now()
			for range count {
				must.Get(dc.Write(make([]byte, size)))(t)
			}
			must.Get(dc.WriteDataChannel([]byte("flush"), true))(t)
			expectReply(want)
			synctest.Wait()
			return time.Since(start)
		}
		expectReply("ready")
		for i := range int32(20) {
			if took := sendAndFlush(1, 5, "flushed"); took > time.Second || received.messages.Load() != i+1 || received.closed.Load() != 0 {
				t.Fatalf("flush %d took %v; %d messages, %d closed channels", i, took, received.messages.Load(), received.closed.Load())
			}
		}

		down.Store(true)
		time.AfterFunc(2*time.Second, func() { down.Store(false) })
		if took := sendAndFlush(1, 5, "flushed"); took >= patience || received.messages.Load() != 21 {
			t.Fatalf("confirmed after %v, when %d messages had arrived", took, received.messages.Load())
		}

		down.Store(true)
		if took := sendAndFlush(1, 5, "flushed"); took != patience {
			t.Errorf("an unreachable receiver holds the sender for %v", took)
		}
		sendAndFlush(10, 60_000, "lost")
	})
}
