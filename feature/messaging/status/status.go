// Package status stores the status text and the do-not-disturb period of accounts. Unlike presence,
// both hold while the account has no connection.
package status

import (
	"context"
	"embed"
	"errors"
	"net/http"
	"strings"
	"time"
	"unicode"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the table of this package.
var Domain = store.NewDomain("messaging_status", migrations)

const maxSilenceDays = 366

var (
	getStatus = Domain.Query(`SELECT revision, status_text, silenced_until FROM msg_status WHERE account = ?`)
	setStatus = Domain.Query(`INSERT INTO msg_status (account, revision, status_text, silenced_until) VALUES (?, ?, ?, ?)
		ON CONFLICT (account) DO UPDATE SET revision = excluded.revision, status_text = excluded.status_text, silenced_until = excluded.silenced_until`)
	deleteStatus = Domain.Query(`DELETE FROM msg_status WHERE account = ?`)
)

// Service reads and writes statuses.
type Service struct {
	Database spaces.Database
	// Publish announces a stored change. It must not block.
	Publish func(wire.AccountStatus)
}

func readStatus(tx *store.Tx, account string) (wire.AccountStatus, error) {
	out, until := wire.AccountStatus{Account: account}, int64(0)
	if err := tx.One(getStatus, []any{account}, &out.Revision, &out.Text, &until); err != nil && !errors.Is(err, store.ErrNone) {
		return out, err
	}
	if until > 0 {
		out.SilencedUntil = store.Time(until)
	}
	return out, nil
}

// IsSilenced reports whether an account has do not disturb turned on.
func IsSilenced(tx *store.Tx, account string, now time.Time) (bool, error) {
	status, err := readStatus(tx, account)
	return status.SilencedUntil.After(now), err
}

// Forget deletes the status of an erased account.
func Forget(tx *store.Tx, account string) error {
	_, err := tx.Exec(deleteStatus, account)
	return err
}

// List returns the statuses of the actor and of those accounts that belong to the same organization.
// An account that a contact rule separates from the actor appears to have none.
func (s Service) List(ctx context.Context, actor string, accounts []string) (out []wire.AccountStatus, err error) {
	err = s.Database.View(ctx, func(tx *store.Tx) error {
		separated, err := contacts.FindSeparated(tx, actor, accounts)
		if err != nil {
			return err
		}
		out = nil
		for _, account := range append([]string{actor}, accounts...) {
			if !wire.IsAccount(account) || wire.DomainOf(account) != wire.DomainOf(actor) {
				continue
			}
			if separated[account] {
				out = append(out, wire.AccountStatus{Account: account})
				continue
			}
			status, err := readStatus(tx, account)
			if err != nil {
				return err
			}
			out = append(out, status)
		}
		return nil
	})
	return out, err
}

// Set replaces the actor's status.
func (s Service) Set(ctx context.Context, actor string, in wire.Status) (out wire.AccountStatus, err error) {
	now, until := time.Now(), int64(0)
	switch {
	case wire.IsBot(actor):
		return out, wire.Errorf(wire.CodeForbidden, "a bot has no status")
	case strings.ContainsFunc(in.Text, unicode.IsControl):
		return out, wire.Errorf(wire.CodeBadRequest, "text must not contain control characters")
	case in.SilencedUntil.After(now.AddDate(0, 0, maxSilenceDays)):
		return out, wire.Errorf(wire.CodeBadRequest, "silencedUntil must be within %d days", maxSilenceDays)
	case in.SilencedUntil.After(now):
		until = store.Micros(in.SilencedUntil)
	}
	err = s.Database.Update(ctx, func(tx *store.Tx) error {
		previous, err := readStatus(tx, actor)
		if err != nil {
			return err
		}
		revision := max(previous.Revision+1, now.UnixMilli()) // also increases after an erasure or a restore
		if _, err := tx.Exec(setStatus, actor, revision, in.Text, until); err != nil {
			return err
		}
		out, err = readStatus(tx, actor)
		return err
	})
	if err == nil {
		s.Publish(out)
	}
	return out, err
}

// Register adds the operation that sets a status to the API.
func (s Service) Register(server *api.Server) {
	api.Register(server, api.Operation("set-status", http.MethodPut, "/status", "Replace your status text and do-not-disturb period"),
		func(ctx context.Context, actor string, in *api.Body[wire.Status]) (*api.Body[wire.AccountStatus], error) {
			return api.Reply(s.Set(ctx, actor, in.Body))
		})
}
