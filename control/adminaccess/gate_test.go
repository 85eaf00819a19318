package adminaccess_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/adminaccess/tokentable"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

const rootToken = "the unnamed token"

// noGrants stores and ends nothing. The tests of package access use the real store.
type noGrants struct{ adminaccess.Grants }

func (noGrants) Record(_ context.Context, _ grant.Caller, g grant.Grant) (grant.Grant, error) {
	return g, nil
}

func (noGrants) Get(context.Context, string) (grant.Grant, error) { return grant.Grant{}, nil }

func (noGrants) Revoke(context.Context, string) error { return grant.ErrNotFound }
func (noGrants) Watch() <-chan struct{}               { return nil }

// fixture is a Gate in front of a handler that serves every path.
type fixture struct {
	*adminaccess.Gate
	db      *store.Store
	now     time.Time
	records []adminaccess.Record
}

func newFixture(t *testing.T, e storetest.Engine) *fixture {
	f := &fixture{db: storetest.Open(t, e.Fresh(t), tokentable.Domain), now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
	f.Gate = &adminaccess.Gate{
		AdminToken: rootToken, Tokens: &adminaccess.Tokens{Table: tokentable.Table{Database: f.db}, Grants: noGrants{}, Now: func() time.Time { return f.now }},
		Record: func(r adminaccess.Record) { f.records = append(f.records, r) }, Log: slog.New(slog.DiscardHandler),
	}
	return f
}

// listTestRoutes declares two operations, and adds a third without a permission.
func listTestRoutes() (routes adminaccess.Routes) {
	for _, op := range []huma.Operation{
		adminaccess.Require(adminaccess.StatusRead, huma.Operation{OperationID: "get-health", Method: "GET", Path: adminaccess.Prefix + "/health"}),
		adminaccess.Require(adminaccess.MeetingsWrite, huma.Operation{OperationID: "remove-participant", Method: "DELETE", Path: adminaccess.Prefix + "/conferences/{room}/participants/{participant}"}),
		{OperationID: "undeclared", Method: "POST", Path: adminaccess.Prefix + "/future"},
	} {
		routes.Add(&op)
	}
	return routes
}

func (f *fixture) createToken(t *testing.T, role string) string {
	_, secret, err := f.Tokens.Create(t.Context(), adminaccess.NewAdminTokenPrincipal(), role, []string{role}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return secret
}

func (f *fixture) expect(t *testing.T, want int, method, path, bearer string) {
	t.Helper()
	w, r := httptest.NewRecorder(), httptest.NewRequest(method, path, nil)
	r.Header.Set("Authorization", "Bearer "+bearer)
	f.Wrap(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), listTestRoutes()).ServeHTTP(w, r)
	if w.Code != want {
		t.Errorf("%s %s: %d %s, want %d", method, path, w.Code, w.Body, want)
	}
	if got := w.Header().Get("Cache-Control"); want == http.StatusOK && got != "no-store, no-transform" {
		t.Errorf("%s %s: a proxy may store the response or change its ETag: %q", method, path, got)
	}
}

func TestForwardedRequestMustNameItsIssuer(t *testing.T) {
	handler := adminaccess.AcceptForwarded(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	for isNamed, want := range map[bool]int{true: http.StatusOK, false: http.StatusBadRequest} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/admin/v1/conferences/room/end", nil)
		if isNamed && adminaccess.AttachIssuer(r) != nil {
			t.Fatal("the issuer cannot be attached")
		}
		if handler.ServeHTTP(w, r); w.Code != want {
			t.Errorf("issuer named %t: %d %s", isNamed, w.Code, w.Body)
		}
	}
}

func TestUnlistedRoutesAreDenied(t *testing.T) {
	f := newFixture(t, storetest.SQLite)
	operator := f.createToken(t, adminaccess.Operator)
	for _, path := range []string{"/admin/v1/future", "/admin/v1/sip/future", "/admin/v1/messaging/settings/future", "/admin/v1/health", "/admin/v2/conferences"} {
		f.expect(t, 401, "POST", path, "")
		f.expect(t, 403, "POST", path, operator)
		f.expect(t, 200, "POST", path, rootToken)
		if last := f.records[len(f.records)-1]; last.Actor != "admin-token" || last.Object != "POST "+path {
			t.Errorf("record of %s: %+v", path, last)
		}
	}
	for _, path := range []string{"/debug/pprof/", "/api/v1/meetings", "/kms/example.org/serve"} {
		f.expect(t, 404, "GET", path, rootToken)
	}
}

func TestTokenExpiryAndRevocation(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f := newFixture(t, e)
		viewer, security := f.createToken(t, "viewer"), f.createToken(t, "security")
		f.expect(t, 200, "GET", "/admin/v1/health", viewer)
		f.expect(t, 200, "GET", "/admin/v1/health", security)
		if list, err := f.Tokens.List(t.Context()); err != nil || len(list) != 2 || !list[0].LastUsedAt.Equal(f.now) {
			t.Errorf("list: %+v, %v", list, err)
		}
		if err := f.db.Dump(t.Context(), func(_ store.Table, values []any) error {
			if strings.Contains(fmt.Sprint(values...), strings.TrimPrefix(viewer, adminaccess.TokenPrefix)) {
				return errors.New("the database holds a secret")
			}
			return nil
		}); err != nil {
			t.Error(err)
		}

		if err := f.Tokens.Revoke(t.Context(), "security"); err != nil {
			t.Error(err)
		}
		f.expect(t, 401, "GET", "/admin/v1/health", security)
		f.now = f.now.Add(time.Hour)
		f.expect(t, 401, "GET", "/admin/v1/health", viewer)
		if last := f.records[len(f.records)-1]; last.Actor != "token:viewer" || last.Denial != "expired token" {
			t.Errorf("record: %+v", last)
		}
	})
}

