package meetings

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/cluster/cascade"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const titleTimeout = 500 * time.Millisecond

// Admin implements the admin API's view of this node's meetings.
type Admin struct {
	service *signaling.Service
	node    *sfu.Node
	cascade *cascade.Media // nil on a single node
	rooms   *signaling.Rooms
	tokens  *signaling.Tokens
	grants  credential.Grants
	url     string // base URL of links
}

// Conferences implements admin.Conferences.
func (a *Admin) Conferences(ctx context.Context) ([]admin.Conference, error) {
	media, err := a.endpoints(ctx)
	if err != nil {
		return nil, err
	}
	rooms := a.service.Rooms()
	out := make([]admin.Conference, len(rooms))
	for i, r := range rooms {
		out[i] = toAdminConference(r, media[r.ID])
	}
	return a.addTitles(ctx, out...), nil
}

// addTitles leaves the titles out if the database does not answer at once, because meetings run without it.
func (a *Admin) addTitles(ctx context.Context, conferences ...admin.Conference) []admin.Conference {
	ctx, cancel := context.WithTimeout(ctx, titleTimeout)
	defer cancel()
	rooms := make([]string, len(conferences))
	for i, c := range conferences {
		rooms[i] = c.Room
	}
	if titles, err := a.rooms.ReadTitles(ctx, rooms); err == nil {
		for i, room := range rooms {
			conferences[i].Title = titles[room]
		}
	}
	return conferences
}

