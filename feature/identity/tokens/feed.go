package tokens

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

var noticesAfter = core.Domain.Query(`SELECT number, account, device, until FROM id_notice WHERE number > ? ORDER BY number LIMIT 500`)

type afterNumber struct {
	After int64 `query:"after" minimum:"0"`
	Wait  int   `query:"wait" minimum:"0" maximum:"30" doc:"Seconds to wait for a new revocation (long polling)."`
}

// Feed publishes what token verifiers need: the signing keys, the policies, the revocation list
// and the status list.
type Feed struct {
	core  *core.Core
	keys  *Keys
	tasks *run.Group

	kmsRoots func(domain string) [][]byte // in DER
}

// NewFeed returns a Feed, whose long polls end when tasks stops.
func NewFeed(core *core.Core, keys *Keys, tasks *run.Group, kmsRoots func(domain string) [][]byte) *Feed {
	return &Feed{core: core, keys: keys, tasks: tasks, kmsRoots: kmsRoots}
}

// Register adds the operations to the API.
func (s *Feed) Register(api huma.API) {
	s.registerStatus(api)
	huma.Register(api, httpapi.DeclareMediaType("text/plain", route.Describe("issuer", http.MethodGet, issuer.AboutPath, "Get the token signing keys and organisation policies", route.Needs{}, 200)),
		func(ctx context.Context, _ *route.Empty) (*route.Text, error) {
			return route.RespondText(s.signIssuerDocument(ctx))
		})
	huma.Register(api, httpapi.DeclareMediaType("text/plain", route.Describe("revocations", http.MethodGet, issuer.NewsPath, "List device revocations", route.Needs{}, 200)),
		func(ctx context.Context, in *afterNumber) (*route.Text, error) {
			return route.RespondText(s.signRevocations(ctx, in.After, time.Duration(in.Wait)*time.Second))
		})
	huma.Register(api, route.Describe("list-token-groups", http.MethodGet, issuer.GroupsPath, "List the groups that a cloud token omits", route.Needs{}, 200, 401),
		func(ctx context.Context, in *tokenGroupsIn) (*route.Body[wire.TokenGroups], error) {
			return route.Respond(s.listGroups(ctx, in.Token))
		})
}

// signIssuerDocument returns the valid signing keys and the policies of the organisations.
func (s *Feed) signIssuerDocument(ctx context.Context) (string, error) {
	out := issuer.About{At: s.core.Now().UTC()}
	var keys KeySet
	err := s.core.View(ctx, func(tx *store.Tx) (err error) {
		if keys, err = s.keys.Load(tx); err != nil {
			return err
		}
		out.Keys, out.Policies = keys.Valid, map[string]issuer.Policy{}
		if out.Rewinds, err = store.ReadRewinds(tx); err != nil {
			return err
		}
		all, err := core.ListOrganisations(tx)
		if err != nil {
			return err
		}
		restricted, err := switches.ReadRestricted(tx)
		if err != nil {
			return err
		}
		for _, o := range all {
			p, err := core.ParsePolicy(o.Policy)
			if err != nil {
				return err
			}
			optIn, err := switches.ReadOptIn(tx, o.Domain)
			if err != nil {
				return err
			}
			out.Policies[o.Domain] = issuer.Policy{
				Guests: p.Guests, Meetings: p.Meetings, MinimumEncryption: p.MinimumEncryption,
				RestrictedFeatures: restricted[o.Domain], Region: p.Region, OptInFeatures: optIn,
			}
		}
		return nil
	})
	if err != nil {
		return "", s.core.ReportError(ctx, err)
	}
	return out.Sign(keys.Signer)
}

