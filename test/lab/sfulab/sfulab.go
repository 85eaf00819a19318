// Package sfulab runs an SFU with a signaling service in the test's process, for tests that need both
// real clients and the internals of the node.
package sfulab

import (
	"log/slog"
	"net/http/httptest"
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/ws"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Start starts a node on loopback and its HTTPS server. Both end with the test.
func Start(t testing.TB, cfg sfu.Config) (*sfu.Node, *httptest.Server) {
	log, media := slog.New(slog.DiscardHandler), &signaling.NodeMedia{}
	service := must.Get(signaling.New(signaling.Config{
		Media: media, Tokens: &signaling.Tokens{Signer: token.NewSigner(token.Seed{})},
		Rooms: signaling.NewRooms(id.NewRooms([32]byte{7}), nil), DataBytes: sfu.DataBytes,
	}, log))(t)
	cfg.Listen, cfg.Observer = netip.MustParseAddrPort("127.0.0.1:0"), service
	media.Node = must.Get(sfu.NewNode(cfg, log))(t)
	server := httptest.NewTLSServer(ws.New(service, ws.Config{}, log))
	t.Cleanup(server.Close)
	t.Cleanup(func() { must.Succeed(t, service.Close(), media.Node.Close()) })
	return media.Node, server
}

// IssueTelephoneToken returns the token with which a telephone joins a room of such a node.
func IssueTelephoneToken(t testing.TB, room string) string {
	tokens := &signaling.Tokens{Signer: token.NewSigner(token.Seed{})}
	return must.Get(signaling.IssueTelephoneToken(tokens, signaling.Call{Room: room}))(t)
}
