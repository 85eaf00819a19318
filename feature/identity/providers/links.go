package providers

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const causeLinkedElsewhere core.Cause = "subject or account is linked already"

var (
	selectLinkedAccount = core.Domain.Query(`SELECT ` + core.AccountColumns + ` FROM id_account WHERE id = (SELECT account FROM id_link WHERE organisation = ? AND issuer = ? AND subject = ?)`)
	selectLinks         = core.Domain.Query(`SELECT coalesce(p.id, ''), l.issuer, l.subject, l.created FROM id_link l
		LEFT JOIN id_provider p ON p.issuer = l.issuer AND p.organisation = l.organisation WHERE l.account = ? ORDER BY l.issuer`)
	insertLink = core.Domain.Query(`INSERT INTO id_link (organisation, issuer, subject, account, created, claim) VALUES (?, ?, ?, ?, ?, ?)`)
	deleteLink = core.Domain.Query(`DELETE FROM id_link WHERE account = ? AND issuer = ?`)
)

var (
	countPasswordlessLinks = core.Domain.Query(`SELECT count(*) FROM id_link l JOIN id_provider p ON p.issuer = l.issuer AND p.organisation = l.organisation
		WHERE l.account = ? AND p.id = ? AND l.subject = ? AND NOT EXISTS (SELECT 1 FROM id_password WHERE account = l.account)`)
	dropAccountLinks = core.Domain.Query(`DELETE FROM id_link WHERE account = ?`)
)

func readLinks(tx *store.Tx, account string) ([]wire.Link, error) {
	links, err := store.All(tx, selectLinks, []any{account}, func(r store.Row) (l wire.Link, err error) {
		var created int64
		err = r.Scan(&l.Provider, &l.Issuer, &l.Subject, &created)
		l.Created = store.Time(created)
		return l, err
	})
	return append([]wire.Link{}, links...), err
}

// IsPasswordlessLink reports whether an account has no password and is linked to a subject of a provider.
func IsPasswordlessLink(tx *store.Tx, account, provider, subject string) (bool, error) {
	var links int
	err := tx.One(countPasswordlessLinks, []any{account, provider, subject}, &links)
	return links > 0, err
}

// addLink links an account to a subject and audits it. It never replaces a link.
func addLink(tx *store.Tx, s *core.Core, p providerRow, account, claim, subject string, e core.Entry) (wire.Link, error) {
	e.Event, e.Object = "account.link", fmt.Sprintf("%s: %s, subject %q", account, p.issuer, subject)
	conflict := core.Refuse(e, causeLinkedElsewhere, problem.Coded(http.StatusConflict, wire.CodeSSOLinkRefused,
		"the account is linked to another subject, or the subject to another account", "an administrator can remove that link"))
	links, err := readLinks(tx, account)
	if err != nil {
		return wire.Link{}, err
	}
	for _, l := range links {
		if l.Issuer == p.issuer && l.Subject == subject {
			return l, nil
		} else if l.Issuer == p.issuer {
			return wire.Link{}, conflict
		}
	}
	if _, err := core.QueryOne(tx, selectLinkedAccount, core.ScanAccount, p.organisation, p.issuer, subject); err == nil {
		return wire.Link{}, conflict
	} else if !errors.Is(err, store.ErrNone) {
		return wire.Link{}, err
	}
	if err := provenance.MoveLink(tx, provenance.Link{Account: account, Provider: p.id, Issuer: p.issuer, Subject: subject}, subject); err != nil {
		return wire.Link{}, err
	}
	now := store.Micros(s.Now())
	if _, err := tx.Exec(insertLink, p.organisation, p.issuer, subject, account, now, claim); err != nil {
		return wire.Link{}, err
	}
	return wire.Link{Provider: p.id, Issuer: p.issuer, Subject: subject, Created: store.Time(now)}, s.Record(tx, e)
}

// linkAdmin administers the links between accounts and the subjects of identity providers.
type linkAdmin struct {
	core     *core.Core
	sessions *devices.Sessions
}

type (
	userLink struct {
		User     string `path:"user" maxLength:"64"`
		Provider string `path:"provider" pattern:"^[A-Za-z0-9_-]{1,64}$"`
	}
	newLinkIn struct {
		User     string `path:"user" maxLength:"64"`
		Provider string `path:"provider" pattern:"^[A-Za-z0-9_-]{1,64}$"`
		Body     wire.NewLink
	}
)

