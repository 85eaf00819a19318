package sendqueue_test

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/sendqueue"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// TestSlow: who does not read loses whole frames, the ones that come last, holds up nobody, and is given up after a while.
func TestSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		s := sendqueue.New(here, sendqueue.Config{Bytes: 130, Patience: time.Second})
		frame := func(i int) []byte { return bytes.Repeat([]byte{byte(i)}, 29) }
		if !s.Put([]byte{0}, frame(0)) {
			t.Fatal("the first frame is lost")
		}
		synctest.Wait() // it is being written
		for i := 1; i <= 5; i++ {
			if got, want := s.Put([]byte{byte(i)}, frame(i)), i <= 3; got != want {
				t.Errorf("frame %d was taken: %v", i, got)
			}
		}
		got := make([]byte, 4*30)
		if _, err := io.ReadFull(there, got); err != nil {
			t.Fatal(err)
		}
		for i, b := range got {
			if b != byte(i/30) {
				t.Fatalf("byte %d is %d", i, b)
			}
		}
		if synctest.Wait(); !s.Put(frame(6)) {
			t.Error("no room after all was read")
		}
		began := time.Now()
		synctest.Wait()
		time.Sleep(2 * time.Second)
		if _, err := there.Read(got); !errors.Is(err, io.EOF) {
			t.Errorf("a stream that takes nothing for %v is open: %v", time.Since(began), err)
		}
		if s.Put(frame(7)) {
			t.Error("a frame was taken after the end")
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		_ = s.Close()
	})
}

// forEachStream runs a test on a queue of a TCP connection, and on one of a TLS connection.
func forEachStream(t *testing.T, test func(t *testing.T, q *sendqueue.Queue, client net.Conn)) {
	for _, name := range []string{"TCP", "TLS"} {
		t.Run(name, func(t *testing.T) {
			l := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
			defer l.Close()
			client := must.Get(net.Dial("tcp", l.Addr().String()))(t)
			defer client.Close()
			must.Succeed(t, client.SetDeadline(time.Now().Add(time.Minute)))
			server := must.Get(l.Accept())(t)
			if name == "TLS" {
				site := httptest.NewTLSServer(nil)
				site.Close()
				accepted, dialed := tls.Server(sendqueue.NewTransport(server), site.TLS), tls.Client(client, &tls.Config{InsecureSkipVerify: true})
				done := make(chan error)
				go func() { done <- dialed.Handshake() }()
				must.Succeed(t, errors.Join(accepted.Handshake(), <-done))
				server, client = accepted, dialed
			}
			q := sendqueue.New(server, sendqueue.Config{Patience: time.Minute})
			defer q.Close()
			q.LimitDelay()
			test(t, q, client)
		})
	}
}

func TestBatchIsWrittenByTheCaller(t *testing.T) {
	forEachStream(t, func(t *testing.T, q *sendqueue.Queue, client net.Conn) {
		header, payload := []byte{1, 2}, make([]byte, 998)
		send := func() {
			for range 4 {
				q.Add(true, header, payload)
			}
			if q.Flush() {
				t.Fatal("a batch was left to a goroutine")
			}
		}
		if n := testing.AllocsPerRun(8, send); n > 0 {
			t.Errorf("%v allocations for each batch", n)
		}
		got := make([]byte, 9*4*1000)
		must.Get(io.ReadFull(client, got))(t)
		if !bytes.Equal(got, bytes.Repeat(append(header, payload...), 9*4)) {
			t.Error("the stream differs from the frames")
		}
	})
}

func TestStalledReaderLosesBulkFramesFirst(t *testing.T) {
	forEachStream(t, func(t *testing.T, q *sendqueue.Queue, client net.Conn) {
		var taken uint32
		fill := func(bulk bool) (frames int) {
			for ; q.Add(bulk, binary.BigEndian.AppendUint32(nil, taken), make([]byte, 996)); frames++ {
				taken++
				q.Flush()
			}
			return frames
		}
		if bulk, other := fill(true), fill(false); bulk < 100 || other < 100 {
			t.Errorf("took %d bulk frames and then %d others", bulk, other)
		}
		frame := make([]byte, 1000)
		for want := range taken {
			if must.Get(io.ReadFull(client, frame))(t); binary.BigEndian.Uint32(frame) != want {
				t.Fatalf("frame %d arrived as %d", want, binary.BigEndian.Uint32(frame))
			}
		}
		must.WaitFor(t, "room for bulk frames", func() bool { return q.Add(true, frame) })
	})
}
