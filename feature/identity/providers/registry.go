package providers

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/presets"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/feature/identity/sso"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

const maxProviders = 16 // of an organisation

var selectLinkedRoles = core.Domain.Query(`SELECT DISTINCT a.roles FROM id_link l JOIN id_account a ON a.id = l.account WHERE l.organisation = ? AND l.issuer = ?`)

var errSuperseded = problem.New(http.StatusConflict, "the provider was changed or deleted meanwhile", "read it again")

// registry administers the identity providers of organisations.
type registry struct {
	core       *core.Core
	secrets    secrets.Wrapper
	connectors *connectorCache
	tracked    *dependency.Group // by providerRow.formatRevision
}

type (
	providerIn struct {
		Provider string `path:"provider" pattern:"^[A-Za-z0-9_-]{1,64}$"`
	}
	providerChange struct {
		httpapi.Precondition
		Provider string `path:"provider" pattern:"^[A-Za-z0-9_-]{1,64}$"`
		Body     wire.ProviderSettings
	}
	newProviderIn struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		Body         wire.ProviderSettings
	}
)

func (p *registry) register(api huma.API) {
	read, write := route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings, Secret: true}
	const path = "/v1/providers/{provider}"
	huma.Register(api, route.Describe("list-providers", http.MethodGet, "/v1/providers", "List identity providers", read, 200, 404),
		func(ctx context.Context, in *route.OrganisationQuery) (*route.Body[wire.Providers], error) {
			return route.Respond(p.list(ctx, core.CallerOf(ctx), in.Organisation))
		})
	huma.Register(api, route.Describe("create-provider", http.MethodPost, "/v1/providers", "Add an identity provider", write, 201, 400, 404, 409),
		func(ctx context.Context, in *newProviderIn) (*route.Body[wire.Provider], error) {
			return route.Respond(p.create(ctx, core.CallerOf(ctx), in.Organisation, in.Body))
		})
	huma.Register(api, route.Describe("get-provider", http.MethodGet, path, "Get an identity provider, and what to register at it", read, 200, 404),
		func(ctx context.Context, in *providerIn) (*httpapi.Versioned[wire.Provider], error) {
			row, err := p.load(ctx, core.CallerOf(ctx), in.Provider)
			return httpapi.AddVersion(row.describe(), err)
		})
	huma.Register(api, route.Describe("change-provider", http.MethodPut, path, "Replace the settings of an identity provider", write, 200, 400, 404, 409, 412),
		func(ctx context.Context, in *providerChange) (*route.Body[wire.Provider], error) {
			return route.Respond(p.change(ctx, core.CallerOf(ctx), in.Provider, in.Body, in.Precondition))
		})
	huma.Register(api, route.Describe("delete-provider", http.MethodDelete, path, "Delete an identity provider; its links remain", write, 204, 404),
		func(ctx context.Context, in *providerIn) (*route.Empty, error) {
			return nil, p.delete(ctx, core.CallerOf(ctx), in.Provider)
		})
	huma.Register(api, route.Describe("list-provider-presets", http.MethodGet, "/v1/provider-presets", "List the presets for vendors, with the steps at each provider", read, 200, 400, 404),
		func(ctx context.Context, in *presetsIn) (*route.Body[presets.ProviderPresets], error) {
			return route.Respond(listPresets(core.CallerOf(ctx), in))
		})
	huma.Register(api, route.Describe("list-provider-problems", http.MethodGet, path+"/problems", "List the last 20 sign-ins that were refused or lacked a detail", read, 200, 404),
		func(ctx context.Context, in *providerIn) (*route.Body[sso.SignInProblems], error) {
			return route.Respond(p.listProblems(ctx, core.CallerOf(ctx), in.Provider))
		})
	huma.Register(api, route.Describe("test-provider", http.MethodPost, path+"/test", "Check an identity provider without signing in", write, 200, 404),
		func(ctx context.Context, in *providerIn) (*route.Body[wire.ProviderReport], error) {
			return route.Respond(p.test(ctx, core.CallerOf(ctx), in.Provider))
		})
}

