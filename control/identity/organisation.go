package identity

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/store"
)

// addOrganisation makes an organisation that has no account yet.
func (s *Service) addOrganisation(tx *store.Tx, o wire.Organisation) (organisationRow, error) {
	text, err := marshal(policy.Default())
	if err != nil {
		return organisationRow{}, err
	}
	row := organisationRow{domain: o.Domain, name: o.Name, created: store.Micros(s.cfg.Now()), claim: id.New("o_"), policy: text}
	if _, err := tx.Exec(addOrganisation, row.domain, row.name, row.created, row.claim, row.policy); err != nil {
		return row, err
	}
	if err := s.setMail(tx, row.domain, o.MailDomains); err != nil {
		return row, err
	}
	return row, s.notify(tx, "", "")
}

// setMail replaces the mail domains of an organisation.
func (s *Service) setMail(tx *store.Tx, organisation string, domains []string) error {
	if _, err := tx.Exec(dropMail, organisation); err != nil {
		return err
	}
	for _, d := range domains {
		if d != anyDomain && !validDomain(d) {
			return bad(errors.New("mailDomains: " + d + " is not a lower-case domain name"))
		}
		var other string
		if err := tx.One(getMail, []any{d}, &other); err == nil {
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

// describe returns an organisation as the caller may see it, and whoever else sees the answer.
func (s *Service) describe(tx *store.Tx, c *caller, row organisationRow) (wire.Organisation, error) {
	out := wire.Organisation{Domain: row.domain, Name: row.name, Created: store.Time(row.created)}
	if row.claim != "" && !c.open && c.roles().May(policy.Organisations) {
		out.Claim = s.codes.of(claimCode, row.claim)
	}
	var err error
	out.MailDomains, err = mailDomains(tx, row.domain)
	return out, err
}

func mailDomains(tx *store.Tx, organisation string) ([]string, error) {
	out, err := store.All(tx, mailOf, []any{organisation}, scanText)
	slices.Sort(out) // databases sort in other ways
	return out, err
}

func (s *Service) organisations(ctx context.Context, c *caller) ([]wire.Organisation, error) {
	var out []wire.Organisation
	err := s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		out = []wire.Organisation{}
		all, err := store.All(tx, allOrganisations, nil, scanOrganisation)
		if err != nil {
			return err
		}
		for _, row := range all {
			if row.domain != c.account.organisation && !c.roles().May(policy.Organisations) {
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
	return out, s.answer(ctx, err)
}

// organisation returns one that the caller may see.
func (s *Service) organisation(ctx context.Context, c *caller, domain string) (out wire.Organisation, err error) {
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		row, err := s.visible(tx, c, domain)
		if err == nil {
			out, err = s.describe(tx, c, row)
		}
		return err
	})
	return out, s.answer(ctx, err)
}

func (s *Service) visible(tx *store.Tx, c *caller, domain string) (organisationRow, error) {
	domain, err := s.scope(c, domain)
	if err != nil {
		return organisationRow{}, err
	}
	row, err := organisationOf(tx, domain)
	if errors.Is(err, store.ErrNone) {
		err = notThere("organisation")
	}
	return row, err
}

func (s *Service) createOrganisation(ctx context.Context, c *caller, o wire.Organisation, key string) (wire.Organisation, error) {
	name, err := label(o.Name)
	switch {
	case err != nil:
		return o, bad(errors.New("name: " + err.Error()))
	case !validDomain(o.Domain):
		return o, bad(errors.New("domain: want a domain name in lower case"))
	}
	o.Name = name
	if !slices.Contains(o.MailDomains, o.Domain) {
		o.MailDomains = append(o.MailDomains, o.Domain)
	}
	if _, err := once(ctx, s, c, key, o, func(tx *store.Tx) (struct{}, error) {
		if err := s.still(tx, c, policy.Organisations); err != nil {
			return struct{}{}, err
		}
		if _, err := organisationOf(tx, o.Domain); err == nil {
			return struct{}{}, problem.New(http.StatusConflict, "an organisation with this domain already exists", "")
		} else if !errors.Is(err, store.ErrNone) {
			return struct{}{}, err
		}
		if _, err := s.addOrganisation(tx, o); err != nil {
			return struct{}{}, err
		}
		return struct{}{}, s.record(tx, c.entry("organisation.create", o.Domain, o.Domain))
	}); err != nil {
		return o, s.answer(ctx, err)
	}
	return s.organisation(ctx, c, o.Domain)
}

func (s *Service) setOrganisation(ctx context.Context, c *caller, domain, name string, mail []string) (wire.Organisation, error) {
	name, err := label(name)
	if err != nil {
		return wire.Organisation{}, bad(errors.New("name: " + err.Error()))
	}
	err = s.update(ctx, func(tx *store.Tx) error {
		if err := s.still(tx, c, policy.Settings); err != nil {
			return err
		}
		row, err := s.visible(tx, c, domain)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(renameOrg, name, row.domain); err != nil {
			return err
		}
		e := c.entry("organisation.change", row.domain, row.domain)
		was, err := mailDomains(tx, row.domain)
		if err != nil {
			return err
		}
		slices.Sort(mail)
		mail = slices.Compact(mail)
		if !slices.Equal(was, mail) {
			// Where several live in one house, its operator sees to it that nobody takes the address of another.
			if row.domain != s.cfg.Name && !c.roles().May(policy.Organisations) {
				return refuse(e, CauseRight+" change mail domains", forbidden())
			}
			if err := s.setMail(tx, row.domain, mail); err != nil {
				return err
			}
		}
		return s.record(tx, e)
	})
	if err != nil {
		return wire.Organisation{}, s.answer(ctx, err)
	}
	return s.organisation(ctx, c, domain)
}

func (s *Service) policy(ctx context.Context, c *caller, domain string) (out policy.Policy, err error) {
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		row, err := s.visible(tx, c, domain)
		if err == nil {
			out, err = policyOf(row.policy)
		}
		return err
	})
	return out, s.answer(ctx, err)
}

func (s *Service) setPolicy(ctx context.Context, c *caller, domain string, p policy.Policy) error {
	if err := p.Check(); err != nil {
		return bad(err)
	}
	text, err := marshal(p)
	if err != nil {
		return s.answer(ctx, err)
	}
	return s.answer(ctx, s.update(ctx, func(tx *store.Tx) error {
		if err := s.still(tx, c, policy.Settings); err != nil {
			return err
		}
		row, err := s.visible(tx, c, domain)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(setPolicy, text, row.domain); err != nil {
			return err
		}
		if err := s.notify(tx, "", ""); err != nil {
			return err
		}
		return s.record(tx, c.entry("policy.change", row.domain, text))
	}))
}

// Claim returns the code for the first account of the service's own organisation; "" when it has one.
func (s *Service) Claim(ctx context.Context) (string, error) {
	o, err := s.organisation(ctx, &caller{operator: true}, s.cfg.Name)
	return o.Claim, err
}
