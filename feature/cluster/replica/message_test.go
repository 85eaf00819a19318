package replica

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

func FuzzDecodeMessage(f *testing.F) {
	for _, m := range []message{
		{Kind: kindCopy, Call: 1, Term: termID{"room", 2, 3}, Standbys: []node.ID{"b"}, Sessions: 4, Data: []byte{5}},
		{Kind: kindReply, Call: 1, Status: statusRefused, Detail: "no", Unreached: []string{"p"}},
	} {
		frame, err := encodeFrame(&m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(frame[4:])
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		m, err := decodeMessage(body)
		if err != nil {
			return
		}
		if frame, err := encodeFrame(m); err != nil || !bytes.Equal(frame[4:], body) {
			t.Errorf("encoded again: %x, %v", frame, err)
		}
	})
}

func TestAMalformedMessageEndsOnlyItsConnection(t *testing.T) {
	for name, frame := range map[string][]byte{
		"too long":     {0xff, 0xff, 0xff, 0xff},
		"truncated":    {0, 0, 0, 1, 2},
		"unknown kind": append([]byte{0, 0, 0, 16, 0, 0, 0, 0, 0, 0, 0, 99}, make([]byte, 8)...),
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := readFrame(bytes.NewReader(frame)); !errors.Is(err, errMalformed) {
				t.Fatalf("got %v", err)
			}
			simulate(t, 3, func(s *simulation) {
				s.net.listen("x")
				c, err := s.net.dial(t.Context(), "x", "b")
				if err != nil {
					t.Fatal(err)
				}
				_, _ = c.Write(frame)
				s.want("a", "b")
				if got := s.nodes["b"].Stats().Malformed; got != 1 {
					t.Errorf("%d malformed messages counted, want 1", got)
				}
			})
		})
	}
}

func TestHostTimeoutCountsOnlyUnacknowledgedTime(t *testing.T) {
	const ms = time.Millisecond
	type sample struct {
		at, sinceLastAck time.Duration
		unacknowledged   bool
	}
	for name, c := range map[string]struct {
		samples []sample
		rtt     time.Duration
		want    bool
	}{
		"silent":                  {[]sample{{0, 25 * ms, true}, {125 * ms, 150 * ms, true}}, 0, true},
		"distant":                 {[]sample{{0, 25 * ms, true}, {125 * ms, 150 * ms, true}}, 40 * ms, false},
		"always data in flight":   {[]sample{{0, 0, true}, {500 * ms, 10 * ms, true}}, 0, false},
		"this process was paused": {[]sample{{0, 0, false}, {5000 * ms, 5000 * ms, true}}, 0, false},
	} {
		var watch ackWatch
		start, got := time.Now(), false
		for _, s := range c.samples {
			got = watch.expired(tcpState{unacknowledged: s.unacknowledged, sinceLastAck: s.sinceLastAck, rtt: c.rtt}, start.Add(s.at), fastHeartbeat)
		}
		if got != c.want {
			t.Errorf("%s: expired is %v", name, got)
		}
	}
}