// findProvider returns a provider that the caller may see.
func findProvider(tx *store.Tx, c *core.Caller, provider string) (providerRow, error) {
	row, err := core.QueryOne(tx, selectProvider, scanProvider, provider)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return providerRow{}, err
	}
	if _, hidden := c.ResolveScope(row.organisation); err != nil || hidden != nil {
		return providerRow{}, core.NotFound("identity provider")
	}
	return row, nil
}

func (p *registry) load(ctx context.Context, c *core.Caller, provider string) (row providerRow, err error) {
	err = p.core.View(ctx, func(tx *store.Tx) (err error) {
		row, err = findProvider(tx, c, provider)
		if err == nil {
			row.confirmationCode, row.confirmationBasis, err = provenance.ReadProviderCode(tx, provider)
		}
		return err
	})
	return row, p.core.ReportError(ctx, err)
}

func (p *registry) list(ctx context.Context, c *core.Caller, organisation string) (out wire.Providers, err error) {
	if organisation, err = c.ResolveScope(organisation); err != nil {
		return out, err
	}
	err = p.core.View(ctx, func(tx *store.Tx) error {
		rows, err := store.All(tx, selectProviders, []any{organisation}, scanProvider)
		out.Providers = make([]wire.ProviderSummary, len(rows))
		for i, row := range rows {
			out.Providers[i] = wire.ProviderSummary{ID: row.id, SignInProvider: row.describeSignIn(), Enabled: row.settings.Enabled, MailDomains: row.settings.MailDomains}
			if err == nil {
				out.Providers[i].SubjectWarning, err = subjectRules{tx, row}.findWarning()
			}
		}
		return err
	})
	return out, p.core.ReportError(ctx, err)
}

func (p *registry) create(ctx context.Context, c *core.Caller, organisation string, settings wire.ProviderSettings) (out wire.Provider, err error) {
	if organisation, err = c.ResolveScope(organisation); err != nil {
		return out, err
	}
	return p.put(ctx, c, providerRow{id: id.New("p_"), organisation: organisation}, settings, "provider.create")
}

func (p *registry) change(ctx context.Context, c *core.Caller, provider string, settings wire.ProviderSettings, condition httpapi.Precondition) (wire.Provider, error) {
	old, err := p.load(ctx, c, provider)
	if err == nil {
		err = condition.Check(old.describe()) // put's transaction requires that old is still the stored revision
	}
	if err != nil {
		return wire.Provider{}, err
	}
	if (old.settings.SAML == nil) != (settings.SAML == nil) {
		return wire.Provider{}, problem.New(http.StatusBadRequest, "the protocol of a provider cannot change", "add another provider")
	}
	out, err := p.put(ctx, c, old, settings, "provider.change")
	if errors.Is(err, errSuperseded) && len(condition.IfMatch) > 0 {
		err = httpapi.RefuseStale()
	}
	return out, err
}

// put stores the successor of old, whose revision is 0 for a new provider.
func (p *registry) put(ctx context.Context, c *core.Caller, old providerRow, settings wire.ProviderSettings, event string) (out wire.Provider, err error) {
	row := old
	e := c.NewEntry(event, row.organisation, row.id)
	// The operator of an installation with several organisations decides which of them reach its network.
	if settings.PrivateNetwork && row.organisation != p.core.Name && !c.Roles().May(policy.Organisations) {
		return out, p.core.ReportError(ctx, core.Refuse(e, core.CauseRight+" reach private networks", problem.New(http.StatusForbidden, "only an operator can set privateNetwork", "")))
	}
	if settings.SAML != nil && settings.SAML.ConsumerBase != "" && row.organisation != p.core.Name {
		return out, core.BadRequest(errors.New("saml.consumerBase: only the first organisation can use the identity service's listener"))
	}
	if err := applyDefaults(&settings, old); err != nil {
		return out, core.BadRequest(err)
	}
	fetched := fetchesCertificates(settings)
	if row.issuer, err = normalizeProviderSettings(ctx, &settings, row.organisation == p.core.Name); err != nil {
		return out, problem.New(http.StatusBadRequest, err.Error(), sso.Failed("", err).Hint)
	}
	row.settings, row.revision = settings, old.revision+1
	if err := p.setSecret(&row, old); err != nil {
		return out, p.core.ReportError(ctx, err)
	}
	e.Object = fmt.Sprintf("%s: %s for %s (enabled %t, required %t)", row.id, row.issuer, strings.Join(settings.MailDomains, " "), settings.Enabled, settings.Required)
	err = p.core.Update(ctx, func(tx *store.Tx) error {
		if err := c.Reauthorize(tx, policy.Settings); err != nil {
			return err
		}
		if err := checkProviderConflicts(tx, row); err != nil {
			return err
		}
		if err := applySubjectSettings(tx, &row, old); err != nil {
			return err
		}
		if !row.onlyDisables(old) { // which every administrator can always do
			if err := checkProviderReferences(tx, row); err != nil {
				return err
			}
			if err := checkProviderAuthority(tx, c, row, e); err != nil {
				return err
			}
		}
		if err := row.save(tx); err != nil {
			return err
		}
		if row.issuer != old.issuer || row.settings.Claims.Groups != old.settings.Claims.Groups {
			if err := forgetGroupSource(tx, row.id); err != nil {
				return err
			}
		}
		if err := recordTrustChange(tx, row, old, fetched, p.core.Now()); err != nil {
			return err
		}
		if row.confirmationCode, row.confirmationBasis, err = provenance.ReadProviderCode(tx, row.id); err != nil {
			return err
		}
		return p.core.Record(tx, e)
	})
	return row.describe(), p.core.ReportError(ctx, err)
}

