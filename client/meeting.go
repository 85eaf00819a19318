package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/sotto-edge/sotto/client/internal/dial"
	"github.com/sotto-edge/sotto/client/internal/rest"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// OpenMeeting creates a guarded room. The bearer is the owner token or a token issued by the admin API.
// It may be empty if the server trusts loopback clients and the caller is one.
func OpenMeeting(ctx context.Context, server string, cfg *tls.Config, bearer string) (wire.Meeting, error) {
	return createRoom(ctx, server, cfg, bearer, wire.MeetingRequest{})
}

// OpenUnguardedMeeting is OpenMeeting for a room that encoders and clients without end-to-end encryption
// can join without a host's permission. Each of them makes the meeting fall back to plaintext.
func OpenUnguardedMeeting(ctx context.Context, server string, cfg *tls.Config, bearer string) (wire.Meeting, error) {
	return createRoom(ctx, server, cfg, bearer, wire.MeetingRequest{Unguarded: true})
}

func createRoom(ctx context.Context, server string, cfg *tls.Config, bearer string, q wire.MeetingRequest) (wire.Meeting, error) {
	transport := &http.Transport{TLSClientConfig: cfg, DialContext: dial.New().Dial}
	defer transport.CloseIdleConnections()
	var m wire.Meeting
	err := rest.Post(ctx, &http.Client{Transport: transport}, strings.TrimSuffix(server, "/")+"/api/v1/meetings", bearer, q, &m)
	return m, err
}

// FindRoom resolves a short meeting code to a room ID.
func FindRoom(ctx context.Context, server string, cfg *tls.Config, code string) (string, error) {
	transport := &http.Transport{TLSClientConfig: cfg, DialContext: dial.New().Dial}
	defer transport.CloseIdleConnections()
	var found wire.FindReply
	err := rest.Post(ctx, &http.Client{Transport: transport}, strings.TrimSuffix(server, "/")+"/api/v1/codes", "", wire.FindRequest{Code: code}, &found)
	return found.Room, err
}

// ResetLinks ends all host, join, rejoin, viewer and ingest tokens of a room, and returns the host
// token that replaces the given one. Participants stay in the meeting. The room's ID and short code
// remain valid.
func ResetLinks(ctx context.Context, server string, cfg *tls.Config, room, hostToken string) (string, error) {
	transport := &http.Transport{TLSClientConfig: cfg, DialContext: dial.New().Dial}
	defer transport.CloseIdleConnections()
	var reply wire.ResetLinksReply
	target := strings.TrimSuffix(server, "/") + "/api/v1/meetings/" + url.PathEscape(room) + "/reset-links"
	err := rest.Post(ctx, &http.Client{Transport: transport}, target, "", wire.ResetLinksRequest{HostToken: hostToken}, &reply)
	return reply.HostToken, err
}

// joinToken returns the token of the Config, or else requests one.
func (s *session) joinToken(ctx context.Context) (string, error) {
	if s.cfg.FetchToken != nil {
		token, err := s.cfg.FetchToken(ctx)
		if err != nil {
			return "", fmt.Errorf("client: fetch a token: %w", err)
		}
		return token, nil
	}
	if s.cfg.Token != "" {
		return s.cfg.Token, nil
	}
	defer s.http.CloseIdleConnections() // the server need not hold it: the WebSocket has its own
	var t wire.TokenReply
	path := s.base.String() + "/api/v1/meetings/" + url.PathEscape(s.cfg.Room) + "/token"
	err := rest.Post(ctx, s.http, path, "", wire.TokenRequest{HostToken: s.cfg.HostToken, Role: s.cfg.Role}, &t)
	if s.cfg.HostToken != "" && s.cfg.Pass != "" && errors.Is(err, &wire.Error{Code: wire.Unauthorized}) {
		err = rest.Post(ctx, s.http, path, "", wire.TokenRequest{}, &t) // after a reset of the links, the rejoin token has the role
	}
	return t.Token, err
}