// signRevocations returns the revocations after a number, and waits for one if there is none.
func (s *Feed) signRevocations(ctx context.Context, after int64, wait time.Duration) (string, error) {
	limit := time.NewTimer(wait)
	defer limit.Stop()
	for last := wait <= 0; ; {
		changed := s.core.WaitForChange()
		out := issuer.News{Entries: []issuer.Entry{}, Status: new(int64)}
		var keys KeySet
		read := func(tx *store.Tx) (err error) {
			if out.Last, err = core.ReadLastChange(tx); err != nil || !last && out.Last == after {
				return err
			}
			if keys, err = s.keys.Load(tx); err != nil {
				return err
			}
			if *out.Status, err = status.ReadLast(tx); err != nil {
				return err
			}
			if after > out.Last { // a restored database has lower numbers
				after = 0
			}
			out.Entries, err = store.All(tx, noticesAfter, []any{after}, func(r store.Row) (e issuer.Entry, err error) {
				var until int64
				err = r.Scan(&e.Number, &e.User, &e.Device, &until)
				e.Until = store.Time(until)
				return e, err
			})
			for i := range out.Entries {
				if e := &out.Entries[i]; err == nil && e.Device == "" && e.User != "" {
					e.Role, e.Disabled, err = readRoleAndState(tx, e.User)
				}
			}
			return err
		}
		err := s.core.Poll(ctx, read)
		if err == nil && len(out.Entries) > 0 { // the keys and the status must not be older than the entries
			out.Entries = nil
			err = s.core.View(ctx, read)
		}
		if err != nil {
			return "", s.core.ReportError(ctx, err)
		}
		if n := len(out.Entries); n > 0 {
			out.Last = out.Entries[n-1].Number // there may be more than fit one response
		}
		if last || len(out.Entries) > 0 {
			out.At = s.core.Now().UTC()
			return out.Sign(keys.Signer)
		}
		select {
		case <-changed:
		case <-limit.C:
			last = true
		case <-ctx.Done():
			return "", core.Unavailable()
		case <-s.tasks.Context().Done():
			return "", core.Unavailable()
		}
	}
}

// readRoleAndState returns the role that an account's tokens would have now, and whether the account is
// disabled or deleted.
func readRoleAndState(tx *store.Tx, account string) (role string, isDisabled bool, err error) {
	a, err := core.FindAccount(tx, account)
	if errors.Is(err, store.ErrNone) {
		return "", true, nil
	}
	return FormatRoleClaim(a.Roles), a.State != core.Active, err
}

// FormatRoleClaim returns the role claim of a cloud token: the rights that other services enforce.
func FormatRoleClaim(roles policy.Roles) string {
	var words []string
	for _, one := range []struct {
		right policy.Right
		word  string
	}{{policy.Meetings, issuer.Moderator}, {policy.SeeKeys, issuer.SeesKeys}, {policy.Keys, issuer.ChangesKeys}, {policy.Discovery, issuer.Compliance}} {
		if roles.May(one.right) {
			words = append(words, one.word)
		}
	}
	for _, role := range []policy.Role{policy.Operator, policy.Admin, policy.Security, policy.Compliance} {
		if slices.Contains(roles, role) {
			words = append(words, issuer.RolePrefix+string(role))
		}
	}
	return strings.Join(words, " ")
}

type tokenGroupsIn struct {
	Token string `query:"token" maxLength:"2048" required:"true" doc:"A valid cloud token."`
}

func (s *Feed) listGroups(ctx context.Context, text string) (out wire.TokenGroups, err error) {
	err = s.core.View(ctx, func(tx *store.Tx) error {
		keys, err := s.keys.Load(tx)
		if err != nil {
			return err
		}
		e := core.Entry{Event: "list-token-groups"}
		claims, err := token.VerifyScoped(token.NewVerifier(keys.Valid...).Verify, text, token.Cloud, s.core.Now())
		if errors.Is(err, token.ErrExpired) {
			return core.Refuse(e, core.CauseExpired, core.Unauthorized())
		} else if err != nil {
			return core.Refuse(e, core.CauseToken, core.Unauthorized())
		}
		if _, _, _, err := core.VerifySession(tx, claims.Device, &e); err != nil {
			return err
		}
		groups, err := groups.ReadClaim(tx, claims.Subject)
		out.Groups = append([]string{}, strings.Fields(groups)...)
		return err
	})
	return out, s.core.ReportError(ctx, err)
}