// endpoints returns the media endpoints by conference and participant.
func (a *Admin) endpoints(ctx context.Context) (map[string]map[string]sfu.EndpointInfo, error) {
	conferences, err := a.node.Conferences(ctx)
	if err != nil {
		return nil, err
	}
	if a.cascade != nil {
		conferences = append(conferences, a.cascade.Inspect(ctx)...)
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
func (a *Admin) Conference(ctx context.Context, room string) (admin.Conference, error) {
	canonical, err := a.rooms.Lookup(ctx, room)
	if err != nil {
		return admin.Conference{}, adminError(err)
	}
	r, ok := a.service.Room(canonical)
	if !ok {
		return admin.Conference{}, admin.ErrNotFound
	}
	media, err := a.endpoints(ctx)
	if err != nil {
		return admin.Conference{}, err
	}
	return a.addTitles(ctx, toAdminConference(r, media[r.ID]))[0], nil
}

// CloseConference implements admin.Conferences.
func (a *Admin) CloseConference(ctx context.Context, room string) error {
	return adminError(a.service.CloseRoom(ctx, room))
}

// EndMeeting ends a room's meeting, and keeps the room.
func (a *Admin) EndMeeting(ctx context.Context, room string) error {
	canonical, err := a.rooms.Lookup(ctx, room)
	if err != nil {
		return adminError(err)
	}
	return adminError(a.service.EndMeeting(ctx, canonical))
}

// RemoveParticipant implements admin.Conferences.
func (a *Admin) RemoveParticipant(ctx context.Context, room, participant string) error {
	canonical, err := a.rooms.Lookup(ctx, room)
	if err != nil {
		return adminError(err)
	}
	return adminError(a.service.Remove(canonical, participant))
}

// toSignalingCaller returns the appliance itself, acting for an administrator.
func toSignalingCaller(administrator grant.Caller) signaling.Caller {
	return signaling.Caller{Loopback: true, Issuer: administrator}
}

// OpenMeeting implements admin.Tokens. An administrator may always create a meeting.
func (a *Admin) OpenMeeting(ctx context.Context, caller grant.Caller) (admin.Meeting, error) {
	return a.createRoom(ctx, caller, wire.MeetingRequest{})
}

func (a *Admin) createRoom(ctx context.Context, caller grant.Caller, request wire.MeetingRequest) (admin.Meeting, error) {
	opened, err := a.service.OpenMeeting(ctx, toSignalingCaller(caller), request)
	if refusal := (*wire.Error)(nil); errors.As(err, &refusal) && refusal.Code == wire.Forbidden {
		return admin.Meeting{}, fmt.Errorf("%w: %s", admin.ErrRefused, refusal.Message)
	}
	if err != nil {
		return admin.Meeting{}, adminError(err)
	}
	if !opened.Guarded {
		signaling.Inventory{Service: a.service}.Add(ctx, opened.Room)
	}
	encryption, err := a.RoomEncryption(ctx, opened.Room)
	return describeMeeting(opened.Room, opened.HostToken, encryption), err
}

func describeMeeting(room, hostToken string, e admin.RoomEncryption) admin.Meeting {
	return admin.Meeting{Room: room, URL: e.URL, HostToken: hostToken, Encryption: e.Policy, Guarded: e.Guarded}
}

// JoinToken implements admin.Tokens.
func (a *Admin) JoinToken(ctx context.Context, caller grant.Caller, room string, g admin.Grant) (admin.Issued, error) {
	request := wire.TokenRequest{Name: g.Name, Metadata: g.Metadata}
	if g.Role == string(wire.RoleHost) || g.Metadata != "" {
		canonical, err := a.rooms.Lookup(ctx, room)
		if err != nil {
			return admin.Issued{}, adminError(err)
		}
		// This host token does not leave the process, and is valid under any generation of links.
		if request.HostToken, err = a.tokens.IssueHost(credential.Credential{Links: math.MaxInt64}, canonical, time.Now().Add(signaling.HostLife)); err != nil {
			return admin.Issued{}, err
		}
		request.Role = wire.Role(g.Role)
	}
	t, err := a.service.JoinToken(ctx, toSignalingCaller(caller), room, request)
	if err != nil {
		return admin.Issued{}, describeTokenError(err)
	}
	return admin.Issued{Token: t.Token, ExpiresAt: time.UnixMilli(t.ExpiresAt).UTC()}, nil
}

// StreamToken implements admin.Tokens.
func (a *Admin) StreamToken(ctx context.Context, caller grant.Caller, room string, g admin.StreamGrant) (admin.IssuedStream, error) {
	canonical, err := a.rooms.Lookup(ctx, room)
	if err != nil {
		return admin.IssuedStream{}, adminError(err)
	}
	text, expires, err := signaling.IssueStreamToken(ctx, a.service, toSignalingCaller(caller), canonical, g.Watch, g.Name, g.Lifetime)
	out := admin.IssuedStream{Issued: admin.Issued{Token: text, ExpiresAt: expires.UTC()}, URL: a.url + "/whip/" + canonical}
	if g.Watch {
		out.URL = a.url + "/whep/" + id.FormatReference(canonical)
		out.Link = a.url + "/watch/" + id.FormatReference(canonical) + "#" + text
	}
	return out, describeTokenError(err)
}

// ResetLinks ends all tokens of a room and returns a new host token.
func (a *Admin) ResetLinks(ctx context.Context, caller grant.Caller, room string) (admin.Meeting, error) {
	canonical, err := a.rooms.Lookup(ctx, room)
	if err != nil {
		return admin.Meeting{}, adminError(err)
	}
	encryption, err := a.RoomEncryption(ctx, canonical)
	if err != nil {
		return admin.Meeting{}, err
	}
	hostToken, err := signaling.ResetLinksAsOperator(ctx, a.service, toSignalingCaller(caller), canonical)
	return describeMeeting(canonical, hostToken, encryption), adminError(err)
}

// OpenerToken implements admin.Tokens.
func (a *Admin) OpenerToken(ctx context.Context, caller grant.Caller, g admin.OpenerGrant) (admin.Issued, error) {
	lineage, expires := grant.Lineage{}, time.Now().Add(g.Lifetime)
	if a.grants != nil {
		lineage, expires = a.grants.Issue(ctx, caller, grant.Grant{Kind: grant.OpenerToken, Subject: g.Name, ExpiresAt: expires})
	}
	// A token is named so that it can be revoked alone, which takes a stored grant of its own.
	if g.Name != "" && lineage.Grant == caller.Lineage.Grant {
		return admin.Issued{}, &admin.UnavailableError{
			Reason: "the token cannot be stored, because the database is unavailable or its issuer has too many", RetryAfter: 5 * time.Second,
		}
	}
	expires = expires.Truncate(time.Second)
	text, err := a.tokens.Signer.Sign(token.Claims{Audience: token.Open, ID: id.New("o_"), Expires: expires, Lineage: lineage})
	return admin.Issued{Token: text, ExpiresAt: expires.UTC()}, err
}

// toAdminConference merges the signaling state and the media state of a room.
func toAdminConference(r signaling.RoomInfo, media map[string]sfu.EndpointInfo) admin.Conference {
	c := admin.Conference{Room: r.ID, Participants: make([]admin.Participant, len(r.Participants)), Encryption: toAdminEncryption(r.Encryption)}
	c.Encryption.Guarded, c.Recording = r.Guarded, r.IsRecorded
	for i, p := range r.Participants {
		e := media[p.ID]
		tracks := make(map[string]sfu.TrackInfo, len(e.Tracks))
		for _, t := range e.Tracks {
			tracks[string(t.ID)] = t
		}
		out := admin.Participant{
			ID: p.ID, Name: p.Name, Role: string(p.Role), Connected: p.Connected, Telephone: p.Telephone, Account: p.Account, Guest: p.IsGuest,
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

// describeTokenError is adminError for a token, which an application's room refuses.
func describeTokenError(err error) error {
	if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Code == wire.Forbidden {
		return problem.New(http.StatusConflict, refusal.Message, refusal.Hint)
	}
	return adminError(err)
}

// adminError maps the signaling errors that mean "not found" or "unavailable" to those of package admin.
func adminError(err error) error {
	var refusal *wire.Error
	if errors.As(err, &refusal) && refusal.Code == wire.Unavailable {
		return member.DescribeUnavailable(refusal)
	}
	if errors.As(err, &refusal) && (refusal.Code == wire.NotFound || refusal.Code == wire.RoomClosed) {
		return fmt.Errorf("%w: %w", admin.ErrNotFound, err)
	}
	return err
}

// HasParticipants reports whether a room has a meeting on this node with a participant that is not
// a WHEP viewer or a stream out. During a database outage it reports true for any running meeting.
func (a *Admin) HasParticipants(ctx context.Context, room string) bool {
	if !signaling.HasMeeting(a.service, room) {
		return false
	}
	c, err := a.Conference(ctx, room)
	if err != nil {
		return !errors.Is(err, admin.ErrNotFound)
	}
	return slices.ContainsFunc(c.Participants, func(p admin.Participant) bool {
		return p.Client != "whep" && p.Client != "stream" && p.Client != "captions"
	})
}
