package access

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/adminaccess/tokentable"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

// These stand in for a node of a release without grants, and for an issuer at its limit.
var (
	deleteAllGrants = Domain.Query(`DELETE FROM access_grant`)
	deleteAllTokens = Domain.Query(`DELETE FROM admin_tokens`)
	fillGrants      = Domain.Query(`INSERT INTO access_grant WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?)
		SELECT 'gr_' || i, 'opener-token', 'u_ann', '', '', '', 0, 1, '', '', 1, 0, 0, 0 FROM n`)
)

type fixture struct {
	*testing.T
	*Grants
	db     *store.Store
	tokens *adminaccess.Tokens
}

func eachEngine(t *testing.T, test func(fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f := fixture{T: t, db: storetest.Open(t, e.Fresh(t), Domain, tokentable.Domain, sharedstate.Domain)}
		f.Grants = f.openNode(issuer.NewStatuses())
		f.tokens = &adminaccess.Tokens{Table: tokentable.Table{Database: f.db}, Grants: f.Grants, Now: time.Now}
		must.Succeed(t, f.db.Check(t.Context()))
		test(f)
	})
}

func (f fixture) openNode(accounts *issuer.Statuses) *Grants {
	return must.Get(Open(f.Context(), Config{Database: f.db, Accounts: accounts, Log: slog.New(slog.DiscardHandler), Metrics: obs.NewMetrics("test")}))(f)
}

var ann = grant.Lineage{Account: "u_ann", Device: "d_1", IssuedAt: 1}

func (f fixture) issue(kind grant.Kind, by grant.Lineage) grant.Lineage {
	l, _ := f.Issue(f.Context(), grant.Caller{Lineage: by}, grant.Grant{Kind: kind, Scope: "room", ExpiresAt: time.Now().AddDate(1, 0, 0)})
	return l
}

func (f fixture) createToken() (adminaccess.Token, string) {
	creator := adminaccess.NewAccountPrincipal(ann.Account, "Ann", []string{"admin"}, time.Time{})
	creator.Lineage = ann
	t, secret, err := f.tokens.Create(f.Context(), creator, "ci", []string{"viewer"}, time.Hour)
	must.Succeed(f, err)
	return t, secret
}

func (f fixture) execute(query store.Query, args ...any) {
	must.Succeed(f, f.db.Update(f.Context(), func(tx *store.Tx) error { _, err := tx.Exec(query, args...); return err }))
}

func (f fixture) expect(node *Grants, l grant.Lineage, want error) {
	f.Helper()
	canceled, cancel := context.WithCancel(f.Context())
	cancel()
	if err := node.Check(canceled, l); !errors.Is(err, want) {
		f.Errorf("check %+v: %v, want %v", l, err, want)
	}
}

func (f fixture) disableAnn() {
	f.cfg.Accounts.Apply(issuer.StatusPage{Accounts: []issuer.AccountStatus{{ID: ann.Account, State: issuer.AccountDisabled}}})
}

func TestOutageEndsNothingAndUndoesNoRevocation(t *testing.T) {
	eachEngine(t, func(f fixture) {
		named, _ := f.createToken()
		host, own := f.issue(grant.HostToken, f.issue(grant.OpenerToken, grant.Lineage{Grant: named.Grant})), f.issue(grant.HostToken, ann)
		if g := must.Get(f.Get(f.Context(), host.Grant))(f); !g.ExpiresAt.Equal(named.ExpiresAt) {
			f.Errorf("a grandchild expires at %s, want %s", g.ExpiresAt, named.ExpiresAt)
		}
		must.Succeed(f, f.tokens.Revoke(f.Context(), "ci"))
		other := f.openNode(f.cfg.Accounts)
		f.expect(other, grant.Lineage{Grant: "gr_unknown"}, grant.Revoked)
		must.Succeed(f, f.db.Close())
		unrecorded := f.issue(grant.HostToken, ann)
		f.expect(other, host, grant.Revoked)
		f.expect(other, own, nil)
		f.expect(other, unrecorded, nil)
		f.disableAnn()
		f.expect(other, own, grant.AccountEnded)
		f.expect(other, unrecorded, grant.AccountEnded)
	})
}

func TestNamedTokenOfEarlierRelease(t *testing.T) {
	eachEngine(t, func(f fixture) {
		named, _ := f.createToken()
		l, other := grant.Lineage{Grant: named.Grant}, f.openNode(f.cfg.Accounts)
		f.execute(deleteAllGrants)
		must.Succeed(f, f.tokens.Reconcile(f.Context()))
		f.expect(other, l, nil)
		f.disableAnn()
		f.expect(other, l, grant.AccountEnded)
		f.execute(deleteAllTokens)
		must.Succeed(f, f.tokens.Reconcile(f.Context()))
		f.expect(f.Grants, l, grant.Revoked)
	})
}

