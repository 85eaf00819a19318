package sfu

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// maxSharingEndpoints is half the number of SSRCs that an SRTP context takes.
const maxSharingEndpoints = 256

// sharedTransport is one ICE, DTLS and SRTP session that carries several endpoints of a conference
// (docs/design/sip-bridge.md). It ends with the last of them. The conference's lock guards it.
//
// Its ICE credentials never change, because the offers of its endpoints reach the client in any
// order. A restart only offers the current candidates.
type sharedTransport struct {
	keyHash   [sha256.Size]byte
	endpoints []*endpoint     // the first one has the session in a Handover
	ssrcs     map[uint32]bool // sent by the node, for past endpoints too
}

// findSharedTransport returns the transport to which a key attaches, which has no endpoints if it is new.
func findSharedTransport(key string, endpoints map[ParticipantID]*endpoint) *sharedTransport {
	hash := sha256.Sum256([]byte(key))
	for _, e := range endpoints {
		if t := e.transport.shared; t != nil && t.keyHash == hash && t.endpoints[0].transport.state < StateFailed && len(t.endpoints) < maxSharingEndpoints {
			return t
		}
	}
	return &sharedTransport{keyHash: hash, ssrcs: map[uint32]bool{}}
}

// HasTransport reports whether a join with a JoinOptions.TransportKey would find its transport on this node.
func (x *Cascade) HasTransport(ctx context.Context, conference, key string) bool {
	c, err := x.node.enter(ctx, conference, false)
	if err != nil {
		return false
	}
	defer c.leave()
	return len(findSharedTransport(key, c.endpoints).endpoints) > 0
}

// openEndpoint opens an endpoint on the transport, and the session with the first one. The endpoint
// has no slots until it subscribes, as few of them do.
func (t *sharedTransport) openEndpoint(e *endpoint) (err error) {
	e.transport.shared, e.transport.ssrcs = t, t.ssrcs
	if len(t.endpoints) == 0 {
		err = e.open(token(10), func(mono.Time) error { return nil })
	} else {
		first, ssrc, cname := t.endpoints[0], e.transport.newSSRC(), token(10)
		own, from := &e.transport, &first.transport
		e.shard, own.id, own.session, own.local, own.fingerprint = first.shard, from.id, from.session, from.local, from.fingerprint
		err = e.shard.call(func(mono.Time) error {
			e.peer = e.shard.router.NewPeer(e.transport.session, ssrc, cname, e)
			return nil
		})
	}
	if err == nil {
		t.endpoints = append(t.endpoints, e)
	}
	return err
}

// removeEndpoint reports whether the endpoint was the last user of its session. t may be nil.
func (t *sharedTransport) removeEndpoint(e *endpoint) bool {
	if t == nil {
		return true
	}
	t.endpoints = slices.DeleteFunc(t.endpoints, func(other *endpoint) bool { return other == e })
	return len(t.endpoints) == 0
}

// isFirst reports whether the endpoint stands for its session where that must count once. t may be nil.
func (t *sharedTransport) isFirst(e *endpoint) bool { return t == nil || t.endpoints[0] == e }

// dropPartialTransports removes the endpoints whose transport also carries one that is not in the list.
func dropPartialTransports(endpoints []*endpoint) []*endpoint {
	listed := map[*sharedTransport]int{}
	for _, e := range endpoints {
		listed[e.transport.shared]++
	}
	return slices.DeleteFunc(endpoints, func(e *endpoint) bool {
		return e.transport.shared != nil && listed[e.transport.shared] < len(e.transport.shared.endpoints)
	})
}

// In a Handover, every endpoint but the first has a placeholder for its session, and all have a
// sharedReference in place of their data channels.
const sharedReferencePrefix = "shared transport "

type sharedReference struct {
	session transport.SessionID
	keyHash [sha256.Size]byte
}

func (t *sharedTransport) encodeReference() []byte {
	b := binary.BigEndian.AppendUint64([]byte(sharedReferencePrefix), uint64(t.endpoints[0].transport.id))
	return append(b, t.keyHash[:]...)
}

// decodeReference reports false for an endpoint with a transport of its own.
func (e *endpointState) decodeReference() (sharedReference, bool) {
	b, ok := bytes.CutPrefix(e.Data, []byte(sharedReferencePrefix))
	if !ok || len(e.DTLS) > 0 || len(b) != 8+sha256.Size {
		return sharedReference{}, false
	}
	return sharedReference{transport.SessionID(binary.BigEndian.Uint64(b)), [sha256.Size]byte(b[8:])}, true
}

// captureSession returns the ICE state of an endpoint's session, or its placeholder. t may be nil.
// It runs on the shard's thread.
func (t *sharedTransport) captureSession(e *endpoint) sessionState {
	b := make([]byte, 0, 256)
	if t.isFirst(e) {
		return sessionState{Participant: e.id, ID: e.transport.id, Transport: transport.AppendICECheckpoint(b, e.transport.session)}
	}
	id := e.transport.id + transport.SessionID(e.speakerID)
	return sessionState{Participant: e.id, ID: id, Transport: transport.AppendPlaceholderCheckpoint(b, e.transport.session, id)}
}

// estimateStateBytes returns the room that the transport's streams take in a checkpoint. t may be nil.
func (t *sharedTransport) estimateStateBytes() int {
	if t == nil {
		return 0
	}
	return 96 * len(t.ssrcs)
}

// listPlaceholders returns the sessions that are placeholders, and whether each follows its transport.
func (s *conferenceState) listPlaceholders() (placeholders map[transport.SessionID]bool, valid bool) {
	placeholders, transports := map[transport.SessionID]bool{}, map[sharedReference]bool{}
	for i := range s.Endpoints {
		e := &s.Endpoints[i]
		switch ref, ok := e.decodeReference(); {
		case !ok:
		case ref.session == e.Session:
			transports[ref] = true
		case transports[ref]:
			placeholders[e.Session] = true
		default:
			return nil, false
		}
	}
	return placeholders, true
}

// attachEndpoint puts a restored endpoint on its shared transport.
func (t *takeover) attachEndpoint(e *endpoint, ref sharedReference) {
	if t.shared[ref] == nil {
		t.shared[ref] = &sharedTransport{keyHash: ref.keyHash, ssrcs: map[uint32]bool{}}
	}
	e.transport.shared, e.transport.ssrcs = t.shared[ref], t.shared[ref].ssrcs
	e.transport.shared.endpoints = append(e.transport.shared.endpoints, e)
}
