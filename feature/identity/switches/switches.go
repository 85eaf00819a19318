// Package switches manages the feature switches of organisations, groups and accounts, and resolves
// them for an account within the user limits of features.
package switches

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const causeFeatureDisabled core.Cause = "feature is turned off:"

// switchTable holds the switches of one kind of subject.
type switchTable struct{ list, add, clear store.Query }

func newSwitchTable(name string) switchTable {
	return switchTable{
		list:  core.Domain.Query(`SELECT feature, enabled FROM ` + name + ` WHERE subject = ?`),
		add:   core.Domain.Query(`INSERT INTO ` + name + ` (subject, feature, enabled) VALUES (?, ?, ?)`),
		clear: core.Domain.Query(`DELETE FROM ` + name + ` WHERE subject = ?`),
	}
}

var (
	organisationSwitches = newSwitchTable("id_organisation_feature")
	groupSwitches        = newSwitchTable("id_group_feature")
	accountSwitches      = newSwitchTable("id_account_feature")

	// Off sorts last, so it wins where the groups of an account disagree.
	listMemberSwitches = core.Domain.Query(`SELECT f.feature, f.enabled FROM id_group_member m JOIN id_group_feature f ON f.subject = m.group_id
		WHERE m.account = ? ORDER BY f.enabled DESC`)
	listRestrictedFeatures = core.Domain.Query(`SELECT subject, feature FROM id_organisation_feature WHERE NOT enabled
		UNION SELECT g.organisation, f.feature FROM id_group_feature f JOIN id_group g ON g.id = f.subject WHERE NOT f.enabled
		UNION SELECT a.organisation, f.feature FROM id_account_feature f JOIN id_account a ON a.id = f.subject WHERE NOT f.enabled
		UNION SELECT organisation, feature FROM id_feature_limit
		ORDER BY 1, 2`)
)

// applySwitches overwrites entries of switches with the rows of a query.
func applySwitches(tx *store.Tx, switches map[string]bool, query store.Query, subject string) error {
	_, err := store.All(tx, query, []any{subject}, func(row store.Row) (name string, err error) {
		var enabled bool
		if err = row.Scan(&name, &enabled); err == nil {
			switches[name] = enabled
		}
		return name, err
	})
	return err
}

// resolveOrganisationFeatures returns the state of every feature for an account without switches.
func resolveOrganisationFeatures(tx *store.Tx, organisation string) (map[string]bool, error) {
	effective := map[string]bool{}
	for _, name := range featureswitch.Names() {
		effective[name] = true
	}
	return effective, applySwitches(tx, effective, organisationSwitches.list, organisation)
}

// resolveAccountFeatures returns the state of every feature for an account. A bot has the features
// of its owner, who could otherwise evade the switches through it.
func resolveAccountFeatures(tx *store.Tx, a core.Account) (map[string]bool, error) {
	subject, err := core.ResolvePrincipal(tx, a.ID)
	if err != nil {
		return nil, err
	}
	effective, err := resolveOrganisationFeatures(tx, a.Organisation)
	if err == nil {
		err = applySwitches(tx, effective, listMemberSwitches, subject)
	}
	if err == nil {
		err = applySwitches(tx, effective, accountSwitches.list, subject)
	}
	if err == nil {
		err = applySwitches(tx, effective, listUnassigned, subject)
	}
	return effective, err
}

// ReadDisabled returns the features that are turned off for an account.
func ReadDisabled(tx *store.Tx, a core.Account) ([]string, error) {
	effective, err := resolveAccountFeatures(tx, a)
	return slices.DeleteFunc(featureswitch.Names(), func(name string) bool { return effective[name] }), err
}

// ReadRestricted returns the value of issuer.Policy.RestrictedFeatures by organisation.
func ReadRestricted(tx *store.Tx) (map[string]string, error) {
	restricted := map[string]string{}
	_, err := store.All(tx, listRestrictedFeatures, nil, func(row store.Row) (name string, err error) {
		var organisation string
		if err = row.Scan(&organisation, &name); err == nil {
			restricted[organisation] = strings.TrimSpace(restricted[organisation] + " " + name)
		}
		return name, err
	})
	return restricted, err
}

