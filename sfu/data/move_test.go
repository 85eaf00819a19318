package data

import (
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/sctp"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func encodeSampleMember() []byte {
	w := plain.NewWriter(nil)
	s := memberState{Muted: true, Takes: 1000, NextStream: 3, Channels: []channelState{
		{Stream: 0, Incoming: true, incoming: incoming{label: "cursor"}}, {Stream: 1},
	}}
	s.code(w)
	return w.Bytes()
}

func TestUnansweredRestartIsReportedAndStateSurvives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		told := make(chan Closed, 1)
		hub := NewHub(Config{}, func(_ string, c Closed) { told <- c })
		conn, client := net.Pipe()
		go func() {
			for err := error(nil); err == nil; {
				_, err = client.Read(make([]byte, mtu))
			}
		}()
		m, err := hub.Room("room").Resume("a", "", conn, func() { t.Error("a browser was interrupted") }, encodeSampleMember())
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		if c := <-told; c != (Closed{Member: "a", Reason: Moved}) || time.Since(start) != restartTimeout {
			t.Errorf("%+v after %v", c, time.Since(start))
		}
		hub.Close()
		var s memberState
		if s.code(plain.NewReader(m.Export())); !s.Muted || s.Takes != 1000 || len(s.Channels) != 2 || s.NextStream != 3+2*streamSkip {
			t.Errorf("state %+v", s)
		}
	})
}

func TestInheritedChannelClosesAfterAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := NewHub(Config{}, func(string, Closed) {})
		t.Cleanup(hub.Close)
		conn, client := net.Pipe()
		m := newMember(hub.Room("room"), "a", conn)
		t.Cleanup(m.Close)
		m.table.streams[1] = nil
		m.SetOfferRequester(m.NoteOffer)
		hub.work.Go(m.run)
		a := must.Get(sctp.ClientWithOptions(sctp.WithNetConn(client)))(t)
		t.Cleanup(func() { _ = a.Close() })
		s := must.Get(a.OpenStream(1, sctp.PayloadTypeWebRTCBinary))(t)
		isReset := func() bool {
			must.Succeed(t, s.SetReadDeadline(time.Now().Add(5*time.Second)))
			_, err := s.Read(make([]byte, 1))
			return errors.Is(err, io.EOF)
		}
		if isReset() {
			t.Fatal("the stream is reset before the answer")
		}
		if m.NoteAnswer(); !isReset() {
			t.Error("the stream is not reset after the answer")
		}
	})
}

// The client's pion/sctp would restart its association, and go on with channels that the node does not know.
func TestReopeningClientIsInterruptedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, client := net.Pipe()
		accepted := make(chan *sctp.Association)
		go func() {
			a, _ := sctp.ServerWithOptions(sctp.WithNetConn(conn))
			accepted <- a
		}()
		old := must.Get(sctp.ClientWithOptions(sctp.WithNetConn(client)))(t)
		defer old.Close()
		failedNode := <-accepted
		defer failedNode.Close()
		must.Succeed(t, conn.SetReadDeadline(time.Now())) // which ends its association and leaves the pipe open
		synctest.Wait()
		must.Succeed(t, conn.SetReadDeadline(time.Time{}))

		restart := &restartConn{Conn: conn, interrupt: func() {}} // every interruption is lost
		if a, err := restart.connect([]sctp.ClientOption{sctp.WithNetConn(restart)}); err == nil {
			_ = a.Close()
			t.Error("the old association has been restarted")
		}
	})
}

func FuzzResume(f *testing.F) {
	f.Add(encodeSampleMember())
	f.Fuzz(func(t *testing.T, state []byte) {
		hub := NewHub(Config{}, func(string, Closed) {})
		conn, _ := net.Pipe()
		if m, err := hub.Room("room").Resume("a", "", conn, func() {}, state); err == nil {
			m.Close()
		}
		if hub.Close(); hub.Stats().Members != 0 {
			t.Error("a member is left")
		}
	})
}