// setSecret moves the client secret out of the settings, or creates the SAML key.
func (p *registry) setSecret(row *providerRow, old providerRow) (err error) {
	var secret []byte
	switch oidc := row.settings.OIDC; {
	case oidc == nil && old.revision > 0:
		return nil
	case oidc == nil:
		if secret, row.certificate, err = sso.NewSAMLKey("Sotto SAML service provider", p.core.Now()); err != nil {
			return err
		}
	case oidc.ClientSecret == "" && old.issuer == row.issuer && old.settings.OIDC.ClientID == oidc.ClientID:
		return nil // a stored secret is never sent to another issuer
	default:
		secret, oidc.ClientSecret = []byte(oidc.ClientSecret), ""
	}
	row.secret = p.secrets.Wrap(providerSecretPurpose, row.id, secret)
	return nil
}

func (p providerRow) onlyDisables(old providerRow) bool {
	old.settings.Enabled = false
	before, _ := core.EncodeJSON(old.settings) // settings always marshal
	after, _ := core.EncodeJSON(p.settings)
	return before == after && p.secret == old.secret
}

func checkProviderConflicts(tx *store.Tx, row providerRow) error {
	conflict := func(hint, format string, args ...any) error {
		return problem.New(http.StatusConflict, fmt.Sprintf(format, args...), hint)
	}
	all, err := store.All(tx, selectProviders, []any{row.organisation}, scanProvider)
	if err != nil {
		return err
	}
	var stored int64
	for _, other := range all {
		switch shared := slices.IndexFunc(row.settings.MailDomains, func(d string) bool { return slices.Contains(other.settings.MailDomains, d) }); {
		case other.id == row.id:
			stored = other.revision
		case other.issuer == row.issuer:
			return conflict("add the mail domains to that provider", "the provider %q has this issuer already", other.settings.Name)
		case shared >= 0 && other.settings.Enabled && row.settings.Enabled:
			return conflict("disable one of them", "the provider %q serves %s already", other.settings.Name, row.settings.MailDomains[shared])
		}
	}
	switch {
	case stored != row.revision-1:
		return errSuperseded
	case stored == 0 && len(all) >= maxProviders:
		return conflict("", "an organisation can have %d identity providers", maxProviders)
	case row.settings.Enabled && row.settings.Required:
		if admins, err := accounts.ListLocalAdmins(tx, row.organisation); err != nil || len(admins) > 0 {
			return err
		}
		return conflict(localAdminHint, "required: no administrator has a password, so an outage of the provider would lock everyone out")
	}
	return nil
}

const localAdminHint = "give an administrator a password with `sotto ctl users reset`"

// checkProviderReferences checks that the mail domains and mapped groups are the organisation's.
func checkProviderReferences(tx *store.Tx, row providerRow) error {
	for _, domain := range row.settings.MailDomains {
		if o, err := core.FindOrganisationByMail(tx, domain); err != nil && !errors.Is(err, store.ErrNone) {
			return err
		} else if o.Domain != row.organisation {
			return problem.New(http.StatusBadRequest, "mailDomains: "+domain+" is not a mail domain of the organization", "add it to the organization first")
		}
	}
	return checkMappedGroups(tx, row)
}