// ReadOptIn returns the value of issuer.Policy.OptInFeatures.
func ReadOptIn(tx *store.Tx, organisation string) (string, error) {
	effective, err := resolveOrganisationFeatures(tx, organisation)
	return strings.Join(slices.DeleteFunc(featureswitch.ListOptIn(), func(name string) bool { return !effective[name] }), " "), err
}

// Require refuses an account for which a feature is turned off, and audits the refusal.
func Require(tx *store.Tx, a core.Account, name string, e core.Entry) error {
	effective, err := resolveAccountFeatures(tx, a)
	if err != nil || effective[name] {
		return err
	}
	return core.Refuse(e, causeFeatureDisabled+core.Cause(" "+name),
		problem.Coded(http.StatusForbidden, wire.CodeFeatureDisabled, "the feature "+name+" is turned off for this account", "ask an administrator"))
}

// Service administers the switches of organisations, groups and accounts.
type Service struct {
	core *core.Core
}

// New returns a Service.
func New(core *core.Core) *Service {
	return &Service{core: core}
}

// switchSubject is the organisation, group or account that a request names.
type switchSubject struct {
	table            switchTable
	id, organisation string
	account          core.Account // zero unless the subject is an account
}

// findSubject returns a subject that the caller may see.
type findSubject func(*store.Tx, *core.Caller) (switchSubject, error)

type (
	organisationFeaturesIn struct {
		httpapi.Precondition
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		Body         wire.FeatureChange
	}
	groupFeaturesIn struct {
		httpapi.Precondition
		Group string `path:"group" pattern:"^[a-z0-9_]{1,64}$"`
		Body  wire.FeatureChange
	}
	userFeaturesIn struct {
		httpapi.Precondition
		User string `path:"user" pattern:"^[a-z0-9_]{1,64}$"`
		Body wire.FeatureChange
	}
)

// Register adds the operations to the API.
func (f *Service) Register(api huma.API) {
	type output = route.Body[wire.Features]
	read, write := route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings}
	const organisation, group, user = "/v1/features", "/v1/groups/{group}/features", "/v1/users/{user}/features"
	huma.Register(api, route.Describe("get-features", http.MethodGet, organisation, "Get the feature switches of an organisation", read, 200, 404),
		func(ctx context.Context, in *route.OrganisationQuery) (*httpapi.Versioned[wire.Features], error) {
			return httpapi.AddVersion(f.get(ctx, core.CallerOf(ctx), selectOrganisationSubject(in.Organisation)))
		})
	huma.Register(api, route.Describe("change-features", http.MethodPut, organisation, "Replace the feature switches of an organisation", write, 200, 400, 404, 412),
		func(ctx context.Context, in *organisationFeaturesIn) (*output, error) {
			return route.Respond(f.replace(ctx, core.CallerOf(ctx), selectOrganisationSubject(in.Organisation), in.Body.Switches, in.Precondition))
		})
	huma.Register(api, route.Describe("get-group-features", http.MethodGet, group, "Get the feature switches of a group", read, 200, 404),
		func(ctx context.Context, in *groups.Path) (*httpapi.Versioned[wire.Features], error) {
			return httpapi.AddVersion(f.get(ctx, core.CallerOf(ctx), selectGroupSubject(in.Group)))
		})
	huma.Register(api, route.Describe("change-group-features", http.MethodPut, group, "Replace the feature switches of a group", write, 200, 400, 404, 412),
		func(ctx context.Context, in *groupFeaturesIn) (*output, error) {
			return route.Respond(f.replace(ctx, core.CallerOf(ctx), selectGroupSubject(in.Group), in.Body.Switches, in.Precondition))
		})
	huma.Register(api, route.Describe("get-user-features", http.MethodGet, user, "Get the feature switches of a user", read, 200, 404),
		func(ctx context.Context, in *route.UserPath) (*httpapi.Versioned[wire.Features], error) {
			return httpapi.AddVersion(f.get(ctx, core.CallerOf(ctx), selectAccountSubject(in.User)))
		})
	huma.Register(api, route.Describe("change-user-features", http.MethodPut, user, "Replace the feature switches of a user", write, 200, 400, 404, 409, 412),
		func(ctx context.Context, in *userFeaturesIn) (*output, error) {
			return route.Respond(f.replace(ctx, core.CallerOf(ctx), selectAccountSubject(in.User), in.Body.Switches, in.Precondition))
		})
}

