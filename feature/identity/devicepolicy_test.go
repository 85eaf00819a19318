package identity_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// callWithKey sends a request with a proof of the device key and no token, and returns the status.
func callWithKey(r *rig, d device, method, path string, in, out any) int {
	r.Helper()
	body, _ := json.Marshal(in)
	request, _ := http.NewRequestWithContext(r.Context(), method, "http://identity"+path, strings.NewReader(string(body)))
	request.Header.Set("Content-Type", "application/json")
	proof, err := dpop.Prove(d.key, dpop.Request{Method: method, URL: "identity://" + domain + request.URL.Path}, r.clock.Now())
	if err != nil {
		r.Fatal(err)
	}
	request.Header.Set(dpop.Header, proof)
	response, _ := way{r.Service}.RoundTrip(request)
	defer response.Body.Close()
	_ = json.NewDecoder(response.Body).Decode(out) // 204 has no body
	return response.StatusCode
}

func changePolicy(r *rig, change func(*policy.Policy)) {
	r.Helper()
	p := policy.Default()
	change(&p)
	text, _ := json.Marshal(p)
	if w := r.operator(http.MethodPut, "/v1/policies/"+domain, string(text)); w.Code != http.StatusOK {
		r.Fatalf("%d %s", w.Code, w.Body)
	}
}

func decodeCloudClaims(s wire.Session) (claims struct {
	Off string
	Exp int64
},
) {
	payload, _ := base64.RawURLEncoding.DecodeString(strings.Split(s.CloudToken, ".")[1])
	_ = json.Unmarshal(payload, &claims)
	return claims
}

// Row AD3: a user's switch overrides those of the groups, which override the organisation's.
func TestFeatureSwitches(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		bob, session := r.join(alice, "bob")
		user := "/v1/users/" + session.User.ID + "/features"
		var groups [2]string
		for i := range groups {
			var group wire.Group
			r.do(alice, http.MethodPost, "/v1/groups", wire.NewGroup{Name: fmt.Sprint("Team ", i)}, &group)
			r.do(alice, http.MethodPut, "/v1/groups/"+group.ID+"/members/"+session.User.ID, nil, nil)
			groups[i] = "/v1/groups/" + group.ID
		}
		type switches = map[string]bool
		for _, step := range []struct {
			path     string
			switches switches
			want     string
		}{
			{"/v1/features", switches{}, ""},
			{"/v1/features", switches{"recording": false, "files": false}, "recording files"},
			{groups[0] + "/features", switches{"recording": true, "telephone": false}, "telephone files"},
			{groups[1] + "/features", switches{"recording": false, "telephone": true}, "recording telephone files"},
			{user, switches{"recording": true, "meetings": false}, "meetings telephone files"},
			{user, switches{}, "recording telephone files"},
		} {
			r.do(alice, http.MethodPut, step.path, wire.FeatureChange{Switches: step.switches}, nil)
			if last := r.last(); last.Event != "features.change" {
				r.Errorf("audit: %+v", last)
			}
			fresh, err := r.device().SignIn(ctx, wire.SignIn{Email: session.User.Email, Password: secret})
			if got := decodeCloudClaims(fresh).Off; err != nil || got != step.want || strings.Join(fresh.DisabledFeatures, " ") != step.want {
				r.Errorf("after %s %v: off in the token %q, in the session %q, want %q (%v)", step.path, step.switches, got, fresh.DisabledFeatures, step.want, err)
			}
		}
		r.do(alice, http.MethodDelete, groups[1], nil, nil)
		var got wire.Features
		r.do(alice, http.MethodGet, user, nil, &got)
		effective := switches{"meetings": true, "captions": true, "broadcasts": true, "recording": true, "telephone": false, "messaging": true, "files": false, "bots": true}
		if diff := cmp.Diff(wire.Features{Switches: switches{}, Effective: effective}, got); diff != "" {
			r.Error(diff)
		}

		follower := follow(r.T, r, nil)
		for _, c := range []struct {
			account, feature string
			want             bool
		}{{session.User.ID, "recording", true}, {session.User.ID, "telephone", false}, {"", "recording", false}, {"", "meetings", true}, {"u_gone", "recording", false}} {
			if allowed, err := follower.AllowsFeature(ctx, domain, c.account, c.feature); err != nil || allowed != c.want {
				r.Errorf("%+v: %t, %v", c, allowed, err)
			}
		}
		r.refused(bob.Do(ctx, http.MethodPut, user, wire.FeatureChange{Switches: switches{"files": true}}, nil), http.StatusForbidden, "forbidden")
		r.refused(alice.Do(ctx, http.MethodPut, user, wire.FeatureChange{Switches: switches{"fax": true}}, nil), http.StatusBadRequest, "bad_request")
		r.refused(alice.Do(ctx, http.MethodGet, "/v1/features?organisation=other.example", nil, nil), http.StatusNotFound, "not_found")
	})
}