func checkMappedGroups(tx *store.Tx, row providerRow) error {
	for _, m := range row.settings.Mappings {
		if organisation, err := groups.FindOrganisation(tx, m.Group); err != nil && !errors.Is(err, store.ErrNone) {
			return err
		} else if m.Group != "" && organisation != row.organisation {
			return problem.New(http.StatusBadRequest, fmt.Sprintf("mappings: no group has the ID %q", m.Group), "")
		}
	}
	return nil
}

// checkProviderAuthority requires the right to grant every role that the provider can grant or sign
// in to. The settings decide which keys are trusted, so an administrator who could edit them could
// sign in as a linked officer.
func checkProviderAuthority(tx *store.Tx, c *core.Caller, row providerRow, e core.Entry) error {
	linked, err := store.All(tx, selectLinkedRoles, []any{row.organisation, row.issuer}, core.ScanText)
	if err != nil {
		return err
	}
	roles := append(core.DecodeRoles(strings.Join(linked, " ")), row.mappedRoles()...)
	if role := c.Roles().MayGive(nil, roles); role != "" {
		return core.Refuse(e, core.CauseRight+core.Cause(" give "+string(role)), problem.New(http.StatusForbidden,
			fmt.Sprintf("the provider maps the role %s or signs in an account that has it, and you cannot grant that role", role), "ask an operator"))
	}
	return nil
}

func (p *registry) delete(ctx context.Context, c *core.Caller, provider string) error {
	return p.core.ReportError(ctx, p.core.Update(ctx, func(tx *store.Tx) error {
		if err := c.Reauthorize(tx, policy.Settings); err != nil {
			return err
		}
		row, err := findProvider(tx, c, provider)
		if err != nil {
			return err
		}
		// Or the next provider of this issuer would decide which claim the subjects are from.
		if err := (subjectRules{tx, row}).labelLinks(); err != nil {
			return err
		}
		if _, err := tx.Exec(deleteProvider, row.id); err != nil {
			return err
		}
		if err := forgetGroupSource(tx, row.id); err != nil {
			return err
		}
		p.connectors.entries.Delete(row.id)
		return p.core.Record(tx, c.NewEntry("provider.delete", row.organisation, row.id+": "+row.issuer))
	}))
}

func (p *registry) test(ctx context.Context, c *core.Caller, provider string) (out wire.ProviderReport, err error) {
	row, err := p.load(ctx, c, provider)
	if err != nil {
		return out, err
	}
	connector, err := p.connectors.create(row) // nothing cached
	if err != nil {
		return out, p.core.ReportError(ctx, err)
	}
	var requests []sso.Request
	for _, returnURL := range row.returnURLs() {
		requests = append(requests, sso.NewRequest(returnURL, "test"))
	}
	checks := connector.Diagnose(ctx, requests)
	err = p.core.Update(ctx, func(tx *store.Tx) error {
		all := slices.Clone(checks)
		if missing := new(problem.Problem); errors.As(checkMappedGroups(tx, row), &missing) {
			all = append(all, sso.Warning("mappings", "remove the mapping", "%s", missing.Detail))
		}
		admins, err := accounts.ListLocalAdmins(tx, row.organisation)
		if err != nil {
			return err
		}
		if len(admins) == 0 {
			all = append(all, sso.Warning("administrator", localAdminHint, "no administrator can sign in while the provider is unavailable"))
		}
		if warning, err := (subjectRules{tx, row}).findWarning(); err != nil {
			return err
		} else if warning != nil {
			all = append(all, *warning)
		}
		out = newProviderReport(row.id, all)
		return p.core.Record(tx, c.NewEntry("provider.test", row.organisation, row.id))
	})
	return out, p.core.ReportError(ctx, err)
}

func newProviderReport(provider string, checks []wire.ProviderCheck) wire.ProviderReport {
	failed := slices.ContainsFunc(checks, func(c wire.ProviderCheck) bool { return c.Status == wire.CheckFailed })
	return wire.ProviderReport{Provider: provider, OK: !failed, Checks: checks}
}
