package admin

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// InOrganization is the input of an operation on an organization.
type InOrganization struct {
	Organization string `query:"organization" maxLength:"253" doc:"Domain of the organization; by default that of the identity service."`
}

type organizationWith[T any] struct {
	httpapi.Precondition
	InOrganization
	Body T
}

// ResolveOrganization returns the domain that a request means.
func (a *API) ResolveOrganization(in InOrganization) (string, error) {
	switch {
	case in.Organization == "" || in.Organization == a.cfg.Organization:
		return a.cfg.Organization, nil
	case !a.cfg.IsOrganization(in.Organization):
		return "", problem.New(http.StatusNotFound, "no such organization: "+in.Organization, "sotto ctl organisations lists them")
	}
	return in.Organization, nil
}

// RegisterSettings serves a section at /settings/NAME, and so in sotto ctl messaging settings. The
// activity record of a change shows the values, so a section must hold no secret.
func RegisterSettings[T any](a *API, section settings.Section[T]) {
	a.sections[section.Name] = func(tx *store.Tx, domain string) (any, error) { return section.Read(tx, domain) }
	path := "/settings/" + section.Name
	Register(a, adminaccess.MessagingRead, "get-messaging-"+section.Name, http.MethodGet, path, "Get "+section.Summary,
		func(ctx context.Context, in *InOrganization) (*httpapi.Versioned[T], error) {
			domain, err := a.ResolveOrganization(*in)
			if err != nil {
				return nil, err
			}
			var value T
			err = a.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
				value, err = section.Read(tx, domain)
				return err
			})
			return httpapi.AddVersion(value, err)
		})
	Register(a, adminaccess.MessagingWrite, "set-messaging-"+section.Name, http.MethodPut, path, "Replace "+section.Summary,
		func(ctx context.Context, in *organizationWith[T]) (*Body[T], error) {
			domain, err := a.ResolveOrganization(in.InOrganization)
			if err != nil {
				return nil, err
			}
			encoded, _ := json.Marshal(in.Body) // it was decoded from JSON
			adminaccess.SetObject(ctx, domain+" "+string(encoded))
			if err := checkNewAccounts(ctx, a.cfg, section, domain, in.Body); err != nil {
				return nil, err
			}
			out := &Body[T]{}
			err = a.cfg.Database.Update(ctx, func(tx *store.Tx) error {
				was, err := section.Read(tx, domain)
				if err == nil {
					err = in.Check(was)
				}
				if err != nil {
					return err
				}
				if err = section.Write(tx, domain, in.Body); err == nil {
					out.Body, err = section.Read(tx, domain)
					adminaccess.SetObject(ctx, domain+" "+httpapi.DescribeChange(was, out.Body))
				}
				return err
			})
			if err == nil && section.AfterChange != nil {
				section.AfterChange(ctx)
			}
			return out, err
		})
}

// checkNewAccounts skips the accounts of the stored value, so that they cannot block another change.
func checkNewAccounts[T any](ctx context.Context, cfg Config, section settings.Section[T], domain string, value T) error {
	if section.ListAccounts == nil {
		return nil
	}
	var stored []string
	if err := cfg.Database.View(ctx, func(tx *store.Tx) error {
		previous, err := section.Read(tx, domain)
		stored = section.ListAccounts(previous)
		return err
	}); err != nil {
		return err
	}
	return cfg.CheckAccounts(ctx, slices.DeleteFunc(section.ListAccounts(value), func(account string) bool { return slices.Contains(stored, account) }))
}

func (a *API) listSettings(ctx context.Context, in *InOrganization) (*Body[map[string]any], error) {
	domain, err := a.ResolveOrganization(*in)
	if err != nil {
		return nil, err
	}
	out := &Body[map[string]any]{map[string]any{}}
	return out, a.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		for name, read := range a.sections {
			if out.Body[name], err = read(tx, domain); err != nil {
				return err
			}
		}
		return nil
	})
}
