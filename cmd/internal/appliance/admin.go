package appliance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Conferences implements admin.Conferences.
func (m *meetings) Conferences(ctx context.Context) ([]admin.Conference, error) {
	media, err := m.endpoints(ctx)
	if err != nil {
		return nil, err
	}
	rooms := m.service.Rooms()
	out := make([]admin.Conference, len(rooms))
	for i, r := range rooms {
		out[i] = toAdminConference(r, media[r.ID])
	}
	return out, nil
}

// endpoints returns the media endpoints by conference and participant.
func (m *meetings) endpoints(ctx context.Context) (map[string]map[string]sfu.EndpointInfo, error) {
	conferences, err := m.node.Conferences(ctx)
	if err != nil {
		return nil, err
	}
	if m.cascade != nil {
		conferences = append(conferences, m.cascade.Inspect(ctx)...)
	}
	out := make(map[string]map[string]sfu.EndpointInfo, len(conferences))
	for _, c := range conferences {
		if out[c.ID] == nil {
			out[c.ID] = make(map[string]sfu.EndpointInfo, len(c.Endpoints))
		}
		for _, e := range c.Endpoints {
			out[c.ID][string(e.Participant)] = e
		}
	}
	return out, nil
}

// Conference implements admin.Conferences.
func (m *meetings) Conference(ctx context.Context, room string) (admin.Conference, error) {
	canonical, err := m.rooms.Lookup(ctx, room)
	if err != nil {
		return admin.Conference{}, adminError(err)
	}
	r, ok := m.service.Room(canonical)
	if !ok {
		return admin.Conference{}, admin.ErrNotFound
	}
	media, err := m.endpoints(ctx)
	if err != nil {
		return admin.Conference{}, err
	}
	return toAdminConference(r, media[r.ID]), nil
}

// CloseConference implements admin.Conferences.
func (m *meetings) CloseConference(ctx context.Context, room string) error {
	return adminError(m.service.CloseRoom(ctx, room))
}

// RemoveParticipant implements admin.Conferences.
func (m *meetings) RemoveParticipant(ctx context.Context, room, participant string) error {
	canonical, err := m.rooms.Lookup(ctx, room)
	if err != nil {
		return adminError(err)
	}
	return adminError(m.service.Remove(canonical, participant))
}

// OpenMeeting implements admin.Tokens. An administrator may always create a meeting.
func (m *meetings) OpenMeeting(ctx context.Context) (admin.Meeting, error) {
	return m.createRoom(ctx, wire.MeetingRequest{})
}

func (m *meetings) createRoom(ctx context.Context, request wire.MeetingRequest) (admin.Meeting, error) {
	opened, err := m.service.OpenMeeting(ctx, signaling.Caller{Loopback: true}, request)
	if err != nil {
		return admin.Meeting{}, adminError(err)
	}
	encryption, err := m.RoomEncryption(ctx, opened.Room)
	return admin.Meeting{Room: opened.Room, URL: encryption.URL, HostToken: opened.HostToken}, err
}

// JoinToken implements admin.Tokens.
func (m *meetings) JoinToken(ctx context.Context, room string, g admin.Grant) (admin.Issued, error) {
	request := wire.TokenRequest{Name: g.Name, Metadata: g.Metadata}
	if g.Role == string(wire.RoleHost) || g.Metadata != "" {
		canonical, err := m.rooms.Lookup(ctx, room)
		if err != nil {
			return admin.Issued{}, adminError(err)
		}
		if request.HostToken, err = m.tokens.IssueHost(ctx, canonical, time.Time{}); err != nil {
			return admin.Issued{}, err
		}
		request.Role = wire.Role(g.Role)
	}
	t, err := m.service.JoinToken(ctx, room, request)
	if err != nil {
		return admin.Issued{}, adminError(err)
	}
	return admin.Issued{Token: t.Token, ExpiresAt: time.UnixMilli(t.ExpiresAt).UTC()}, nil
}