// Row AD3: a bot has the switches of its owner, and stops when the owner may not have bots.
func TestBotsFollowFeatureSwitches(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	program, thumbprint := r.newKeyDevice()
	bob, session := r.join(alice, "bob")
	set := func(name string) {
		r.do(alice, http.MethodPut, "/v1/users/"+session.User.ID+"/features", wire.FeatureChange{Switches: map[string]bool{name: false}}, nil)
	}
	var bot wire.Bot
	newBot := wire.NewBot{Name: "Echo", Thumbprint: thumbprint}
	r.do(bob, http.MethodPost, "/v1/bots", newBot, &bot)
	set("files")
	var granted wire.Session
	if status := callWithKey(r, program, http.MethodPost, "/v1/session/key", wire.KeySignIn{ID: bot.ID}, &granted); status != 200 || decodeCloudClaims(granted).Off != "files" {
		t.Fatalf("%d %+v", status, granted)
	}
	set("bots")
	for path, body := range map[string]any{"/v1/session/key": wire.KeySignIn{ID: bot.ID}, "/v1/session/refresh": wire.Refresh{RefreshToken: granted.RefreshToken}} {
		if status := callWithKey(r, program, http.MethodPost, path, body, nil); status != http.StatusForbidden {
			t.Errorf("%s: %d", path, status)
		}
	}
	r.refused(bob.Do(t.Context(), http.MethodPost, "/v1/bots", newBot, nil), http.StatusForbidden, wire.CodeFeatureDisabled)
	r.refused(bob.Do(t.Context(), http.MethodPost, "/v1/integrations", wire.NewIntegration{Name: "Echo"}, nil), http.StatusForbidden, wire.CodeFeatureDisabled)
}

// Row DV3: refreshing tokens in the background does not extend a session, and the tokens end with it.
func TestIdleTimeoutCountsUserActivity(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	r.first()
	changePolicy(r, func(p *policy.Policy) { p.IdleSeconds = 600 })
	type refresh struct{ after, reportedIdle, wantLife int } // seconds; a life of 0 is a refusal
	for name, steps := range map[string][]refresh{
		"unattended":                  {{240, 240, 300}, {240, 480, 120}, {96, 576, 30}, {24, 600, 0}},
		"back just in time":           {{240, 240, 300}, {345, 585, 30}, {24, 2, 300}, {240, 242, 300}},
		"claims activity too late":    {{240, 240, 300}, {400, 0, 0}},
		"reports an earlier activity": {{240, 0, 300}, {240, 9000, 300}},
		"never reports":               {{600, 0, 300}, {601, 0, 0}},
	} {
		d := r.device()
		session, err := d.SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret})
		if err != nil {
			t.Fatal(err)
		}
		for i, step := range steps {
			r.clock.advance(time.Duration(step.after) * time.Second)
			status := callWithKey(r, d, http.MethodPost, fmt.Sprint("/v1/session/refresh?idleSeconds=", step.reportedIdle), wire.Refresh{RefreshToken: session.RefreshToken}, &session)
			if step.wantLife == 0 {
				if last := r.last(); status != http.StatusUnauthorized || last.Reason != string(identity.CauseIdle) {
					t.Errorf("%s: %d, audit %+v", name, status, last)
				}
				if status := callWithKey(r, d, http.MethodPost, "/v1/session/refresh", wire.Refresh{RefreshToken: session.RefreshToken}, nil); status != http.StatusUnauthorized {
					t.Errorf("%s: the session was revived: %d", name, status)
				}
			} else if life := decodeCloudClaims(session).Exp - r.clock.Now().Unix(); status != 200 || session.ExpiresIn != step.wantLife || life != int64(step.wantLife) {
				t.Errorf("%s, step %d: %d, expiresIn %d, token life %d", name, i, status, session.ExpiresIn, life)
			}
		}
	}
}

