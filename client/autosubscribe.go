package client

import (
	"context"
	"log/slog"
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// subscribeAll implements AutoSubscribe with a standing subscription. If that fails or is lost, it
// requests each new track; those that appear while a request is under way go into the next one.
func (s *session) subscribeAll(ctx context.Context) {
	if p := s.room.self.Permissions; p != nil && !p.Subscribe {
		return
	}
	s.room.setStanding(true)
	ok, err := requestOn[*wire.SubscribeOK](ctx, s, &wire.Subscribe{Tracks: []string{}, Standing: &wire.Standing{Audio: true, Video: s.cfg.AutoSubscribe}})
	if err != nil || !ok.Standing {
		s.room.setStanding(false)
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.room.wake:
		}
		tracks := s.room.takeFresh()
		if !s.cfg.AutoSubscribe {
			tracks = slices.DeleteFunc(tracks, func(id string) bool {
				t, _ := s.room.track(id)
				return t.Kind != wire.KindAudio
			})
		}
		for fresh := range slices.Chunk(tracks, wire.MaxTracks) {
			if _, err := requestOn[*wire.SubscribeOK](ctx, s, &wire.Subscribe{Tracks: fresh}); err != nil && ctx.Err() == nil {
				s.log.Warn("client: automatic subscribe failed", slog.Any("error", err), slog.Int("tracks", len(fresh)))
			}
		}
	}
}

// setStanding says whether the server subscribes to new tracks. When that ends, all tracks become fresh, except
// those from which the application has unsubscribed.
func (r *roster) setStanding(standing bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.standing == standing {
		return
	}
	r.standing, r.fresh = standing, nil
	for _, p := range r.people {
		for _, t := range p.Tracks {
			if !r.unsubscribed[t.ID] {
				r.welcome(p.ID, t)
			}
		}
	}
}

func (r *roster) noteUnsubscribed(tracks []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	known := maps.Clone(r.unsubscribed)
	r.unsubscribed = map[string]bool{}
	for _, p := range r.people {
		for _, t := range p.Tracks {
			if known[t.ID] || slices.Contains(tracks, t.ID) {
				r.unsubscribed[t.ID] = true
			}
		}
	}
}
