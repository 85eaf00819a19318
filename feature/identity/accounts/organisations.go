package accounts

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	addOrganisation   = core.Domain.Query(`INSERT INTO id_organisation (` + core.OrganisationColumns + `) VALUES (?, ?, ?, ?, ?)`)
	renameOrg         = core.Domain.Query(`UPDATE id_organisation SET name = ? WHERE domain = ?`)
	setPolicy         = core.Domain.Query(`UPDATE id_organisation SET policy = ? WHERE domain = ?`)
	clearClaim        = core.Domain.Query(`UPDATE id_organisation SET claim = '' WHERE domain = ?`)
	mailOf            = core.Domain.Query(`SELECT domain FROM id_mail WHERE organisation = ? ORDER BY domain`)
	addMail           = core.Domain.Query(`INSERT INTO id_mail (domain, organisation) VALUES (?, ?)`)
	dropMail          = core.Domain.Query(`DELETE FROM id_mail WHERE organisation = ?`)
	dropOrganisation  = core.Domain.Query(`DELETE FROM id_organisation WHERE domain = ?`)
	enableWhiteboards = core.Domain.Query(`INSERT INTO id_organisation_feature (subject, feature, enabled)
		SELECT domain, '` + featureswitch.Whiteboard + `', TRUE FROM id_organisation WHERE (SELECT count(*) FROM id_organisation) = 1`)
	countAccountsIfExists = core.Domain.Query(`SELECT count(*) FROM id_account WHERE EXISTS (SELECT 1 FROM id_organisation WHERE domain = ?)`)
)

type (
	domainIn struct {
		Domain string `path:"domain" maxLength:"253"`
	}
	newOrganisationIn struct {
		Key  string `header:"Idempotency-Key" maxLength:"64"`
		Body wire.NewOrganisation
	}
	organisationChange struct {
		httpapi.Precondition
		Domain string `path:"domain" maxLength:"253"`
		Body   wire.OrganisationChange
	}
	policyIn struct {
		httpapi.Precondition
		Domain string `path:"domain" maxLength:"253"`
		Body   policy.Policy
	}
)

// Organisations serves the operations on organisations and their policies.
type Organisations struct {
	core  *core.Core
	codes *Codes
}

// NewOrganisations returns the operations on organisations.
func NewOrganisations(core *core.Core, codes *Codes) *Organisations {
	return &Organisations{core: core, codes: codes}
}

// Register adds the operations to the API.
func (s *Organisations) Register(api huma.API) {
	all := route.Needs{Level: route.SignedInOrOperator}
	huma.Register(api, route.Describe("list-organisations", http.MethodGet, "/v1/organisations", "List the organisations visible to you", all, 200),
		func(ctx context.Context, _ *route.Empty) (*route.Body[wire.Organisations], error) {
			list, err := s.list(ctx, core.CallerOf(ctx))
			return route.Respond(wire.Organisations{Organisations: list}, err)
		})
	huma.Register(api, route.Describe("create-organisation", http.MethodPost, "/v1/organisations", "Create an organisation", route.Needs{Level: route.SignedInOrOperator, Right: policy.Organisations, Secret: true}, 201, 400, 409),
		func(ctx context.Context, in *newOrganisationIn) (*route.Body[wire.Organisation], error) {
			o := wire.Organisation{Domain: in.Body.Domain, Name: in.Body.Name, MailDomains: in.Body.MailDomains}
			return route.Respond(s.create(ctx, core.CallerOf(ctx), o, in.Key))
		})
	huma.Register(api, route.Describe("get-organisation", http.MethodGet, "/v1/organisations/{domain}", "Get an organisation", all, 200, 404),
		func(ctx context.Context, in *domainIn) (*httpapi.Versioned[wire.Organisation], error) {
			return httpapi.AddVersion(s.get(ctx, core.CallerOf(ctx), in.Domain))
		})
	huma.Register(api, route.Describe("change-organisation", http.MethodPut, "/v1/organisations/{domain}", "Update an organisation", route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings}, 200, 400, 404, 409, 412),
		func(ctx context.Context, in *organisationChange) (*route.Body[wire.Organisation], error) {
			return route.Respond(s.update(ctx, core.CallerOf(ctx), in.Domain, in.Body.Name, in.Body.MailDomains, in.Precondition))
		})
	huma.Register(api, route.Describe("get-policy", http.MethodGet, "/v1/policies/{domain}", "Get an organisation's policy", all, 200, 404),
		func(ctx context.Context, in *domainIn) (*httpapi.Versioned[policy.Policy], error) {
			return httpapi.AddVersion(s.getPolicy(ctx, core.CallerOf(ctx), in.Domain))
		})
	huma.Register(api, route.Describe("change-policy", http.MethodPut, "/v1/policies/{domain}", "Update an organisation's policy", route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings}, 200, 400, 404, 412),
		func(ctx context.Context, in *policyIn) (*route.Body[policy.Policy], error) {
			return route.Respond(in.Body, s.updatePolicy(ctx, core.CallerOf(ctx), in.Domain, in.Body, in.Precondition))
		})
}

