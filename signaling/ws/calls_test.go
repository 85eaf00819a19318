package ws

import (
	"context"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// validGrants accepts every API key.
type validGrants struct{ credential.Grants }

func (validGrants) Check(context.Context, grant.Lineage) error { return nil }

func TestCallRequestsRefuseUnknownFields(t *testing.T) {
	key, header := apptoken.NewKey("clinic", apptoken.Settings{Telephones: true}), http.Header{}
	s := newServer(t, func(cfg *signaling.Config) {
		cfg.Grants = validGrants{}
		header.Set("Authorization", "Bearer "+key.FormatID()+"."+apptoken.Keys{Signer: cfg.Tokens.Signer}.DeriveSecret(key))
	})
	for path, fields := range map[string]string{"calls": `"id":"a","number":"201"`, "call-codes": `"subject":"1","lifetimeSeconds":5`} {
		var reply struct{ Error wire.Error }
		path = "/api/v1/meetings/absent/" + path
		s.post(path, header, "{"+fields+"}", http.StatusNotFound, &reply)
		s.post(path, header, "{"+fields+`,"lifetime":5}`, http.StatusBadRequest, &reply)
		if reply.Error.Message != `unknown field "lifetime"` {
			t.Errorf("%s: %+v", path, reply.Error)
		}
	}
}