func selectOrganisationSubject(named string) findSubject {
	return func(tx *store.Tx, c *core.Caller) (switchSubject, error) {
		organisation, err := c.ResolveOrganisation(tx, named)
		return switchSubject{table: organisationSwitches, id: organisation, organisation: organisation}, err
	}
}

func selectGroupSubject(group string) findSubject {
	return func(tx *store.Tx, c *core.Caller) (switchSubject, error) {
		organisation, err := groups.FindVisibleOrganisation(tx, c, group)
		return switchSubject{table: groupSwitches, id: group, organisation: organisation}, err
	}
}

func selectAccountSubject(account string) findSubject {
	return func(tx *store.Tx, c *core.Caller) (switchSubject, error) {
		a, err := c.FindAccount(tx, account)
		return switchSubject{table: accountSwitches, id: a.ID, organisation: a.Organisation, account: a}, err
	}
}

func (subject switchSubject) read(tx *store.Tx) (out wire.Features, err error) {
	out.Switches = map[string]bool{}
	if err := applySwitches(tx, out.Switches, subject.table.list, subject.id); err != nil {
		return out, err
	}
	if subject.account.ID != "" {
		out.Effective, err = resolveAccountFeatures(tx, subject.account)
		return out, err
	}
	out.Effective, err = resolveOrganisationFeatures(tx, subject.organisation)
	maps.Copy(out.Effective, out.Switches)
	for _, name := range featureswitch.ListOptIn() {
		if subject.id == subject.organisation {
			out.Effective[name] = out.Switches[name]
		}
	}
	return out, err
}

func (f *Service) get(ctx context.Context, c *core.Caller, find findSubject) (wire.Features, error) {
	return core.Read(ctx, f.core, func(tx *store.Tx) (wire.Features, error) {
		subject, err := find(tx, c)
		if err != nil {
			return wire.Features{}, err
		}
		return subject.read(tx)
	})
}

func (f *Service) replace(ctx context.Context, c *core.Caller, find findSubject, switches map[string]bool, condition httpapi.Precondition) (wire.Features, error) {
	known := append(featureswitch.Names(), featureswitch.ListOptIn()...)
	for name := range switches {
		if !slices.Contains(known, name) {
			return wire.Features{}, core.BadRequest(fmt.Errorf("switches: unknown feature %.64q; want one of %s", name, strings.Join(known, ", ")))
		}
	}
	return core.Write(ctx, f.core, c, "", nil, func(tx *store.Tx) (out wire.Features, e core.Entry, err error) {
		subject, err := find(tx, c)
		if err != nil {
			return out, e, err
		}
		text, err := core.EncodeJSON(switches)
		e = c.NewEntry("features.change", subject.organisation, subject.id+": "+text)
		if err := errors.Join(err, c.RequireRight(policy.Settings, e)); err != nil {
			return out, e, err
		}
		if core.IsBot(subject.account.ID) {
			return out, e, problem.New(http.StatusConflict, "a bot has the features of its owner", "")
		}
		for _, name := range featureswitch.ListOptIn() {
			if _, set := switches[name]; set && subject.id != subject.organisation {
				return out, e, core.BadRequest(fmt.Errorf("switches: %s can be set only for a whole organization", name))
			}
		}
		before, err := subject.read(tx)
		if err == nil {
			err = condition.Check(before)
		}
		if err != nil {
			return out, e, err
		}
		if _, err := tx.Exec(subject.table.clear, subject.id); err != nil {
			return out, e, err
		}
		for name, enabled := range switches {
			if _, err := tx.Exec(subject.table.add, subject.id, name, enabled); err != nil {
				return out, e, err
			}
		}
		if err := f.core.PublishChange(tx, "", ""); err != nil {
			return out, e, err
		}
		if err := updateAssignments(tx, listLimits, subject.organisation); err != nil {
			return out, e, err
		}
		if out, err = subject.read(tx); err == nil && subject.account.State == core.Active {
			err = checkAssigned(before.Switches, out.Switches, out.Effective)
		}
		return out, e, err
	})
}
