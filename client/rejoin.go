package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	rejoinWindow = 5 * time.Minute
	// maxFutileSessions is how many sessions in a row may end without having connected media. More
	// would only be announced to the other participants.
	maxFutileSessions = 3
)

var (
	errMediaFailed = errors.New("client: media connection failed (ICE or DTLS)")
	errDataLost    = errors.New("client: data channels lost in a takeover")

	errTransportLost = fmt.Errorf("%w: %w", ErrSeatLost, errMediaFailed)
)

// isRecoverable reports whether a new session can replace one that ended with err.
func isRecoverable(err error) bool {
	return errors.Is(err, ErrSeatLost) || errors.Is(err, ErrStopping) || errors.Is(err, errMediaFailed) || errors.Is(err, errDataLost)
}

// rejoin replaces a session that has ended. It returns an error if the client must end.
func rejoin(ctx context.Context, c *Client, lost *session) error {
	lost.log.Info("client: session lost, rejoining", slog.Any("reason", lost.err))
	c.events.put(&Rejoining{Err: lost.err})
	plan := planRejoin(c, lost)
	deadline := time.Now().Add(rejoinWindow)
	var retries backoff
	for {
		s, err := openSession(ctx, c.shared, plan)
		if err == nil {
			s.reopenChannels()
			c.current.Store(s)
			c.counters.rejoins.Add(1)
			c.events.put(&Rejoined{Participant: s.room.self.Participant})
			s.start(ctx)
			close(lost.replaced)
			return nil
		}
		if end := describeFinalRefusal(err); end != nil {
			return end
		}
		if !isTemporary(err) || time.Now().After(deadline) || !retries.wait(ctx, err) {
			return fmt.Errorf("%w; rejoin: %w", lost.err, err)
		}
	}
}

// describeFinalRefusal returns the error for an end that the lost session has missed, or nil for any other
// failure of a rejoin.
func describeFinalRefusal(err error) error {
	switch refusal, ok := errors.AsType[*wire.Error](err); {
	case !ok:
	case refusal.Code == wire.MeetingEnded:
		return ErrEnded
	case refusal.Code == wire.ParticipantRemoved:
		return fmt.Errorf("%w: %s", ErrRemoved, cmp.Or(refusal.Cause, "while it was disconnected"))
	case refusal.Cause == wire.CauseReplaced:
		return ErrTakenOver
	}
	return nil
}

// planRejoin carries the state of a lost session over to the next. It ends the local tracks that
// the server had removed.
func planRejoin(c *Client, lost *session) joinPlan {
	lost.publishing.Lock()
	defer lost.publishing.Unlock()
	plan := joinPlan{cfg: lost.cfg, rejoin: true}
	plan.cfg.Pass = cmp.Or(c.Pass(), lost.cfg.Pass)
	plan.cfg.Data = lost.cfg.Data || c.wantsData.Load()
	if lost.encryption != nil { // the level may have risen, and the server must not lower it
		plan.pin = max(lost.encryption.pin, lost.encryption.group.Status().Pin)
		plan.previous = lost.encryption.group
	}
	for _, p := range lost.room.snapshot() {
		if p.ID == lost.room.self.Participant {
			plan.cfg.Name = p.Name
		}
	}
	for _, t := range lost.media.localTracks() {
		published, ok := lost.room.track(t.ID())
		if !ok {
			lost.media.remove(t)
			continue
		}
		t.publication.Muted = published.Muted
		plan.tracks = append(plan.tracks, t)
	}
	slices.SortFunc(plan.tracks, func(a, b *LocalTrack) int { return cmp.Compare(a.source, b.source) })
	return plan
}

// preferences records what the application has asked to receive, to request it again after a rejoin.
type preferences struct {
	mu         sync.Mutex
	subscribed map[string]bool
	views      map[string]View
	pruneAt    int // combined size of the maps at which tracks that have ended are removed
	videos     int
	captions   string
}

// record notes a request that has succeeded.
func (p *preferences) record(r wire.Request, room *roster) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.subscribed == nil {
		p.subscribed, p.views = map[string]bool{}, map[string]View{}
	}
	switch r := r.(type) {
	case *wire.Subscribe:
		for _, id := range r.Tracks {
			p.subscribed[id] = true
		}
	case *wire.Unsubscribe:
		for _, id := range r.Tracks {
			delete(p.subscribed, id)
		}
		room.noteUnsubscribed(r.Tracks)
	case *wire.View:
		p.videos = cmp.Or(r.Videos, p.videos)
		for _, v := range r.Views {
			p.views[v.Track] = v
		}
	case *wire.Captions:
		p.captions = r.Language
	}
	if len(p.subscribed)+len(p.views) > p.pruneAt {
		ended := func(id string) bool { return room.publisherOf(id) == "" }
		maps.DeleteFunc(p.subscribed, func(id string, _ bool) bool { return ended(id) })
		maps.DeleteFunc(p.views, func(id string, _ View) bool { return ended(id) })
		p.pruneAt = 2*(len(p.subscribed)+len(p.views)) + wire.MaxTracks
	}
}

// restore repeats the recorded requests on a new session. The server ignores tracks that have ended.
func (p *preferences) restore(ctx context.Context, s *session) {
	var requests []wire.Request
	p.mu.Lock()
	for tracks := range slices.Chunk(slices.Sorted(maps.Keys(p.subscribed)), wire.MaxTracks) {
		requests = append(requests, &wire.Subscribe{Tracks: tracks})
	}
	for views := range slices.Chunk(slices.Collect(maps.Values(p.views)), wire.MaxTracks) {
		requests = append(requests, &wire.View{Views: views})
	}
	if p.videos > 0 {
		requests = append(requests, &wire.View{Views: []View{}, Videos: p.videos})
	}
	if p.captions != "" {
		requests = append(requests, &wire.Captions{Language: p.captions})
	}
	p.mu.Unlock()
	for _, r := range requests {
		if _, err := requestOn[wire.Reply](ctx, s, r); err != nil && ctx.Err() == nil {
			s.log.Warn("client: restoring a request after a rejoin failed", slog.Any("error", err))
		}
	}
}
