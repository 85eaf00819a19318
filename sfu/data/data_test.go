package data_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/datachannel"
	"github.com/pion/logging"
	"github.com/pion/sctp"

	"github.com/sotto-edge/sotto/sfu/data"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const patience = time.Minute

// join makes a member and the client's end of its association.
func join(t *testing.T, r *data.Room, id string) *sctp.Association {
	t.Helper()
	a, _ := joined(t, r, id)
	return a
}

func joined(t *testing.T, r *data.Room, id string) (*sctp.Association, *data.Member) {
	t.Helper()
	return joinedBy(t, r, id, func(c net.Conn) net.Conn { return c })
}

// joinedBy has the client write by what the function makes of its connection.
func joinedBy(t *testing.T, r *data.Room, id string, by func(net.Conn) net.Conn) (*sctp.Association, *data.Member) {
	t.Helper()
	ours, theirs := net.Pipe() // each Write is read by one Read
	theirs = by(theirs)
	m := r.Join(id, ours)
	a, err := sctp.ClientWithOptions(sctp.WithNetConn(theirs), sctp.WithLoggerFactory(logging.NewDefaultLoggerFactory()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = a.Close()
		m.Close()
	})
	return a, m
}

// A receiver that reads nothing loses the oldest messages of a lossy channel; the sender is never held back and nothing is closed.
func TestLossyDropsOldest(t *testing.T) {
	hub := data.NewHub(data.Config{LossyBytes: 64 << 10, MessagesPerSecond: 10000, BytesPerSecond: 64 << 20}, func(_ string, c data.Closed) {
		t.Errorf("closed: %+v", c)
	})
	t.Cleanup(hub.Close)
	r := hub.Room("r")
	ann := join(t, r, "ann")
	join(t, r, "ben") // takes 1 MiB, by SCTP, and reads none of it
	must.WaitFor(t, "two members", func() bool { return hub.Stats().Members == 2 })
	dc, err := datachannel.Dial(ann, 0, &datachannel.Config{
		ChannelType: datachannel.ChannelTypePartialReliableRexmitUnordered, ReliabilityParameter: 100, Label: "x",
		LoggerFactory: logging.NewDefaultLoggerFactory(),
	})
	if err != nil {
		t.Fatal(err)
	}
	const n, size = 300, 16 << 10
	for range n {
		if _, err := dc.Write(make([]byte, size)); err != nil {
			t.Fatal(err)
		}
	}
	must.WaitFor(t, "everything has come in", func() bool { return hub.Stats().MessagesIn == n })
	st := hub.Stats()
	if st.Overrun == 0 || st.ClosedSlow != 0 || st.Limited != 0 {
		t.Errorf("counted %+v", st)
	}
	must.WaitFor(t, "the queue is within its bound", func() bool { // one may be on its way in, and one out, at the time of looking
		st := hub.Stats()
		waits := n - st.Overrun - st.MessagesOut
		return waits >= 0 && waits*size <= 64<<10
	})
}

// unfinished is a connection by which no message of SCTP comes to its end.
type unfinished struct{ net.Conn }

func (c unfinished) Write(packet []byte) (int, error) {
	b := bytes.Clone(packet)
	for at := 12; at+4 <= len(b); at += (max(4, int(binary.BigEndian.Uint16(b[at+2:]))) + 3) &^ 3 {
		if b[at] == 0 || b[at] == 64 { // DATA, I-DATA: take the flag E away (RFC 9260 §3.3.1, RFC 8260 §2.1)
			b[at+1] &^= 1
		}
	}
	clear(b[8:12])
	binary.LittleEndian.PutUint32(b[8:], crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)))
	return c.Conn.Write(b)
}

// Channels that never say what they are cost something only while there is room for them, and not for long.
func TestUnfinishedChannels(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := data.NewHub(data.Config{Channels: 2}, func(_ string, c data.Closed) { t.Errorf("closed: %+v", c) })
		t.Cleanup(hub.Close)
		a, _ := joinedBy(t, hub.Room("r"), "ann", func(c net.Conn) net.Conn { return unfinished{c} })
		open := func(i int) error {
			s, err := a.OpenStream(uint16(2*i), sctp.PayloadTypeWebRTCDCEP)
			if err != nil {
				return err
			}
			_, err = s.WriteSCTP([]byte{3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, sctp.PayloadTypeWebRTCDCEP)
			synctest.Wait()
			return err
		}
		const n, heard = 50, 2 + 4
		for i := range n {
			if err := open(i); err != nil {
				t.Fatal(err)
			}
		}
		if st := hub.Stats(); st.NotOpened != n-heard {
			t.Errorf("refused at once: %+v", st)
		}
		time.Sleep(11 * time.Second)
		synctest.Wait()
		if st := hub.Stats(); st.NotOpened != n || st.Channels != 0 {
			t.Errorf("later: %+v", st)
		}
		for i := n; open(i) == nil; i++ {
			if i > 2000 {
				t.Fatal("the association does not end")
			}
		}
	})
}

