package streamkey

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// oneGrant stores a single grant.
type oneGrant struct {
	credential.Grants
	stored grant.Grant
	err    error
}

func (s oneGrant) LookUp(_ context.Context, id string) (grant.Grant, error) {
	if s.err == nil && id != s.stored.ID {
		return grant.Grant{}, grant.Revoked
	}
	return s.stored, s.err
}

func TestVerify(t *testing.T) {
	signer, links := token.NewSigner(token.NewSeed()), time.Now().Add(time.Hour).UnixMilli()
	key, g := New(signer, "room", "Studio", links)
	c, name, err := Verify(t.Context(), signer, oneGrant{stored: g}, key, "room")
	if err != nil || name != "Studio" || FindGrantID(c) != g.ID || c.Links != links || len(key) != 32 {
		t.Errorf("key %s: credential %+v, name %q, error %v", key, c, name, err)
	}

	unrecorded, _ := New(signer, "room", "Studio", 0)
	expired, outage := g, oneGrant{err: errors.New("no database")}
	expired.ExpiresAt = time.Now()
	for name, test := range map[string]struct {
		grants    credential.Grants
		key, room string
		want      wire.Code
	}{
		"another room, without a query": {outage, key, "other", wire.Unauthorized},
		"truncated, without a query":    {outage, key[:31], "room", wire.Unauthorized},
		"a valid tag alone":             {oneGrant{stored: g}, unrecorded, "room", wire.Unauthorized},
		"a program without grants":      {nil, key, "room", wire.Unauthorized},
		"expired":                       {oneGrant{stored: expired}, key, "room", wire.TokenExpired},
		"outage":                        {outage, key, "room", wire.Unavailable},
	} {
		if _, _, err := Verify(t.Context(), signer, test.grants, test.key, test.room); !errors.Is(err, &wire.Error{Code: test.want}) {
			t.Errorf("%s: got %v, want %s", name, err, test.want)
		}
	}
}

// FuzzVerify also pins the derivations, on which issued keys depend.
func FuzzVerify(f *testing.F) {
	const key, grantID = "live_aaaaaaaaaaaaaaaaaaaanzcmfri", "gr_live_dpof6trnnxwx5ffsyr2svln3"
	signer := token.NewSigner(token.Seed{})
	for _, seed := range []string{key, key + "a", strings.ToUpper(key), keyPrefix, grantID} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if _, _, err := Verify(t.Context(), signer, oneGrant{stored: grant.Grant{ID: grantID}}, text, "room"); (err == nil) != (text == key) {
			t.Errorf("%q: error %v", text, err)
		}
	})
}
