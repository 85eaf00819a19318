package transport_test

import (
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/perc/srtp"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/sfu/transport/transporttest"
)

// connectPublisher connects a client that claims the controlling role and, if deaf, answers no check.
func connectPublisher(w *world, n *node, deaf bool) (*transport.Session, *client) {
	w.t.Helper()
	s, c := offering(w, n)
	transport.SetPublishOnly(s)
	c.Deaf = deaf
	n.deliver(c.Addr, c.Request(naming))
	n.deliver(c.Addr, transporttest.ClientHello)
	var keys transport.Keys
	keys, c.send, c.recv = transporttest.Exchange(w.t, srtp.AES128CMHMACSHA1_80, 1)
	n.mux.HandshakeDone(s.ID(), keys, w.now)
	return s, c
}

// publish sends one RTP packet per second and, like ffmpeg, a check every five seconds.
func publish(w *world, n *node, c *client, seconds int, checks bool) {
	for i := range seconds {
		n.deliver(c.Addr, c.packet("media"))
		if checks && i%5 == 4 {
			n.deliver(c.Addr, c.Request(naming))
		}
		w.run(time.Second)
	}
}

var receiverReport = []byte{0x80, 201, 0, 1, 0, 0, 0, 1}

func TestPublisherWithoutConsentIsKept(t *testing.T) {
	for name, tc := range map[string]struct{ deafFromStart, checks bool }{
		"answers nothing":             {true, true},
		"answers until DTLS":          {false, true},
		"answers nothing, only SRTP":  {true, false},
		"answers at first, only SRTP": {false, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			n := w.node(1)
			s, c := connectPublisher(w, n, tc.deafFromStart)
			c.Deaf = true
			publish(w, n, c, 60, tc.checks)
			sent := len(c.Checks)
			publish(w, n, c, 60, tc.checks)
			if s.State() != transport.StateConnected || len(n.handler.rtp) != 120 {
				t.Fatalf("state %v after %d packets", s.State(), len(n.handler.rtp))
			}
			if got := len(c.Checks) - sent; got > 60 || !tc.checks && got > 0 {
				t.Errorf("%d checks in the second minute", got)
			}
			if next := n.mux.NextDeadline(); next.Sub(w.now) < 10*ms {
				t.Errorf("the next deadline is in %v", next.Sub(w.now))
			}
			if err := s.SendRTCP(receiverReport); err != nil {
				t.Errorf("RTCP: %v", err)
			}
			if err := trySend(t, s, 1, "media"); !errors.Is(err, transport.ErrNotReady) {
				t.Errorf("RTP: %v, want it refused", err)
			}
			w.run(31 * time.Second)
			if s.State() != transport.StateFailed {
				t.Errorf("state %v after 31 s of silence", s.State())
			}
		})
	}
}

func TestTrafficWithoutConsentIsBounded(t *testing.T) {
	w := newWorld(t)
	n := w.node(1)
	s, c := connectPublisher(w, n, true)
	publish(w, n, c, 10, false)
	for range 1000 {
		_ = s.SendRTCP(receiverReport)
	}
	if got := n.mux.Counters(); got.BytesOut == 0 || got.BytesOut > got.BytesIn {
		t.Errorf("%d bytes of RTCP for %d bytes of SRTP", got.BytesOut, got.BytesIn)
	}
	for range 1000 {
		n.mux.HandshakePacket(s.ID(), transporttest.ClientHello, w.now)
	}
	if got := n.mux.Counters(); got.DTLSOut != 64 || got.UnconsentedDropped < 1900 {
		t.Errorf("%d DTLS datagrams sent, %d packets dropped", got.DTLSOut, got.UnconsentedDropped)
	}
}

func TestSubscriberWithoutConsentFails(t *testing.T) {
	w := newWorld(t)
	n := w.node(1)
	s, c := offering(w, n)
	c.Deaf = true
	insist(w, n, c, 31*time.Second, naming)
	if _, ok := s.Path(); ok || s.State() != transport.StateFailed {
		t.Errorf("path %v, state %v", ok, s.State())
	}
}

func TestPublisherThatAnswersLateIsNominated(t *testing.T) {
	w := newWorld(t)
	n := w.node(1)
	_, c := connectPublisher(w, n, true)
	publish(w, n, c, 3, false)
	c.Deaf = false
	n.deliver(c.Addr, c.Request())
	if !c.LastCheck().UseCandidate {
		t.Errorf("last check %+v", c.LastCheck())
	}
}

func TestPublisherWithoutConsentChangesAddress(t *testing.T) {
	w := newWorld(t)
	n := w.node(1)
	s, c := connectPublisher(w, n, true)
	publish(w, n, c, 10, true)
	moved := c.also(1001)
	publish(w, n, moved, 60, true)
	if p, _ := s.Path(); p.Remote != moved.Addr || s.State() != transport.StateConnected {
		t.Errorf("path %v, state %v", p, s.State())
	}
}

func TestPublisherWithoutConsentIsHandedOver(t *testing.T) {
	for _, sameSocket := range []bool{true, false} {
		w := newWorld(t)
		n := w.node(1)
		s, c := connectPublisher(w, n, true)
		publish(w, n, c, 40, false)
		s.Freeze()
		checkpoint := s.Checkpoint(w.now, 0)
		next := w.node(1)
		standby, err := transport.NewStandby(next.mux, checkpoint, w.now)
		if err != nil {
			t.Fatal(err)
		}
		if err := standby.Load(checkpoint, 0, w.now); err != nil {
			t.Fatal(err)
		}
		standby.Activate(sameSocket, w.now)
		publish(w, next, c, 60, false)
		sent := len(c.Checks)
		publish(w, next, c, 30, false)
		if st := standby.Session().State(); st != transport.StateConnected || len(c.Checks) != sent {
			t.Errorf("same socket %v: state %v, %d further checks", sameSocket, st, len(c.Checks)-sent)
		}
	}
}

func TestDTLSClientRole(t *testing.T) {
	w := newWorld(t)
	n := w.node(1)
	h := n.shaker
	h.Full = true
	s, c := offering(w, n)
	transport.SetDTLSClient(s)
	if w.run(time.Second); h.Connects != 0 {
		t.Fatal("the handshake started without a path")
	}
	n.deliver(c.Addr, c.Request())
	h.Full, h.Connects = false, 0
	n.deliver(c.Addr, transporttest.ClientHello)
	if w.run(time.Second); h.Connects != 1 || len(h.Started) != 0 {
		t.Fatalf("%d handshakes as client, %d as server", h.Connects, len(h.Started))
	}
	var keys transport.Keys
	keys, c.send, c.recv = transporttest.Exchange(t, srtp.AEADAES128GCM, 1)
	n.deliver(c.Addr, c.packet("before the keys"))
	n.mux.HandshakeDone(s.ID(), keys, w.now)
	if s.State() != transport.StateConnected || len(n.handler.rtp) != 1 {
		t.Errorf("state %v, received %q", s.State(), n.handler.rtp)
	}
}
