// Package tokentable stores named admin tokens in the appliance's database. It is apart from package
// adminaccess so that a program without a database can serve the admin API.
package tokentable

import (
	"context"
	"embed"
	"fmt"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain is the table of named tokens.
var Domain = store.NewDomain("adminaccess", migrations)

const tokenColumns = `hash, name, roles, created_by, created, expires, last_used`

var (
	insertToken  = Domain.Query(`INSERT INTO admin_tokens (` + tokenColumns + `) VALUES (?, ?, ?, ?, ?, ?, 0) ON CONFLICT (name) DO NOTHING`)
	selectTokens = Domain.Query(`SELECT ` + tokenColumns + ` FROM admin_tokens`)
	selectByHash = Domain.Query(`SELECT ` + tokenColumns + ` FROM admin_tokens WHERE hash = ?`)
	selectByName = Domain.Query(`SELECT ` + tokenColumns + ` FROM admin_tokens WHERE name = ?`)
	countTokens  = Domain.Query(`SELECT COUNT(*) FROM admin_tokens`)
	touchToken   = Domain.Query(`UPDATE admin_tokens SET last_used = ? WHERE hash = ?`)
	deleteToken  = Domain.Query(`DELETE FROM admin_tokens WHERE name = ?`)
	deleteAll    = Domain.Query(`DELETE FROM admin_tokens`)
)

// Database runs transactions on a store that has Domain.
type Database interface {
	View(ctx context.Context, f func(*store.Tx) error) error
	Update(ctx context.Context, f func(*store.Tx) error) error
}

// Table implements adminaccess.TokenTable.
type Table struct{ Database Database }

func scanToken(row store.Row) (t adminaccess.Token, err error) {
	var hash, roles string
	var created, expires, used int64
	err = row.Scan(&hash, &t.Name, &roles, &t.CreatedBy, &created, &expires, &used)
	t.Roles, t.CreatedAt, t.ExpiresAt = strings.Fields(roles), store.Time(created), store.Time(expires)
	t.Grant = adminaccess.DeriveGrantID(hash)
	if used != 0 {
		t.LastUsedAt = store.Time(used)
	}
	return t, err
}

// Insert implements adminaccess.TokenTable.
func (s Table) Insert(ctx context.Context, hash string, t adminaccess.Token) error {
	return s.Database.Update(ctx, func(tx *store.Tx) error {
		var count int
		if err := tx.One(countTokens, nil, &count); err != nil {
			return err
		}
		if count >= adminaccess.MaxTokens {
			return fmt.Errorf("%w: the limit is %d tokens; revoke the expired ones", adminaccess.ErrConflict, adminaccess.MaxTokens)
		}
		added, err := tx.Exec(insertToken, hash, t.Name, strings.Join(t.Roles, " "), t.CreatedBy, store.Micros(t.CreatedAt), store.Micros(t.ExpiresAt))
		if err == nil && added == 0 {
			return fmt.Errorf("%w: the name %s is in use; revoke that token or choose another name", adminaccess.ErrConflict, t.Name)
		}
		return err
	})
}

// List implements adminaccess.TokenTable.
func (s Table) List(ctx context.Context) ([]adminaccess.Token, error) {
	return s.selectRows(ctx, selectTokens)
}

// FindByName implements adminaccess.TokenTable.
func (s Table) FindByName(ctx context.Context, name string) ([]adminaccess.Token, error) {
	return s.selectRows(ctx, selectByName, name)
}

// FindByHash implements adminaccess.TokenTable.
func (s Table) FindByHash(ctx context.Context, hash string) ([]adminaccess.Token, error) {
	return s.selectRows(ctx, selectByHash, hash)
}

func (s Table) selectRows(ctx context.Context, query store.Query, args ...any) (found []adminaccess.Token, err error) {
	err = s.Database.View(ctx, func(tx *store.Tx) (err error) {
		found, err = store.All(tx, query, args, scanToken)
		return err
	})
	return found, err
}

// RecordUse implements adminaccess.TokenTable.
func (s Table) RecordUse(ctx context.Context, hash string, at time.Time) error {
	return s.Database.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(touchToken, store.Micros(at), hash)
		return err
	})
}

// Delete implements adminaccess.TokenTable.
func (s Table) Delete(ctx context.Context, t adminaccess.Token) error {
	return s.Database.Update(ctx, func(tx *store.Tx) error { return DeleteToken(tx, grant.Grant{ID: t.Grant, Subject: t.Name}) })
}

// DeleteToken deletes the named token of a grant that is being revoked, which frees its name.
func DeleteToken(tx *store.Tx, g grant.Grant) error {
	found, err := store.All(tx, selectByName, []any{g.Subject}, scanToken)
	if err == nil && len(found) > 0 && found[0].Grant == g.ID {
		_, err = tx.Exec(deleteToken, g.Subject)
	}
	return err
}

// DeleteAll deletes every named token. The caller revokes their grants.
func DeleteAll(tx *store.Tx) error {
	_, err := tx.Exec(deleteAll)
	return err
}
