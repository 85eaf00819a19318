package identity_test

import (
	"encoding/base64"
	"net/http"
	"strings"
	"testing"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
)

func (r *rig) newKeyDevice() (device, string) {
	key := newKey(r)
	thumbprint, err := client.Thumbprint(key.Public())
	if err != nil {
		r.Fatal(err)
	}
	return r.with(key), thumbprint
}

func (r *rig) expectKeySignIn(d device, id string, status int, code string) wire.Session {
	r.Helper()
	session, err := d.SignInWithKey(r.Context(), id)
	if status != http.StatusOK {
		r.refused(err, status, code)
	} else if err != nil {
		r.Fatal(err)
	}
	return session
}

// BT6
func TestBots(t *testing.T) {
	each(t, func(r *rig) {
		ctx, admin := r.Context(), r.first()
		owner, session := r.join(admin, "bob")
		other, _ := r.join(admin, "carol")
		program, thumbprint := r.newKeyDevice()
		var bot wire.Bot
		r.do(admin, http.MethodPut, "/v1/bot-policy", wire.BotPolicy{AllowNew: false}, nil)
		r.do(owner, http.MethodPost, "/v1/bots", wire.NewBot{Name: "Echo", Thumbprint: thumbprint}, &bot)
		path, allow := "/v1/bots/"+bot.ID, wire.BotChange{Allowed: new(true)}
		r.expectKeySignIn(program, bot.ID, 403, "forbidden")
		r.refused(owner.Do(ctx, http.MethodPut, path, allow, nil), 403, "forbidden")
		r.refused(other.Do(ctx, http.MethodDelete, path, nil, nil), 404, "not_found")
		r.do(admin, http.MethodPut, path, allow, nil)
		if first := r.expectKeySignIn(program, bot.ID, 200, ""); r.expectKeySignIn(program, bot.ID, 200, "").Device != first.Device {
			r.Error("a second sign-in has replaced the device")
		}
		r.expectKeySignIn(r.device(), bot.ID, 401, wire.CodeSignIn)

		var group wire.Group
		r.do(admin, http.MethodPost, "/v1/groups", wire.NewGroup{Name: "Trading"}, &group)
		r.do(admin, http.MethodPut, "/v1/groups/"+group.ID+"/members/"+session.User.ID, nil, nil)
		claims, _ := base64.RawURLEncoding.DecodeString(strings.Split(r.expectKeySignIn(program, bot.ID, 200, "").CloudToken, ".")[1])
		if !strings.Contains(string(claims), group.ID) {
			r.Errorf("the bot is not in the group of its owner: %s", claims)
		}

		var directory wire.Directory
		if r.do(other, http.MethodGet, "/v1/directory?search=echo", nil, &directory); len(directory.Entries) != 1 || !directory.Entries[0].Bot {
			r.Errorf("directory: %+v", directory)
		}
		r.refused(admin.Do(ctx, http.MethodPost, "/v1/users/"+bot.ID+"/reset", nil, nil), 409, "conflict")
		r.refused(admin.Do(ctx, http.MethodPut, "/v1/users/"+bot.ID, wire.UserChange{Roles: &[]string{"admin"}}, nil), 409, "conflict")
		r.refused(program.Do(ctx, http.MethodPost, "/v1/bots", wire.NewBot{Name: "Child", Thumbprint: thumbprint}, nil), 403, "forbidden")

		successor, thumbprint := r.newKeyDevice()
		r.refused(admin.Do(ctx, http.MethodPut, path, wire.BotChange{Thumbprint: thumbprint}, nil), 403, "forbidden")
		r.do(owner, http.MethodPut, path, wire.BotChange{Thumbprint: thumbprint}, nil)
		r.refused(program.Do(ctx, http.MethodGet, "/v1/me", nil, nil), 401, "unauthorized")
		r.expectKeySignIn(successor, bot.ID, 200, "")

		r.do(admin, http.MethodPut, "/v1/users/"+session.User.ID, wire.UserChange{State: new("disabled")}, nil)
		r.refused(successor.Do(ctx, http.MethodGet, "/v1/me", nil, nil), 401, "unauthorized")
		r.do(admin, http.MethodDelete, path, nil, nil)
		r.expectKeySignIn(successor, bot.ID, 401, wire.CodeSignIn)
	})
}

// BT2, BT8
func TestApprovals(t *testing.T) {
	each(t, func(r *rig) {
		ctx, admin := r.Context(), r.first()
		bob, _ := r.join(admin, "bob")
		var integration wire.Integration
		r.do(bob, http.MethodPost, "/v1/integrations", wire.NewIntegration{Name: "Tracker"}, &integration)
		path := "/v1/integrations/" + integration.ID
		approve := func() (device, string, wire.Session) {
			program, thumbprint := r.newKeyDevice()
			var approval wire.Approval
			r.do(admin, http.MethodPost, "/v1/approvals", wire.NewApproval{Integration: integration.ID, Thumbprint: thumbprint}, &approval)
			return program, approval.ID, r.expectKeySignIn(program, approval.ID, 200, "")
		}
		program, approval, session := approve()
		r.do(program, http.MethodGet, "/v1/directory", nil, nil)
		for _, path := range []string{"/v1/users", "/v1/devices", "/v1/approvals", "/v1/bots"} { // an administrator has approved it
			r.refused(program.Do(ctx, http.MethodGet, path, nil, nil), 403, "forbidden")
		}
		if session.Attestation != "" {
			r.Error("the integration has an attestation")
		}
		r.refused(bob.Do(ctx, http.MethodDelete, "/v1/approvals/"+approval, nil, nil), 404, "not_found")
		r.refused(bob.Do(ctx, http.MethodPut, path, wire.IntegrationChange{Allowed: true}, nil), 403, "forbidden")

		r.do(admin, http.MethodPut, path, wire.IntegrationChange{Allowed: false}, nil)
		r.refused(program.Do(ctx, http.MethodGet, "/v1/me", nil, nil), 401, "unauthorized")
		r.do(admin, http.MethodPut, path, wire.IntegrationChange{Allowed: true}, nil)
		r.do(program, http.MethodGet, "/v1/me", nil, nil)

		for _, revoke := range []func(approval string, session wire.Session) string{
			func(approval string, _ wire.Session) string { return "/v1/approvals/" + approval },
			func(_ string, session wire.Session) string { return "/v1/devices/" + session.Device.ID },
			func(string, wire.Session) string { return "/v1/devices?others=true" },
			func(string, wire.Session) string { return path },
		} {
			program, approval, session := approve()
			r.do(admin, http.MethodDelete, revoke(approval, session), nil, nil)
			r.refused(program.Do(ctx, http.MethodGet, "/v1/me", nil, nil), 401, "unauthorized")
		}
	})
}
