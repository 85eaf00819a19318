package sfu

import (
	"fmt"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// endpointTransport is the control state of an endpoint's ICE, DTLS and SRTP session.
type endpointTransport struct {
	id      transport.SessionID
	session *transport.Session // belongs to the shard
	shared  *sharedTransport   // nil if the endpoint has the session to itself
	state   State
	ssrcs   map[uint32]bool // that the session has used

	local       transport.LocalParams
	remote      transport.RemoteParams // zero before the first answer
	fingerprint Fingerprint            // of the certificate that the client was offered, also after a takeover
	lacksDTLS   bool                   // the DTLS association stayed on another node

	ranking     *ranking  // the order of nodes that the client was offered
	settled     bool      // a pair is known to be selected under the current credentials
	refreshed   *ranking  // the conference's ranking at the last restart by RefreshStandby
	unreachedAt mono.Time // since when the standby has reported the client as unreached; 0: it does not
}

func (t *endpointTransport) describeICE(n *Node) ICEParams {
	return ICEParams{Ufrag: t.local.Ufrag, Pwd: t.local.Pwd, Candidates: t.ranking.candidates(n)}
}

// restartICE takes new credentials and the given standbys (RFC 8445 §9).
func (t *endpointTransport) restartICE(s *shard, standbys *ranking) {
	t.settled, t.ranking = false, t.ranking.restart(standbys)
	if !t.remote.Fingerprint.IsZero() && t.shared == nil { // before the first answer there is nothing to restart
		s.finish(func(mono.Time) { t.local = t.session.Restart() })
	}
}

// checkRemoteParams returns the transport parameters of an answer.
func (t *endpointTransport) checkRemoteParams(a *Answer) (transport.RemoteParams, error) {
	fp, err := transport.ParseFingerprint(a.Fingerprint.Algorithm, a.Fingerprint.Value)
	if err != nil {
		err = fmt.Errorf("%w: %w", ErrBadAnswer, err)
	} else if !t.remote.Fingerprint.IsZero() && t.remote.Fingerprint != fp {
		err = fmt.Errorf("%w: the certificate must not change", ErrBadAnswer)
	}
	return transport.RemoteParams{Ufrag: a.ICE.Ufrag, Pwd: a.ICE.Pwd, Fingerprint: fp}, err
}

func (t *endpointTransport) newSSRC() uint32 {
	for {
		if v := uint32(random64()); v != 0 && !t.ssrcs[v] {
			t.ssrcs[v] = true
			return v
		}
	}
}