// StreamToken implements admin.Tokens.
func (m *meetings) StreamToken(ctx context.Context, room string, g admin.StreamGrant) (admin.IssuedStream, error) {
	canonical, err := m.rooms.Lookup(ctx, room)
	if err != nil {
		return admin.IssuedStream{}, adminError(err)
	}
	text, expires, err := m.tokens.IssueStream(canonical, g.Watch, g.Name, g.Lifetime)
	out := admin.IssuedStream{Issued: admin.Issued{Token: text, ExpiresAt: expires.UTC()}, URL: m.url + "/whip/" + canonical}
	if g.Watch {
		out.URL = m.url + "/whep/" + canonical
	}
	return out, err
}

// OpenerToken implements admin.Tokens.
func (m *meetings) OpenerToken(_ context.Context, g admin.OpenerGrant) (admin.Issued, error) {
	text, expires, err := m.tokens.IssueOpener(g.Lifetime)
	return admin.Issued{Token: text, ExpiresAt: expires.UTC()}, err
}

// toAdminConference merges the signaling state and the media state of a room.
func toAdminConference(r signaling.RoomInfo, media map[string]sfu.EndpointInfo) admin.Conference {
	c := admin.Conference{Room: r.ID, Participants: make([]admin.Participant, len(r.Participants)), Encryption: toAdminEncryption(r.Encryption)}
	for i, p := range r.Participants {
		e := media[p.ID]
		tracks := make(map[string]sfu.TrackInfo, len(e.Tracks))
		for _, t := range e.Tracks {
			tracks[string(t.ID)] = t
		}
		out := admin.Participant{
			ID: p.ID, Name: p.Name, Role: string(p.Role), Connected: p.Connected, Telephone: p.Telephone,
			Client: p.Client, Remote: p.Remote, Joined: p.Joined.UTC(), Tracks: make([]admin.Track, len(p.Tracks)), Media: toAdminMedia(e),
		}
		for j, t := range p.Tracks {
			x := tracks[t.ID]
			out.Tracks[j] = admin.Track{
				ID: t.ID, Source: string(t.Source), Codec: string(t.Codec), Muted: t.Muted,
				Live: x.Live, Receivers: x.Receivers, Packets: x.Packets, Bytes: x.Bytes, Forwarded: x.Forwarded,
				Layers: make([]admin.Layer, len(x.Layers)),
			}
			for k, l := range x.Layers {
				out.Tracks[j].Layers[k] = admin.Layer{
					RID: l.RID, Packets: l.Packets, Bytes: l.Bytes, Spatial: l.Spatial, Temporal: l.Temporal, Width: l.Width, Height: l.Height,
				}
			}
		}
		c.Participants[i] = out
	}
	return c
}

func toAdminMedia(e sfu.EndpointInfo) admin.Media {
	m := admin.Media{State: "none", Slots: make([]admin.Slot, len(e.Slots))}
	if e.Participant == "" {
		return m
	}
	m.State, m.Cipher, m.RoundTripSeconds = e.State.String(), e.Cipher, time.Duration(e.RoundTripNS).Seconds()
	for i, s := range e.Slots {
		m.Slots[i] = admin.Slot{MID: s.MID, Track: string(s.Track), Packets: s.Packets, Lost: s.Lost}
		if l := s.Sends; l != nil {
			m.Slots[i].Sends = &admin.Sent{Stream: l.Stream, Spatial: l.Spatial, Temporal: l.Temporal}
		}
	}
	return m
}

// adminError maps the signaling errors that mean "not found" or "unavailable" to those of package admin.
func adminError(err error) error {
	var refusal *wire.Error
	if errors.As(err, &refusal) && refusal.Code == wire.Unavailable {
		return toAdminUnavailable(refusal)
	}
	if errors.As(err, &refusal) && (refusal.Code == wire.NotFound || refusal.Code == wire.RoomClosed) {
		return fmt.Errorf("%w: %w", admin.ErrNotFound, err)
	}
	return err
}

func toAdminUnavailable(refusal *wire.Error) *admin.UnavailableError {
	return &admin.UnavailableError{Reason: refusal.Message, RetryAfter: time.Duration(refusal.RetryAfterMs) * time.Millisecond}
}