func (l *linkAdmin) register(api huma.API) {
	const path = "/v1/users/{user}/links/{provider}"
	write := route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts, Secret: true}
	huma.Register(api, route.Describe("my-links", http.MethodGet, "/v1/me/links", "List your links to identity providers", route.Needs{Level: route.SignedIn}, 200),
		func(ctx context.Context, _ *route.Empty) (*route.Body[wire.Links], error) {
			c := core.CallerOf(ctx)
			return route.Respond(l.list(ctx, c, c.Account.ID))
		})
	huma.Register(api, route.Describe("list-user-links", http.MethodGet, "/v1/users/{user}/links", "List a user's links to identity providers", route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, 200, 404),
		func(ctx context.Context, in *route.UserPath) (*route.Body[wire.Links], error) {
			return route.Respond(l.list(ctx, core.CallerOf(ctx), in.User))
		})
	huma.Register(api, route.Describe("link-user", http.MethodPut, path, "Link an account to a subject of an identity provider", write, 200, 400, 404, 409),
		func(ctx context.Context, in *newLinkIn) (*route.Body[wire.Link], error) {
			return route.Respond(l.add(ctx, core.CallerOf(ctx), in))
		})
	huma.Register(api, route.Describe("unlink-user", http.MethodDelete, path, "Remove a link and sign out the user's devices", write, 204, 404),
		func(ctx context.Context, in *userLink) (*route.Empty, error) {
			return nil, l.remove(ctx, core.CallerOf(ctx), in)
		})
}

func (l *linkAdmin) list(ctx context.Context, c *core.Caller, account string) (out wire.Links, err error) {
	err = l.core.View(ctx, func(tx *store.Tx) (err error) {
		a, err := c.FindAccount(tx, account)
		if err != nil {
			return err
		}
		passwords, err := accounts.ReadPasswordSources(tx, a)
		if err != nil {
			return err
		}
		out.HasPassword, out.DirectoryPassword = passwords.Local, passwords.Directory
		out.Links, err = readLinks(tx, account)
		return err
	})
	return out, l.core.ReportError(ctx, err)
}

// change runs f if the caller could also reset the account's password, which gives the same access as a link.
func (l *linkAdmin) change(ctx context.Context, c *core.Caller, account, provider, event string, f func(*store.Tx, providerRow, core.Entry) error) error {
	return l.core.ReportError(ctx, l.core.Update(ctx, func(tx *store.Tx) error {
		if err := c.Reauthorize(tx, policy.Accounts); err != nil {
			return err
		}
		a, err := c.FindAccount(tx, account)
		if err != nil {
			return err
		}
		p, err := findProvider(tx, c, provider)
		switch {
		case err != nil:
			return err
		case p.organisation != a.Organisation:
			return core.NotFound("identity provider")
		case core.IsBot(a.ID):
			return core.ErrBotCredentials()
		}
		e := c.NewEntry(event, a.Organisation, a.ID+": "+p.issuer)
		if err := c.CheckAuthority(a, e); err != nil {
			return err
		}
		return f(tx, p, e)
	}))
}

func (l *linkAdmin) add(ctx context.Context, c *core.Caller, in *newLinkIn) (out wire.Link, err error) {
	if strings.ContainsRune(in.Body.Subject, 0) {
		return out, core.BadRequest(errors.New("subject: contains a NUL character"))
	}
	err = l.change(ctx, c, in.User, in.Provider, "account.link", func(tx *store.Tx, p providerRow, e core.Entry) (err error) {
		out, err = addLink(tx, l.core, p, in.User, "", in.Body.Subject, e)
		return err
	})
	return out, err
}

func (l *linkAdmin) remove(ctx context.Context, c *core.Caller, in *userLink) error {
	return l.change(ctx, c, in.User, in.Provider, "account.unlink", func(tx *store.Tx, p providerRow, e core.Entry) error {
		if removed, err := tx.Exec(deleteLink, in.User, p.issuer); err != nil {
			return err
		} else if removed == 0 {
			return core.NotFound("link")
		}
		if err := provenance.ForgetLink(tx, in.User, p.issuer); err != nil {
			return err
		}
		if err := devices.KeepConfirmers(tx, in.User, l.core.Now(), func() error { return l.sessions.SignOutAll(tx, in.User, "") }); err != nil {
			return err
		}
		return l.core.Record(tx, e)
	})
}
