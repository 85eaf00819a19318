package meetings

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
)

// SampleQuality returns the current media quality of the participants of a meeting on this node.
func (a *Admin) SampleQuality(ctx context.Context, room string) (adminops.Quality, error) {
	conference, err := a.Conference(ctx, room)
	if errors.Is(err, admin.ErrNotFound) {
		return adminops.Quality{}, problem.New(http.StatusNotFound, "no meeting is running in this room", "GET /admin/v1/conferences lists active meetings")
	} else if unavailable, ok := errors.AsType[*admin.UnavailableError](err); ok {
		return adminops.Quality{}, problem.Coded(http.StatusServiceUnavailable, "unavailable", unavailable.Reason, "repeat the request")
	} else if err != nil {
		return adminops.Quality{}, err
	}
	endpoints, err := a.endpoints(ctx)
	if err != nil {
		return adminops.Quality{}, err
	}
	sample := adminops.Quality{At: time.Now().UTC(), Participants: make([]adminops.ParticipantQuality, len(conference.Participants))}
	for i, p := range conference.Participants {
		q := endpoints[conference.Room][p.ID].Quality
		sample.Participants[i] = adminops.ParticipantQuality{
			ID: p.ID, Name: p.Name, Score: q.Score, RoundTripSeconds: p.Media.RoundTripSeconds, JitterSeconds: q.Jitter.Seconds(),
			UplinkLoss: q.UplinkLoss, DownlinkLoss: q.DownlinkLoss, UplinkBitrate: q.UplinkBitrate, DownlinkBitrate: q.DownlinkBitrate,
		}
	}
	return sample, nil
}

// VisitParticipants calls visit for each participant of this node's meetings, except viewers
// and outgoing streams. node carries the participant's media, and is empty outside a cluster.
func (a *Admin) VisitParticipants(ctx context.Context, visit func(room, node string, p signaling.ParticipantInfo, e sfu.EndpointInfo)) {
	onEdges := map[string][]sfu.EndpointInfo{}
	if a.cascade != nil {
		for _, c := range a.cascade.ReadQuality(ctx) {
			onEdges[c.ID] = append(onEdges[c.ID], c.Endpoints...)
		}
	}
	for _, room := range a.service.Rooms() {
		endpoints := make(map[sfu.ParticipantID]sfu.EndpointInfo, len(room.Participants))
		for _, e := range append(sfu.ReadQuality(room.ID, a.node), onEdges[room.ID]...) {
			endpoints[e.Participant] = e
		}
		for _, p := range room.Participants {
			if p.Broadcast || p.Destination != "" || p.Connector == "captions" {
				continue
			}
			id, node := sfu.ParticipantID(p.ID), ""
			if a.cascade != nil {
				node = string(a.cascade.NodeOf(room.ID, id))
			}
			visit(room.ID, node, p, endpoints[id])
		}
	}
}
