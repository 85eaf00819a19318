package capacity

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/installation"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// viewDelay is how long the web client collects the changes of its layout.
const viewDelay = 200 * time.Millisecond

// subscriber makes the requests that the web client makes for the tracks of others. It shows the first
// camera large, the other cameras small, and those that are off not at all.
type subscriber struct {
	mu       sync.Mutex
	session  *installation.Session // nil until start
	standing bool                  // the server subscribes to new tracks, and hides their video
	tracks   []wire.Track          // that have not been requested
	views    []wire.TrackView      // that wait for viewDelay
	hasLarge bool
}

// start subscribes to the present and future tracks.
func (s *subscriber) start(ctx context.Context, session *installation.Session) error {
	reply, err := session.Ask(ctx, &wire.Subscribe{Tracks: []string{}, Standing: &wire.Standing{Audio: true, Video: true, View: &wire.DefaultView{}}})
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	ok, _ := reply.(*wire.SubscribeOK)
	s.session, s.standing = session, ok != nil && ok.Standing
	for _, other := range session.Joined.Roster {
		if other.ID != session.Joined.Participant {
			s.tracks = append(s.tracks, other.Tracks...)
		}
	}
	return s.requestTracks()
}

func (s *subscriber) addTracks(tracks []wire.Track) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tracks = append(s.tracks, tracks...); s.session == nil {
		return nil
	}
	return s.requestTracks()
}

func (s *subscriber) requestTracks() error {
	var ids []string
	for _, t := range s.tracks {
		if !s.standing {
			ids = append(ids, t.ID)
		}
		if t.Source == wire.Camera && (!t.Muted || !s.standing) {
			s.addView(t)
		}
	}
	s.tracks = nil
	for part := range slices.Chunk(ids, wire.MaxTracks) {
		if err := s.session.Send(&wire.Subscribe{Tracks: part}); err != nil {
			return err
		}
	}
	return nil
}

func (s *subscriber) addView(t wire.Track) {
	size := videoLayers[0]
	if t.Muted {
		size = videoLayer{}
	} else if !s.hasLarge {
		size, s.hasLarge = videoLayers[len(videoLayers)-1], true
	}
	if s.views = append(s.views, wire.TrackView{Track: t.ID, Width: int(size.width), Height: int(size.height)}); len(s.views) == 1 {
		time.AfterFunc(viewDelay, s.sendViews)
	}
}

func (s *subscriber) sendViews() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for part := range slices.Chunk(s.views, wire.MaxTracks) {
		_ = s.session.Send(&wire.View{Views: part}) // a broken connection ends the session
	}
	s.views = nil
}
