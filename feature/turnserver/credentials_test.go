package turnserver

import (
	"encoding/hex"
	"log/slog"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn/auth"
)

// In a rolling upgrade, each release accepts the other's credentials, and this one confines both.
func TestCredentialsOfReleasedNodes(t *testing.T) {
	seed, cfg, expires := token.NewSeed(), config.Default(), time.Now().Add(time.Hour)
	key := seed.Derive("turn").Key()
	released := must.Get(auth.New(auth.Config{Realm: cfg.TURN.Realm, Secrets: []auth.Secret{auth.NewSecret(hex.EncodeToString(key[:]))}}))(t)
	issued := must.Get(released.Issue("ann", expires))(t)
	header := stun.Append(nil, stun.NewType(stun.MethodBinding, stun.ClassRequest), stun.TxID{})
	signed := auth.NewKey(issued.Username, cfg.TURN.Realm, issued.Password, auth.MD5).Seal(
		header.End(nil, false), auth.SHA1Integrity)
	var request stun.Message
	must.Succeed(t, request.Parse(signed))
	for _, alone := range []bool{false, true} {
		s := must.Get(Open(Config{Settings: cfg, Seed: seed, Alone: alone, Log: slog.New(slog.DiscardHandler)}))(t)
		must.Succeed(t, s.Reload(cfg.Static, func() error { return nil })) // a reload keeps the scope
		var scopes []bool
		for _, c := range must.Get(s.authority.Candidates(nil, issued.Username, auth.MD5, time.Now(), false))(t) {
			if _, ok := c.Key.Opens(&request, signed); ok {
				scopes = append(scopes, c.MediaOnly)
			}
		}
		if len(scopes) != 1 || scopes[0] == alone {
			t.Errorf("alone = %t: MediaOnly of the matching keys is %v", alone, scopes)
		}
		if own, _ := s.IssueMediaOnly("ann", expires); !alone && own.Password != issued.Password {
			t.Error("a released node would refuse a participant's credentials")
		}
	}
}
