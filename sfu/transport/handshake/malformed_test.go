package handshake_test

import (
	"testing"

	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/sfu/transport/handshake"
	"github.com/sotto-edge/sotto/test/lab/dtlsrecord"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// startHandshakeWith sends a datagram from a client that has passed ICE, until its handshake runs.
func (r *rig) startHandshakeWith(datagram []byte) {
	r.answer(transport.FingerprintOf(r.cert.Certificate[0]))
	must.WaitFor(r.t, "the handshake", func() bool {
		r.peer.Send(datagram)
		return r.shard.Pool.Stats().Running == 1
	})
}

func TestMediaPortSurvivesMalformedRecord(t *testing.T) {
	r := newRig(t, handshake.Config{})
	r.startHandshakeWith(dtlsrecord.BuildWithoutStart())
	r.client(2)
	must.Succeed(t, r.connect().Close())
}

func TestHandshakeRecordsAreLimited(t *testing.T) {
	r := newRig(t, handshake.Config{})
	r.startHandshakeWith(dtlsrecord.BuildEmptyFragments(0))
	for n := range 8 { // fewer than the queue takes
		r.peer.Send(dtlsrecord.BuildEmptyFragments(1 + n))
	}
	must.WaitFor(t, "dropped datagrams", func() bool { return r.shard.Pool.Stats().Dropped > 0 })
}
