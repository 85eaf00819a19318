package meetings

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/streamkey"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// maxStreamKeys keeps the list of keys within one page of grants.
	maxStreamKeys = 1000
	// viewerLinkLifetime is the longest that the admin API gives a viewer token.
	viewerLinkLifetime = 365 * 24 * time.Hour
)

// StreamKeys creates stream keys. They are listed, revoked and transferred like any other grant.
type StreamKeys struct {
	Admin     *Admin
	Grants    GrantStore
	RoomIDs   *id.Rooms
	Streaming config.Streaming
}

// CreateKey creates a key whose issuer is the caller.
func (s StreamKeys) CreateKey(ctx context.Context, caller grant.Caller, q adminops.StreamKeyRequest) (adminops.CreatedStreamKey, error) {
	created, err := s.issueKey(ctx, caller, q)
	switch unavailable, isUnavailable := errors.AsType[*admin.UnavailableError](err); {
	case isUnavailable:
		err = problem.New(http.StatusServiceUnavailable, unavailable.Reason, "try again later")
	case errors.Is(err, admin.ErrNotFound):
		err = problem.New(http.StatusNotFound, "the room does not exist or is closed", "omit the room to create one")
	case errors.Is(err, admin.ErrRefused):
		err = problem.New(http.StatusConflict, "create an unencrypted room: "+err.Error(), "create the key for an existing room, whose host then admits the encoder")
	}
	return created, err
}

func (s StreamKeys) issueKey(ctx context.Context, caller grant.Caller, q adminops.StreamKeyRequest) (none adminops.CreatedStreamKey, _ error) {
	name := strings.TrimSpace(e2eeformat.SanitizeName(q.Name))
	if name == "" {
		return none, problem.New(http.StatusUnprocessableEntity, "the name has no visible characters", "")
	}
	if page, err := s.Grants.List(ctx, grant.Filter{Kind: grant.StreamKey, Limit: maxStreamKeys}); err != nil {
		return none, err
	} else if len(page.Grants) >= maxStreamKeys {
		return none, problem.New(http.StatusConflict, "there are too many stream keys", "revoke the keys that are no longer used")
	}
	room, viewer, err := s.prepareRoom(ctx, caller, q.Room, name)
	if err != nil {
		return none, err
	}
	encryption, err := s.Admin.RoomEncryption(ctx, room)
	if err != nil {
		return none, err
	}
	links, err := signaling.ReadLinksGeneration(ctx, s.Admin.service, room)
	if err != nil {
		return none, adminError(err)
	}
	key, g := streamkey.New(s.Admin.tokens.Signer, room, name, links)
	if g, err = s.Grants.Record(ctx, caller, g); err != nil {
		return none, err
	}
	reference := id.FormatReference(room) // the ID would let the key's holder join
	return adminops.CreatedStreamKey{
		ID: g.ID, Key: key, ExpiresAt: g.ExpiresAt, Room: reference, Encrypted: encryption.Policy != string(wire.EncryptionOff),
		WHIPURL: s.Admin.url + "/whip/" + reference, RTMPURL: s.formatRTMPURL(reference), Viewer: viewer,
	}, nil
}

// prepareRoom returns the canonical ID of the given room. Without one, it creates a room with a viewer link.
func (s StreamKeys) prepareRoom(ctx context.Context, caller grant.Caller, given, name string) (string, *adminops.ViewerAccess, error) {
	if given != "" {
		room, ok := s.RoomIDs.Resolve(given)
		if !ok {
			return "", nil, admin.ErrNotFound
		}
		_, err := s.Admin.JoinToken(ctx, caller, room, admin.Grant{}) // a room that refuses the operator's tokens would refuse the key
		return room, nil, err
	}
	m, err := s.Admin.createRoom(ctx, caller, wire.MeetingRequest{Encryption: wire.EncryptionOff})
	if err != nil {
		return "", nil, err
	}
	v, err := s.Admin.StreamToken(ctx, caller, m.Room, admin.StreamGrant{Watch: true, Name: name, Lifetime: viewerLinkLifetime})
	return m.Room, &adminops.ViewerAccess{Link: v.Link, URL: v.URL, Token: v.Token, ExpiresAt: v.ExpiresAt}, err
}

// formatRTMPURL returns "" if this machine's connector accepts no encoders.
func (s StreamKeys) formatRTMPURL(reference string) string {
	_, port, _ := net.SplitHostPort(s.Streaming.IngestListen)
	base, err := url.Parse(s.Admin.url)
	if err != nil || port == "" {
		return ""
	}
	scheme := "rtmp://"
	if s.Streaming.IngestCertFile != "" {
		scheme = "rtmps://"
	}
	return scheme + net.JoinHostPort(base.Hostname(), port) + "/" + reference
}