func TestEndedGrantIsListedButNotTransferred(t *testing.T) {
	eachEngine(t, func(f fixture) {
		named, _ := f.createToken()
		f.disableAnn()
		if err := f.Transfer(f.Context(), named.Grant, "u_ben"); !errors.Is(err, grant.AccountEnded) {
			f.Errorf("transfer: %v", err)
		}
		f.expect(f.Grants, grant.Lineage{Grant: named.Grant}, grant.AccountEnded)
		if listed := must.Get(f.List(f.Context(), grant.Filter{Limit: 10}))(f).Grants; len(listed) != 1 || listed[0].Transferable {
			f.Errorf("listed: %+v", listed)
		}
	})
}

func TestLimitPerIssuer(t *testing.T) {
	eachEngine(t, func(f fixture) {
		f.execute(fillGrants, maxPerIssuer)
		if anonymous, over := f.issue(grant.HostToken, grant.Lineage{}), f.issue(grant.OpenerToken, ann); anonymous.Grant != "" || over.Grant != "" || over.Account != ann.Account {
			f.Errorf("anonymous: %+v; over the limit: %+v", anonymous, over)
		}
	})
}

func TestPagesAndPurge(t *testing.T) {
	eachEngine(t, func(f fixture) {
		const count = 250 // each page sorts all grants of the account
		f.execute(fillGrants, count)
		host := f.issue(grant.HostToken, ann)
		must.Succeed(f, f.RevokeRoom(f.Context(), "room", ""), f.purgeExpired(f.Context(), time.Now()))
		f.expect(f.Grants, host, nil)
		seen := map[string]bool{}
		for filter := (grant.Filter{Account: ann.Account, Limit: 99}); len(seen) == 0 || filter.Cursor != ""; {
			page := must.Get(f.List(f.Context(), filter))(f)
			for _, g := range page.Grants {
				seen[g.ID] = true
			}
			if filter.Cursor = page.Next; len(page.Grants) == 0 {
				break
			}
		}
		if len(seen) != count {
			f.Errorf("listed %d grants", len(seen))
		}
		must.Succeed(f, f.purgeExpired(f.Context(), time.Now().Add(2*keepExpired)))
		must.Get(f.Get(f.Context(), "gr_1"))(f) // never expires
		if _, err := f.Get(f.Context(), host.Grant); !errors.Is(err, grant.ErrNotFound) {
			f.Errorf("after the purge: %v", err)
		}
	})
}

func TestRevocationInterruptsDownload(t *testing.T) {
	eachEngine(t, func(f fixture) {
		_, secret := f.createToken()
		gate := adminaccess.Gate{AdminToken: "unnamed", Tokens: f.tokens, Record: func(adminaccess.Record) {}, Log: f.cfg.Log}
		server := httptest.NewServer(gate.Wrap(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			for err := error(nil); err == nil; {
				_, err = w.Write(make([]byte, 4096))
			}
		}), adminaccess.Routes{{Pattern: "GET /download", Operation: "download"}}))
		defer server.Close()
		request := must.Get(http.NewRequestWithContext(must.Context(f), http.MethodGet, server.URL+"/admin/v1/download", nil))(f)
		request.Header.Set("Authorization", "Bearer "+secret)
		response := must.Get(server.Client().Do(request))(f)
		defer response.Body.Close()
		must.Succeed(f, f.tokens.Revoke(f.Context(), "ci"))
		if _, err := io.Copy(io.Discard, response.Body); !errors.Is(err, io.ErrUnexpectedEOF) {
			f.Errorf("the download ended with %v", err)
		}
	})
}

func TestNameOfDeletedAccountIsErased(t *testing.T) {
	eachEngine(t, func(f fixture) {
		named, _ := f.createToken()
		derived := f.issue(grant.OpenerToken, grant.Lineage{Grant: named.Grant})
		expectName := func(want string) {
			must.Succeed(f, f.purgeExpired(f.Context(), time.Now()))
			for _, id := range []string{named.Grant, derived.Grant} {
				if got := must.Get(f.Get(f.Context(), id))(f).Issuer.Name; got != want {
					f.Errorf("issuer of %s: %q, want %q", id, got, want)
				}
			}
		}
		f.disableAnn()
		expectName("Ann")
		f.cfg.Accounts.Apply(issuer.StatusPage{Accounts: []issuer.AccountStatus{{ID: ann.Account, State: issuer.AccountGone}}})
		expectName("")
	})
}
