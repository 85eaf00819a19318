package identity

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
	"github.com/sotto-edge/sotto/internal/store"
)

const causeLinkedElsewhere Cause = "subject or account is linked already"

var (
	selectLinkedAccount = Domain.Query(`SELECT ` + accountColumns + ` FROM id_account WHERE id = (SELECT account FROM id_link WHERE organisation = ? AND issuer = ? AND subject = ?)`)
	selectLinks         = Domain.Query(`SELECT coalesce(p.id, ''), l.issuer, l.subject, l.created FROM id_link l
		LEFT JOIN id_provider p ON p.issuer = l.issuer AND p.organisation = l.organisation WHERE l.account = ? ORDER BY l.issuer`)
	insertLink = Domain.Query(`INSERT INTO id_link (organisation, issuer, subject, account, created) VALUES (?, ?, ?, ?, ?)`)
	deleteLink = Domain.Query(`DELETE FROM id_link WHERE account = ? AND issuer = ?`)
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

// addLink links an account to a subject and audits it. It never replaces a link.
func addLink(tx *store.Tx, s *Service, p providerRow, account, subject string, e entry) (wire.Link, error) {
	e.Event, e.Object = "account.link", fmt.Sprintf("%s: %s, subject %q", account, p.issuer, subject)
	conflict := refuse(e, causeLinkedElsewhere, problem.Coded(http.StatusConflict, wire.CodeSSOLinkRefused,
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
	if _, err := one(tx, selectLinkedAccount, scanAccount, p.organisation, p.issuer, subject); err == nil {
		return wire.Link{}, conflict
	} else if !errors.Is(err, store.ErrNone) {
		return wire.Link{}, err
	}
	now := store.Micros(s.cfg.Now())
	if _, err := tx.Exec(insertLink, p.organisation, p.issuer, subject, account, now); err != nil {
		return wire.Link{}, err
	}
	return wire.Link{Provider: p.id, Issuer: p.issuer, Subject: subject, Created: store.Time(now)}, s.record(tx, e)
}

// ssoLinks administers the links between accounts and the subjects of identity providers.
type ssoLinks struct {
	service   *Service
	providers providers
}

type (
	userLink struct {
		User     string `path:"user" maxLength:"64"`
		Provider string `path:"provider" pattern:"^[A-Za-z0-9_-]{1,64}$"`
	}
	makeLink struct {
		User     string `path:"user" maxLength:"64"`
		Provider string `path:"provider" pattern:"^[A-Za-z0-9_-]{1,64}$"`
		Body     wire.NewLink
	}
)

func (l ssoLinks) register(api huma.API) {
	const path = "/v1/users/{user}/links/{provider}"
	write := needs{level: administers, right: policy.Accounts, secret: true}
	huma.Register(api, operation("my-links", http.MethodGet, "/v1/me/links", "List your links to identity providers", needs{level: signedIn}, 200),
		func(ctx context.Context, _ *nothing) (*body[wire.Links], error) {
			return give(l.list(ctx, who(ctx).account.id))
		})
	huma.Register(api, operation("list-user-links", http.MethodGet, "/v1/users/{user}/links", "List a user's links to identity providers", needs{level: administers, right: policy.SeeAccounts}, 200, 404),
		func(ctx context.Context, in *userIn) (*body[wire.Links], error) { return give(l.list(ctx, in.User)) })
	huma.Register(api, operation("link-user", http.MethodPut, path, "Link an account to a subject of an identity provider", write, 200, 400, 404, 409),
		func(ctx context.Context, in *makeLink) (*body[wire.Link], error) { return give(l.add(ctx, in)) })
	huma.Register(api, operation("unlink-user", http.MethodDelete, path, "Remove a link and sign out the user's devices", write, 204, 404),
		func(ctx context.Context, in *userLink) (*nothing, error) { return nil, l.remove(ctx, in) })
}

func (l ssoLinks) list(ctx context.Context, account string) (out wire.Links, err error) {
	err = l.service.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		if _, err = l.service.target(tx, who(ctx), account); err != nil {
			return err
		}
		if out.HasPassword, err = hasPassword(tx, account); err != nil {
			return err
		}
		out.Links, err = readLinks(tx, account)
		return err
	})
	return out, l.service.answer(ctx, err)
}

// change runs f if the caller could also reset the account's password, which gives the same access as a link.
func (l ssoLinks) change(ctx context.Context, account, provider, event string, f func(*store.Tx, providerRow, entry) error) error {
	s, c := l.service, who(ctx)
	return s.answer(ctx, s.update(ctx, func(tx *store.Tx) error {
		if err := s.still(tx, c, policy.Accounts); err != nil {
			return err
		}
		a, err := s.target(tx, c, account)
		if err != nil {
			return err
		}
		p, err := l.providers.find(tx, c, provider)
		switch {
		case err != nil:
			return err
		case p.organisation != a.organisation:
			return notThere("identity provider")
		case isBot(a.id):
			return errBotCredentials()
		}
		e := c.entry(event, a.organisation, a.id+": "+p.issuer)
		if err := s.above(c, a, e); err != nil {
			return err
		}
		return f(tx, p, e)
	}))
}

func (l ssoLinks) add(ctx context.Context, in *makeLink) (out wire.Link, err error) {
	if strings.ContainsRune(in.Body.Subject, 0) {
		return out, bad(errors.New("subject: contains a NUL character"))
	}
	err = l.change(ctx, in.User, in.Provider, "account.link", func(tx *store.Tx, p providerRow, e entry) (err error) {
		out, err = addLink(tx, l.service, p, in.User, in.Body.Subject, e)
		return err
	})
	return out, err
}

func (l ssoLinks) remove(ctx context.Context, in *userLink) error {
	return l.change(ctx, in.User, in.Provider, "account.unlink", func(tx *store.Tx, p providerRow, e entry) error {
		if removed, err := tx.Exec(deleteLink, in.User, p.issuer); err != nil {
			return err
		} else if removed == 0 {
			return notThere("link")
		}
		if err := l.service.signOutAll(tx, in.User, ""); err != nil {
			return err
		}
		return l.service.record(tx, e)
	})
}