// EnsureFirst creates the organisation that has the name of the service, unless it exists. The
// organisation localhost accepts addresses of any domain.
func (s *Organisations) EnsureFirst(ctx context.Context) error {
	name := s.core.Name
	return s.core.Update(ctx, func(tx *store.Tx) error {
		if _, err := core.FindOrganisation(tx, name); !errors.Is(err, store.ErrNone) {
			return err
		}
		mail := []string{name}
		if name == "localhost" {
			mail = append(mail, core.AnyDomain)
		}
		if _, err := s.insert(tx, wire.Organisation{Domain: name, Name: name, MailDomains: mail}); err != nil {
			return err
		}
		// A new installation stores the switch, because an absent one means off in existing ones.
		if _, err := tx.Exec(enableWhiteboards); err != nil {
			return err
		}
		return s.core.Record(tx, core.Entry{Organisation: name, Event: "organisation.create", Object: name, Actor: "first start"})
	})
}

// ReadClaimCode returns the code for the first account of the first organisation, or "" if it has one.
func (s *Organisations) ReadClaimCode(ctx context.Context) (string, error) {
	o, err := s.get(ctx, core.NewOperator(s.core.Name), s.core.Name)
	return o.Claim, err
}

// insert stores an organisation that has no account yet.
func (s *Organisations) insert(tx *store.Tx, o wire.Organisation) (core.Organisation, error) {
	text, err := core.EncodeJSON(policy.Default())
	if err != nil {
		return core.Organisation{}, err
	}
	row := core.Organisation{Domain: o.Domain, Name: o.Name, Created: store.Micros(s.core.Now()), Claim: id.New("o_"), Policy: text}
	if _, err := tx.Exec(addOrganisation, row.Domain, row.Name, row.Created, row.Claim, row.Policy); err != nil {
		return row, err
	}
	if err := replaceMailDomains(tx, row.Domain, o.MailDomains); err != nil {
		return row, err
	}
	return row, s.core.PublishChange(tx, "", "")
}

// describe returns an organisation, with its claim code only for an operator and on a protected
// transport.
func (s *Organisations) describe(tx *store.Tx, c *core.Caller, row core.Organisation) (wire.Organisation, error) {
	out := wire.Organisation{Domain: row.Domain, Name: row.Name, Created: store.Time(row.Created)}
	if row.Claim != "" && !c.Transport.Unprotected && c.Roles().May(policy.Organisations) {
		out.Claim = s.codes.Format(ClaimCode, row.Claim)
	}
	var err error
	out.MailDomains, err = listMailDomains(tx, row.Domain)
	return out, err
}

func (s *Organisations) list(ctx context.Context, c *core.Caller) ([]wire.Organisation, error) {
	var out []wire.Organisation
	err := s.core.View(ctx, func(tx *store.Tx) error {
		out = []wire.Organisation{}
		all, err := core.ListOrganisations(tx)
		if err != nil {
			return err
		}
		for _, row := range all {
			if row.Domain != c.Account.Organisation && !c.Roles().May(policy.Organisations) {
				continue
			}
			o, err := s.describe(tx, c, row)
			if err != nil {
				return err
			}
			out = append(out, o)
		}
		return nil
	})
	return out, s.core.ReportError(ctx, err)
}

// get returns an organisation that the caller may see.
func (s *Organisations) get(ctx context.Context, c *core.Caller, domain string) (out wire.Organisation, err error) {
	err = s.core.View(ctx, func(tx *store.Tx) error {
		row, err := findVisibleOrganisation(tx, c, domain)
		if err == nil {
			out, err = s.describe(tx, c, row)
		}
		return err
	})
	return out, s.core.ReportError(ctx, err)
}

func (s *Organisations) create(ctx context.Context, c *core.Caller, o wire.Organisation, key string) (wire.Organisation, error) {
	name, err := input.ParseName(o.Name)
	switch {
	case err != nil:
		return o, core.BadRequest(errors.New("name: " + err.Error()))
	case !input.IsDomain(o.Domain):
		return o, core.BadRequest(errors.New("domain: want a domain name in lower case"))
	}
	o.Name = name
	if !slices.Contains(o.MailDomains, o.Domain) {
		o.MailDomains = append(o.MailDomains, o.Domain)
	}
	if _, err := core.UpdateOnce(ctx, s.core, c, key, o, func(tx *store.Tx) (struct{}, error) {
		if err := c.Reauthorize(tx, policy.Organisations); err != nil {
			return struct{}{}, err
		}
		if _, err := core.FindOrganisation(tx, o.Domain); err == nil {
			return struct{}{}, problem.New(http.StatusConflict, "an organisation with this domain already exists", "")
		} else if !errors.Is(err, store.ErrNone) {
			return struct{}{}, err
		}
		if _, err := s.insert(tx, o); err != nil {
			return struct{}{}, err
		}
		return struct{}{}, s.core.Record(tx, c.NewEntry("organisation.create", o.Domain, o.Domain))
	}); err != nil {
		return o, s.core.ReportError(ctx, err)
	}
	return s.get(ctx, c, o.Domain)
}

