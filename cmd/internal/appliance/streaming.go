package appliance

import (
	"context"
	"net/http"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/feature/recording/live"
	"github.com/sotto-edge/sotto/internal/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/obs"
)

// openLiveStreams serves the link of the streaming connectors, and the calls of hosts through wrap.
func openLiveStreams(a *appliance, links connectorLinks, wrap func(http.Handler) http.Handler) *live.Manager {
	m := live.Open(live.Config{
		Destinations: a.cfg.Streaming.Destinations, Seed: a.core.seed, Tokens: a.core.tokens, Routing: a.routing,
		HasParticipants: a.meetings.Admin.HasParticipants, Credentials: a.meetings.Credentials, Log: a.log,
		Audit: func(event, room, destination, actor, reason string) {
			a.core.events.Activity.Add(activity.Entry{Kind: activity.Meeting, Event: event, Room: room, Object: destination, Actor: actor, Reason: reason})
		},
	})
	if a.cluster != nil {
		a.cluster.Redundancy.AddCheck(m.Connectors.CheckRedundancy)
	}
	m.MountHostAPI(a.mux, wrap)
	a.meetings.Encoders = live.ServeEncoders(m, a.core.rooms)
	links.serveHub(m.Hub, datadir.Streaming(a.dir))
	obs.Expose(a.metrics, "sotto_stream_link", func() (streamlink.Stats, error) { return m.Hub.Stats(), nil })
	a.exclusive.Go("live streams", func(ctx context.Context) error {
		m.ResumeLegacy(ctx, filepath.Join(a.dir, "streams.json"), a.isSuccessor())
		return m.RunFailover(ctx)
	})
	return m
}
