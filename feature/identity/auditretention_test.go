package identity_test

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/auditlog"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// pruneAudit applies a retention that ends now, and returns the remaining records as lines.
func (r *rig) pruneAudit(isHeld func(account string) bool) string {
	r.Helper()
	log := auditlog.New(core.New(core.Config{Name: domain, Store: r.store, Now: r.clock.Now, Log: slog.Default()}))
	must.Succeed(r, log.DeleteBefore(r.Context(), r.clock.Now().Add(time.Second), func(_ context.Context, accounts []string) ([]string, error) {
		return slices.DeleteFunc(slices.Clone(accounts), func(a string) bool { return !isHeld(a) }), nil
	}))
	var lines strings.Builder
	for _, record := range r.rows() {
		lines.WriteString(record.Event + " " + record.Object + "\n")
	}
	return lines.String()
}

func TestHoldKeepsAuditRecordsHoweverTheyNameTheAccount(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		invite := func(name string) {
			r.do(alice, http.MethodPost, "/v1/invitations", wire.Invite{Email: name + "@" + domain}, nil)
		}
		r.join(alice, "free")
		_, carol := r.join(alice, "carol")
		r.do(alice, http.MethodDelete, "/v1/users/"+carol.User.ID+"/devices/"+carol.Device.ID, nil, nil)
		r.do(alice, http.MethodDelete, "/v1/users/"+carol.User.ID, nil, nil)

		// A directory and an identity provider each rename an account twice.
		invite("dave")
		invite("david")
		scim := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "staff"})
		dave := scim.send("POST", "/Users", `{"userName":"dave@`+domain+`"}`, 201)
		for _, name := range []string{"david", "davy"} {
			scim.send("PUT", "/Users/"+dave, `{"userName":"`+name+"@"+domain+`"}`, 200)
		}
		invite("robert")
		provider := startOIDC(r, alice)
		bob := provider.mustSignIn(nil)
		for _, name := range []string{"Robert", "rob"} {
			provider.mustSignIn(idClaims{"email": name + "@" + domain})
		}
		r.do(alice, http.MethodDelete, "/v1/users/"+bob.ID, nil, nil)

		for range 2 { // the first run must keep what the second needs
			kept := r.pruneAudit(func(a string) bool { return a == carol.User.ID || a == dave || a == bob.ID })
			for _, want := range []string{"create carol@", "create dave@", "create david@", "create robert@", "session.close " + carol.Device.ID} {
				if !strings.Contains(kept, want) || strings.Contains(kept, "free@") {
					r.Fatalf("want %q, and nothing about others, in:\n%s", want, kept)
				}
			}
		}
		if kept := r.pruneAudit(func(string) bool { return false }); kept != "" {
			r.Errorf("after the release:\n%s", kept)
		}
	})
}

func TestHoldAppliesToARunningAuditRetention(t *testing.T) {
	each(t, func(r *rig) {
		r.execute(`WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1001)
			INSERT INTO id_audit SELECT 100 + i, '`+domain+`', 1, 'session.open', 'done', '', 'u_late', '', '' FROM n`, `UPDATE id_counter SET last = 2000 WHERE name = 'audit'`)
		checks := 0
		if kept := r.pruneAudit(func(string) bool { checks++; return checks > 1 }); !strings.Contains(kept, "session.open") {
			r.Error("records were deleted on an answer from before the hold")
		}
	})
}
