package signaling

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// connectPatience is how long a session keeps its place on a full node without connecting its media.
const connectPatience = 10 * time.Second

// joinMedia is Media.Join, which may replace another session on a full node. Only that refusal does so,
// so that a client that is refused for another reason ends nobody's session.
func (s *Service) joinMedia(ctx context.Context, op *roomgate.Operation, room, entryNode string, o sfu.JoinOptions) (Endpoint, error) {
	endpoint, err := s.cfg.Media.Join(ctx, op, room, entryNode, o)
	if errors.Is(err, transport.ErrTooManySessions) && s.evictUnconnected() {
		return s.cfg.Media.Join(ctx, op, room, entryNode, o)
	}
	return endpoint, err
}

// joinMediaOffered is joinMedia for Media.JoinOffered.
func (s *Service) joinMediaOffered(ctx context.Context, room string, o sfu.OfferedJoin) (Endpoint, *sfu.Offer, error) {
	endpoint, answer, err := s.cfg.Media.JoinOffered(ctx, room, o)
	if errors.Is(err, transport.ErrTooManySessions) && s.evictUnconnected() {
		return s.cfg.Media.JoinOffered(ctx, room, o)
	}
	return endpoint, answer, err
}

// evictUnconnected makes room on a node that has reached its limit of media sessions. Of the source
// with the most sessions whose media has never connected, it ends the oldest, if that has stalled.
func (s *Service) evictUnconnected() (evicted bool) {
	if !s.cfg.Media.GetLoad().Full {
		return false
	}
	s.mu.Lock()
	rooms := slices.Collect(maps.Values(s.rooms))
	s.mu.Unlock()
	sources := map[netip.Prefix][]*Session{}
	for _, r := range rooms {
		r.mu.Lock()
		for _, sess := range r.seated {
			if sess.media.unconnected {
				from := ratelimit.SourceOf(sess.remote)
				sources[from] = append(sources[from], sess)
			}
		}
		r.mu.Unlock()
	}
	var victim *Session
	most := 0
	for _, sessions := range sources {
		oldest := slices.MinFunc(sessions, func(a, b *Session) int { return a.since.Compare(b.since) })
		if len(sessions) > most || len(sessions) == most && oldest.since.Before(victim.since) {
			victim, most = oldest, len(sessions)
		}
	}
	if victim == nil || time.Since(victim.since) < connectPatience {
		return false
	}
	s.counters.evicted.Add(1)
	victim.end(ending{reason: wire.LeftExpired, code: wire.CloseExpired, text: "the server is full, and the media has not connected"})
	return true
}