func (s *Organisations) update(ctx context.Context, c *core.Caller, domain, name string, mail []string, condition httpapi.Precondition) (wire.Organisation, error) {
	name, err := input.ParseName(name)
	if err != nil {
		return wire.Organisation{}, core.BadRequest(errors.New("name: " + err.Error()))
	}
	err = s.core.Update(ctx, func(tx *store.Tx) error {
		if err := c.Reauthorize(tx, policy.Settings); err != nil {
			return err
		}
		row, err := findVisibleOrganisation(tx, c, domain)
		if err != nil {
			return err
		}
		if err := httpapi.CheckRead(condition, func() (wire.Organisation, error) { return s.describe(tx, c, row) }); err != nil {
			return err
		}
		if _, err := tx.Exec(renameOrg, name, row.Domain); err != nil {
			return err
		}
		e := c.NewEntry("organisation.change", row.Domain, row.Domain)
		was, err := listMailDomains(tx, row.Domain)
		if err != nil {
			return err
		}
		slices.Sort(mail)
		mail = slices.Compact(mail)
		if !slices.Equal(was, mail) {
			// With several organisations, the operator ensures that none takes another's mail domain.
			if row.Domain != s.core.Name && !c.Roles().May(policy.Organisations) {
				return core.Refuse(e, core.CauseRight+" change mail domains", core.Forbidden())
			}
			if err := replaceMailDomains(tx, row.Domain, mail); err != nil {
				return err
			}
		}
		return s.core.Record(tx, e)
	})
	if err != nil {
		return wire.Organisation{}, s.core.ReportError(ctx, err)
	}
	return s.get(ctx, c, domain)
}

func (s *Organisations) getPolicy(ctx context.Context, c *core.Caller, domain string) (out policy.Policy, err error) {
	err = s.core.View(ctx, func(tx *store.Tx) error {
		row, err := findVisibleOrganisation(tx, c, domain)
		if err == nil {
			out, err = core.ParsePolicy(row.Policy)
		}
		return err
	})
	return out, s.core.ReportError(ctx, err)
}

func (s *Organisations) updatePolicy(ctx context.Context, c *core.Caller, domain string, p policy.Policy, condition httpapi.Precondition) error {
	if err := p.Check(); err != nil {
		return core.BadRequest(err)
	}
	text, err := core.EncodeJSON(p)
	if err != nil {
		return s.core.ReportError(ctx, err)
	}
	return s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error {
		if err := c.Reauthorize(tx, policy.Settings); err != nil {
			return err
		}
		row, err := findVisibleOrganisation(tx, c, domain)
		if err != nil {
			return err
		}
		was, err := core.ParsePolicy(row.Policy)
		if err != nil {
			return err
		}
		if err := condition.Check(was); err != nil {
			return err
		}
		if _, err := tx.Exec(setPolicy, text, row.Domain); err != nil {
			return err
		}
		if err := s.core.PublishChange(tx, "", ""); err != nil {
			return err
		}
		return s.core.Record(tx, c.NewEntry("policy.change", row.Domain, httpapi.DescribeChange(was, p)))
	}))
}

func findVisibleOrganisation(tx *store.Tx, c *core.Caller, domain string) (core.Organisation, error) {
	domain, err := c.ResolveScope(domain)
	if err != nil {
		return core.Organisation{}, err
	}
	row, err := core.FindOrganisation(tx, domain)
	if errors.Is(err, store.ErrNone) {
		err = core.NotFound("organisation")
	}
	return row, err
}

func listMailDomains(tx *store.Tx, organisation string) ([]string, error) {
	out, err := store.All(tx, mailOf, []any{organisation}, core.ScanText)
	slices.Sort(out) // the collations of databases differ
	return out, err
}

// replaceMailDomains replaces the mail domains of an organisation.
func replaceMailDomains(tx *store.Tx, organisation string, domains []string) error {
	if _, err := tx.Exec(dropMail, organisation); err != nil {
		return err
	}
	for _, d := range domains {
		if d != core.AnyDomain && !input.IsDomain(d) {
			return core.BadRequest(errors.New("mailDomains: " + d + " is not a lower-case domain name"))
		}
		if _, err := core.FindMailDomainOwner(tx, d); err == nil {
			return problem.New(http.StatusConflict, "another organisation has the mail domain "+d, "")
		} else if !errors.Is(err, store.ErrNone) {
			return err
		}
		if _, err := tx.Exec(addMail, d, organisation); err != nil {
			return err
		}
	}
	return nil
}

// CountIfServed returns the number of accounts in all organisations, or 0 if the named one does not exist.
func CountIfServed(tx *store.Tx, organisation string) (n int, err error) {
	err = tx.One(countAccountsIfExists, []any{organisation}, &n)
	return n, err
}

// DeleteOrganisation deletes an organisation without accounts, with its codes and mail domains.
func DeleteOrganisation(tx *store.Tx, organisation string) error {
	for _, query := range []store.Query{dropOrganisationCodes, dropMail, dropOrganisation} {
		if _, err := tx.Exec(query, organisation); err != nil {
			return err
		}
	}
	return nil
}
