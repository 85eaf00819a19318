package admin

import (
	"context"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/test/lab/must"
)

type noBlocks struct{}

func (noBlocks) List() []store.Block       { return nil }
func (noBlocks) Lift(string, string) error { return store.ErrNotFound }

type users struct{}

func (users) CheckUsers(context.Context, phonelink.UserStates) (phonelink.UserStates, error) {
	return phonelink.UserStates{"u_ann": "active", "u_lee": "disabled"}, nil
}

func TestAccountOfUser(t *testing.T) {
	api := newTestAPI(t)
	put := func(fields string, status int, want string) {
		t.Helper()
		if w := api.send("PUT /accounts/desk", `{"password":"a long password",`+fields+`}`); w.Code != status || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: %d %s", fields, w.Code, w.Body)
		}
	}
	put(`"user":"ann@example.org"`, 422, "ID of a user")
	put(`"user":"u_lee"`, 422, "is disabled")
	put(`"user":"u_unanswered"`, 503, "cannot confirm")
	put(`"user":"u_ann"`, 200, `"requireTls":true,"srtp":"required","user":"u_ann","userState":"active"`)
	must.Succeed(t, store.UserStates{"u_ann": "deleted"}.Save(t.Context(), api.store))
	put(`"user":"u_ann","userState":"active","srtp":"required"`, 200, `"userState":"deleted"`)
	put(`"userState":"deleted"`, 200, `"srtp":"required"}`)
}
