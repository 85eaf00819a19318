package switches

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	putLimit = core.Domain.Query(`INSERT INTO id_feature_limit (organisation, feature, users) VALUES (?, ?, ?)
		ON CONFLICT (organisation, feature) DO UPDATE SET users = excluded.users`)
	dropLimit     = core.Domain.Query(`DELETE FROM id_feature_limit WHERE organisation = ? AND feature = ?`)
	countEligible = core.Domain.Query(`SELECT count(*)` + fromLimitedAccounts + `l.organisation = ? AND l.feature = ? AND ` + isEligible)
	pageEligible  = core.Domain.Query(`SELECT a.id, a.name, a.email, ` + hasAssignment + fromLimitedAccounts + `l.organisation = ? AND l.feature = ?
		AND a.id > ? AND ` + isEligible + ` ORDER BY a.id LIMIT ?`)
)

// The bodies of the operations on user limits.
type (
	FeatureLimit struct {
		Users int64 `json:"users" minimum:"0" maximum:"10000000" doc:"Maximum number of users to whom the feature is assigned."`
	}
	FeatureUsage struct {
		FeatureLimit
		Assigned int64 `json:"assigned"`
		Waiting  int64 `json:"waiting" doc:"Users whose switch is on, but who are beyond the limit."`
	}
	FeatureLimits struct {
		Limits map[string]FeatureUsage `json:"limits" doc:"By feature. An absent feature has no limit."`
	}
	featureUser struct {
		ID       string `json:"id"`
		Name     string `json:"name"`
		Email    string `json:"email"`
		Assigned bool   `json:"assigned" doc:"False while the user is waiting."`
	}
	featureUsers struct {
		Users []featureUser `json:"users" nullable:"false"`
		Next  string        `json:"next,omitempty" doc:"The parameter after of the next page."`
	}
)

// SelectEditable implements httpapi.Editable.
func (l FeatureLimits) SelectEditable() any {
	users := map[string]int64{}
	for feature, usage := range l.Limits {
		users[feature] = usage.Users
	}
	return users
}

// FeaturePath names a feature in a request.
type FeaturePath struct {
	Feature string `path:"feature" pattern:"^[a-z]{1,32}$"`
}

type (
	removeLimitIn struct {
		httpapi.Precondition
		route.OrganisationQuery
		FeaturePath
	}
	setLimitIn struct {
		httpapi.Precondition
		route.OrganisationQuery
		FeaturePath
		Body FeatureLimit
	}
	featureUsersIn struct {
		route.IDPage
		FeaturePath
	}
)

// Limits administers the user limits of features.
type Limits struct{ core *core.Core }

// NewLimits returns the operations on user limits.
func NewLimits(core *core.Core) *Limits { return &Limits{core} }

// Register adds the operations to the API.
func (s *Limits) Register(api huma.API) {
	read, write := route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings}
	const all, one = "/v1/feature-limits", "/v1/feature-limits/{feature}"
	huma.Register(api, route.Describe("list-feature-limits", http.MethodGet, all, "List the user limits of features, and their use", read, 200, 404),
		func(ctx context.Context, in *route.OrganisationQuery) (*httpapi.Versioned[FeatureLimits], error) {
			return httpapi.AddVersion(core.Read(ctx, s.core, func(tx *store.Tx) (FeatureLimits, error) { return readUsage(tx, core.CallerOf(ctx), in.Organisation) }))
		})
	huma.Register(api, route.Describe("list-feature-users", http.MethodGet, one+"/users", "List the users who have or await a limited feature", read, 200, 404),
		func(ctx context.Context, in *featureUsersIn) (*route.Body[featureUsers], error) {
			return route.Respond(core.Read(ctx, s.core, func(tx *store.Tx) (featureUsers, error) { return listUsers(tx, core.CallerOf(ctx), in) }))
		})
	huma.Register(api, route.Describe("set-feature-limit", http.MethodPut, one, "Limit a feature to a number of users", write, 204, 404, 412),
		func(ctx context.Context, in *setLimitIn) (*route.Empty, error) {
			return nil, s.changeLimit(ctx, core.CallerOf(ctx), in.Organisation, in.Feature, &in.Body, in.Precondition)
		})
	huma.Register(api, route.Describe("remove-feature-limit", http.MethodDelete, one, "Remove the user limit of a feature", write, 204, 404, 412),
		func(ctx context.Context, in *removeLimitIn) (*route.Empty, error) {
			return nil, s.changeLimit(ctx, core.CallerOf(ctx), in.Organisation, in.Feature, nil, in.Precondition)
		})
}

func readUsage(tx *store.Tx, c *core.Caller, named string) (out FeatureLimits, err error) {
	organisation, err := c.ResolveOrganisation(tx, named)
	if err != nil {
		return out, err
	}
	limits, err := store.All(tx, listLimits, []any{organisation}, scanLimit)
	out.Limits = map[string]FeatureUsage{}
	for _, l := range limits {
		var eligible int64
		if err := tx.One(countEligible, []any{organisation, l.feature}, &eligible); err != nil {
			return out, err
		}
		out.Limits[l.feature] = FeatureUsage{FeatureLimit{l.users}, min(eligible, l.users), max(0, eligible-l.users)}
	}
	return out, err
}

func listUsers(tx *store.Tx, c *core.Caller, in *featureUsersIn) (out featureUsers, err error) {
	organisation, err := c.ResolveOrganisation(tx, in.Organisation)
	if err != nil {
		return out, err
	}
	users, err := store.All(tx, pageEligible, []any{organisation, in.Feature, in.After, int64(in.Limit + 1)}, func(row store.Row) (u featureUser, err error) {
		err = row.Scan(&u.ID, &u.Name, &u.Email, &u.Assigned)
		return u, err
	})
	if len(users) > in.Limit {
		users, out.Next = users[:in.Limit], users[in.Limit-1].ID
	}
	out.Users = append([]featureUser{}, users...)
	return out, err
}

// changeLimit removes the limit if to is nil.
func (s *Limits) changeLimit(ctx context.Context, c *core.Caller, named, feature string, to *FeatureLimit, condition httpapi.Precondition) error {
	if !slices.Contains(featureswitch.Names(), feature) {
		return core.NotFound("feature")
	}
	return s.core.UpdateAsCaller(ctx, c, policy.Settings, func(tx *store.Tx) (e core.Entry, err error) {
		organisation, err := c.ResolveOrganisation(tx, named)
		if err != nil {
			return e, err
		}
		if err := httpapi.CheckRead(condition, func() (FeatureLimits, error) { return readUsage(tx, c, named) }); err != nil {
			return e, err
		}
		if e = c.NewEntry("features.limit", organisation, feature+": none"); to == nil {
			_, err = tx.Exec(dropLimit, organisation, feature)
		} else if _, err = tx.Exec(putLimit, organisation, feature, to.Users); err == nil {
			e.Object, err = fmt.Sprintf("%s: %d", feature, to.Users), limit{organisation, feature, to.Users}.assignAccounts(tx)
		}
		if err != nil {
			return e, err
		}
		return e, s.core.PublishChange(tx, "", "")
	})
}

// checkAssigned refuses a user's switch that was turned on without effect.
func checkAssigned(before, after, effective map[string]bool) error {
	for name, enabled := range after {
		if enabled && !before[name] && !effective[name] {
			return problem.Coded(http.StatusConflict, "feature_limit", "the feature "+name+" has reached its user limit", "raise the limit, or turn the feature off for another user")
		}
	}
	return nil
}