func TestDatabaseOutageLeavesTheUnnamedToken(t *testing.T) {
	f := newFixture(t, storetest.SQLite)
	viewer := f.createToken(t, "viewer")
	if err := f.db.Close(); err != nil {
		t.Fatal(err)
	}
	f.expect(t, 503, "GET", "/admin/v1/health", viewer)
	f.expect(t, 200, "GET", "/admin/v1/health", rootToken)
}

func TestOnlyAuthenticationYieldsAPrincipal(t *testing.T) {
	var principal adminaccess.Principal
	var caller grant.Caller
	bare := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		principal, caller = adminaccess.GetPrincipal(r.Context()), adminaccess.GetCaller(r.Context())
	})
	serve := func(h http.Handler, bearer string) {
		r := httptest.NewRequest(http.MethodGet, adminaccess.Prefix+"/health", nil)
		r.Header.Set("Authorization", "Bearer "+bearer)
		h.ServeHTTP(httptest.NewRecorder(), r)
	}
	admitting := adminaccess.AdmitAdminToken(token.NewBearer(rootToken), bare)
	for bearer, h := range map[string]http.Handler{rootToken: bare, "another token": admitting} {
		if serve(h, bearer); len(principal.Roles)+len(principal.Permissions) > 0 || caller != (grant.Caller{}) {
			t.Errorf("%s: %+v, %+v, want nobody", bearer, principal, caller)
		}
	}
	if serve(admitting, rootToken); principal.Kind != adminaccess.KindAdminToken || !principal.MaySeeRoomIDs() {
		t.Errorf("the admin token without a Gate: %+v", principal)
	}
	f := newFixture(t, storetest.SQLite)
	if serve(f.Wrap(bare, listTestRoutes()), f.createToken(t, "viewer")); caller.Lineage.Grant == "" || !caller.NotAfter.Equal(f.now.Add(time.Hour)) {
		t.Errorf("what a named token issues would outlive it: %+v", caller)
	}
}
