package appliance

import (
	"context"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/cascade"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
)

// newCascade returns the media of a cluster node, which can place endpoints on other nodes.
func newCascade(local *signaling.NodeMedia, cfg config.Cluster, routes *routing, log *slog.Logger) *cascade.Media {
	return cascade.New(local, cascade.Config{Links: routes.links, Members: routes.members, Threshold: cfg.CascadeThreshold, Log: log})
}

// startCascade starts the cascade once its SFU exists.
func startCascade(c *cascade.Media, metrics *obs.Metrics) {
	c.Start()
	obs.Expose(metrics, "sotto_cascade", func() (cascade.Stats, error) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		return c.Stats(ctx)
	})
}

// addMediaNodes sets the node of each participant that has media.
func addMediaNodes(c *cascade.Media, conference *admin.Conference) {
	for i := range conference.Participants {
		if p := &conference.Participants[i]; p.Media.State != "none" {
			p.Media.Node = string(c.NodeOf(conference.Room, sfu.ParticipantID(p.ID)))
		}
	}
}