// narrow is a connection by which each packet takes so long to come.
type narrow struct {
	net.Conn
	packet time.Duration
}

func (c narrow) Read(b []byte) (int, error) {
	time.Sleep(c.packet)
	return c.Conn.Read(b)
}

// A sender of a reliable channel goes at the pace of its slowest receiver, but not of one that is too slow for everybody else.
func TestPace(t *testing.T) {
	for _, tt := range []struct {
		packet  time.Duration // that a packet to the receiver takes
		senders int
		slow    int64 // channels that are closed for that
	}{{2 * time.Millisecond, 1, 0}, {2 * time.Millisecond, 3, 0}, {20 * time.Millisecond, 1, 1}} {
		synctest.Test(t, func(t *testing.T) {
			told := make(chan data.Closed, 10)
			hub := data.NewHub(data.Config{}, func(_ string, c data.Closed) { told <- c })
			t.Cleanup(hub.Close)
			r := hub.Room("r")
			read := func(a *sctp.Association) {
				for {
					s, err := a.AcceptStream()
					if err != nil {
						return
					}
					go func() {
						var err error
						for b := make([]byte, 64<<10); err == nil; {
							_, _, err = s.ReadSCTP(b)
						}
					}()
				}
			}
			ben, _ := joinedBy(t, r, "ben", func(c net.Conn) net.Conn { return narrow{c, tt.packet} })
			go read(ben)
			const n, size = 160, 16 << 10
			var senders []*sctp.Association
			for i := range tt.senders {
				senders = append(senders, join(t, r, fmt.Sprint("ann", i)))
				go read(senders[i])
			}
			synctest.Wait()
			for _, ann := range senders {
				go func() {
					dc, err := datachannel.Dial(ann, 0, &datachannel.Config{Label: "x", LoggerFactory: logging.NewDefaultLoggerFactory()})
					for i := 0; i < n && err == nil; i++ {
						_, err = dc.Write(make([]byte, size))
					}
					if err != nil {
						t.Error(err)
					}
				}()
			}
			time.Sleep(patience)
			st, all := hub.Stats(), int64(n*tt.senders)
			if st.MessagesIn != all || st.ClosedSlow != tt.slow || tt.slow == 0 && st.MessagesOut != all*int64(tt.senders) || len(told) != int(2*tt.slow) {
				t.Errorf("%d senders, %s for a packet: %+v, %d told", tt.senders, tt.packet, st, len(told))
			}
		})
	}
}

// Data goes to members of the sender's circle alone, and channels of others end.
func TestCircles(t *testing.T) {
	hub := data.NewHub(data.Config{}, func(_ string, c data.Closed) { t.Errorf("closed: %+v", c) })
	t.Cleanup(hub.Close)
	r := hub.Room("r")
	ends := map[string]*sctp.Association{}
	members := map[string]*data.Member{}
	for _, id := range []string{"ann", "ben", "cid"} {
		ends[id], members[id] = joined(t, r, id)
	}
	must.WaitFor(t, "three members", func() bool { return hub.Stats().Members == 3 })
	dc, err := datachannel.Dial(ends["ann"], 0, &datachannel.Config{Label: "x", LoggerFactory: logging.NewDefaultLoggerFactory()})
	if err != nil {
		t.Fatal(err)
	}
	sent := int64(0)
	for step, c := range []struct {
		member, circle string
		receivers      int64
	}{{"ann", "", 2}, {"ben", "b", 1}, {"ann", "b", 1}, {"cid", "b", 2}, {"ann", "", 0}} {
		members[c.member].SetCircle(c.circle)
		if _, err := dc.Write([]byte("hello")); err != nil {
			t.Fatal(err)
		}
		sent += c.receivers
		must.WaitFor(t, "the message has come in", func() bool { return hub.Stats().MessagesIn == int64(step+1) })
		must.WaitFor(t, "it has gone out", func() bool { return hub.Stats().MessagesOut >= sent })
	}
	for range 5 { // who comes back at once misses nothing
		members["ann"].SetCircle("b")
		if _, err := dc.Write([]byte("hello")); err != nil {
			t.Fatal(err)
		}
		sent += 2
		must.WaitFor(t, "it has gone out to both", func() bool { return hub.Stats().MessagesOut >= sent })
		members["ann"].SetCircle("")
	}
	if st := hub.Stats(); st.MessagesOut != sent {
		t.Errorf("%d messages went out, want %d", st.MessagesOut, sent)
	}
}