// Row DV2: a wipe signs the device out, waits for it, and outlives the account.
func TestWipe(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		laptop, session := r.join(alice, "bob")
		dave, _ := r.join(alice, "dave", "admin")
		_, officer := r.join(alice, "sam", "security")
		phone, user := r.device(), "/v1/users/"+session.User.ID
		if _, err := phone.SignIn(ctx, wire.SignIn{Email: session.User.Email, Password: secret, DeviceName: "phone"}); err != nil {
			r.Fatal(err)
		}
		isPending := func(d device) bool {
			var status wire.WipeStatus
			if code := callWithKey(r, d, http.MethodGet, "/v1/session/wipe", nil, &status); code != http.StatusOK {
				r.Fatalf("status %d", code)
			}
			return status.Pending
		}
		list := func(query string) (states []string) {
			var out wire.Wipes
			r.do(alice, http.MethodGet, "/v1/wipes?"+query, nil, &out)
			for _, w := range out.Wipes {
				states = append(states, w.Device.Name+" "+w.State)
			}
			return states
		}
		r.refused(phone.Do(ctx, http.MethodPost, user+"/wipes", wire.NewWipe{}, nil), http.StatusForbidden, "forbidden")
		r.refused(dave.Do(ctx, http.MethodPost, "/v1/users/"+officer.User.ID+"/wipes", wire.NewWipe{}, nil), http.StatusForbidden, "forbidden")
		r.refused(dave.Do(ctx, http.MethodPost, user+"/wipes", wire.NewWipe{Device: officer.Device.ID}, nil), http.StatusNotFound, "not_found")

		for range 2 {
			r.do(dave, http.MethodPost, user+"/wipes", wire.NewWipe{Device: session.Device.ID}, nil)
		}
		if last := r.last(); last.Event != "device.wipe.request" || !isPending(laptop) || isPending(phone) {
			r.Errorf("after the request: %+v", last)
		}
		r.refused(laptop.Do(ctx, http.MethodGet, "/v1/me", nil, nil), http.StatusUnauthorized, wire.CodeStrange)
		callWithKey(r, phone, http.MethodPut, "/v1/session/wipe", nil, nil) // confirms nothing
		if got := list(""); !slices.Equal(got, []string{"unnamed pending"}) {
			r.Errorf("wipes %q", got)
		}
		callWithKey(r, laptop, http.MethodPut, "/v1/session/wipe", nil, nil)
		if last := r.last(); last.Event != "device.wipe.complete" || last.Device != session.Device.ID || isPending(laptop) {
			r.Errorf("after the confirmation: %+v", last)
		}

		r.do(phone, http.MethodDelete, "/v1/session", nil, nil)
		r.do(alice, http.MethodDelete, user, nil, nil)
		for query, want := range map[string][]string{
			"user=" + url.QueryEscape(session.User.Email): {"phone pending", "unnamed completed"},
			"state=pending": {"phone pending"}, "state=completed": {"unnamed completed"}, "before=2": {"unnamed completed"}, "user=" + officer.User.ID: nil,
		} {
			if got := list(query); !slices.Equal(got, want) {
				r.Errorf("%s: %q, want %q", query, got, want)
			}
		}
		if !isPending(phone) {
			r.Error("the device of a deleted account has no wipe")
		}
	})
}

// Row AU5: support staff see one account at a time, as far as the policy allows, and leave a record.
func TestSupportLookup(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		bob, session := r.join(alice, "bob")
		sue, staff := r.join(alice, "sue", "support")
		lookUp := func(d device, email, reason string) (view wire.SupportView, err error) {
			err = d.Do(ctx, http.MethodPost, "/v1/support/lookup", wire.SupportLookup{Email: email, Reason: reason}, &view)
			return view, err
		}
		expectRecord := func(outcome, object string) {
			r.Helper()
			if last := r.last(); last.Event != "support.lookup" || last.Actor != staff.User.ID || last.Outcome != outcome || last.Object != object {
				r.Errorf("audit: %+v", last)
			}
		}
		email := session.User.Email
		_, err := lookUp(sue, email, "ticket 1")
		r.refused(err, http.StatusForbidden, "forbidden")
		expectRecord("refused", email+": ticket 1")

		changePolicy(r, func(p *policy.Policy) { p.SupportAccess = policy.SupportAccount })
		if view, err := lookUp(sue, email, "ticket 2"); err != nil || view.ID != session.User.ID || view.Devices != nil || !view.Seen.IsZero() {
			r.Errorf("%+v, %v", view, err)
		}
		expectRecord("done", email+": ticket 2")
		changePolicy(r, func(p *policy.Policy) { p.SupportAccess = policy.SupportDevices })
		if view, err := lookUp(sue, email, "ticket 3"); err != nil || len(view.Devices) != 1 || view.Seen.IsZero() {
			r.Errorf("%+v, %v", view, err)
		}
		_, err = lookUp(sue, "nobody@"+domain, "ticket 4")
		r.refused(err, http.StatusNotFound, "not_found")
		expectRecord("refused", "nobody@"+domain+": ticket 4")
		_, err = lookUp(sue, email, " ")
		r.refused(err, http.StatusBadRequest, "bad_request")
		_, err = lookUp(bob, email, "curious")
		r.refused(err, http.StatusForbidden, "forbidden")
		for _, path := range []string{"users", "users/" + session.User.ID, "users/" + session.User.ID + "/devices", "groups", "signed-in-devices", "wipes", "audit"} {
			r.refused(sue.Do(ctx, http.MethodGet, "/v1/"+path, nil, nil), http.StatusForbidden, "forbidden")
		}
	})
}
