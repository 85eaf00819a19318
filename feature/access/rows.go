package access

import (
	"embed"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain holds the tables of this package.
var Domain = store.NewDomain("access", migrations)

const (
	columns      = `id, kind, account, device, parent, issuer_name, issued, binding, subject, scope, created, expires, revoked`
	selectGrants = `SELECT ` + columns + ` FROM access_grant WHERE `
	onePage      = `revoked = 0 AND (expires = 0 OR expires > ?) AND (created, id) < (?, ?) ORDER BY created DESC, id DESC LIMIT ?`
	markRevoked  = `UPDATE access_grant SET revoked = ?, revision = ? WHERE revoked = 0 AND `
)

var (
	insertGrant   = Domain.Query(`INSERT INTO access_grant (` + columns + `, revision) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, 0) ON CONFLICT (id) DO NOTHING`)
	selectByID    = Domain.Query(selectGrants + `id = ?`)
	selectChanged = Domain.Query(selectGrants + `revision > ?`)
	listAll       = Domain.Query(selectGrants + onePage)
	listOfKind    = Domain.Query(selectGrants + `kind = ? AND ` + onePage)
	listOfAccount = Domain.Query(selectGrants + `account = ? AND CAST(? AS TEXT) IN ('', kind) AND ` + onePage)
	countOfIssuer = Domain.Query(`SELECT COUNT(*) FROM access_grant WHERE account = ? AND parent = ? AND kind = ?`)
	revokeTree    = Domain.Query(markRevoked + `id IN (WITH RECURSIVE tree (id) AS (
		SELECT id FROM access_grant WHERE id = ? UNION SELECT g.id FROM access_grant g JOIN tree ON g.parent = tree.id) SELECT id FROM tree)`)
	expireRoom   = Domain.Query(`UPDATE access_grant SET expires = ? WHERE expires > ? AND scope = ? AND id <> ? AND kind IN ('host-token', 'viewer-token', 'ingest-token')`)
	revokeKeys   = Domain.Query(markRevoked + `scope = ? AND kind = 'stream-key'`)
	selectOfHost = Domain.Query(selectGrants + `scope = ? AND kind = 'host-token' AND account = ? AND device = ? AND parent = ? AND binding = ? AND revoked = 0 AND expires > ? ORDER BY created DESC LIMIT 1`)
	extendExpiry = Domain.Query(`UPDATE access_grant SET expires = ? WHERE id = ? AND expires BETWEEN ? AND ?`)
	updateIssuer = Domain.Query(`UPDATE access_grant SET account = ?, device = '', issuer_name = '', issued = ?, revision = ? WHERE id = ? AND revoked = 0`)
	updateParent = Domain.Query(`UPDATE access_grant SET parent = ?, revision = ? WHERE parent = ? AND revoked = 0`)
	selectNamed  = Domain.Query(`SELECT DISTINCT account FROM access_grant WHERE account <> '' AND issuer_name <> ''`)
	eraseName    = Domain.Query(`UPDATE access_grant SET issuer_name = '' WHERE issuer_name <> '' AND (id, issuer_name) IN (WITH RECURSIVE tree (id, name) AS (
		SELECT id, issuer_name FROM access_grant WHERE account = ? UNION SELECT g.id, tree.name FROM access_grant g JOIN tree ON g.parent = tree.id) SELECT id, name FROM tree)`)
	deleteExpired = Domain.Query(`DELETE FROM access_grant WHERE CASE WHEN expires = 0 THEN revoked ELSE expires END BETWEEN 1 AND ?`)

	selectRevision    = Domain.Query(`SELECT COALESCE(MAX(revision), 0) FROM access_revision`)
	incrementRevision = Domain.Query(`INSERT INTO access_revision (id, revision) VALUES (1, 1)
		ON CONFLICT (id) DO UPDATE SET revision = access_revision.revision + 1 RETURNING revision`)
)

// row is a stored grant.
type row struct {
	grant.Grant
	issuedAt int64
	binding  token.Binding
	revoked  bool
}

func (r row) getIssuerLineage() grant.Lineage {
	return grant.Lineage{Account: r.Issuer.Account, Device: r.Issuer.Device, Grant: r.Issuer.Parent, IssuedAt: r.issuedAt, Binding: r.binding}
}

// isTransferable holds only for what an administrator has issued. A derived grant follows its parent.
func (r row) isTransferable() bool {
	return r.Kind.IsTransferable() && r.binding == grant.BindRoles && r.Issuer.Parent == ""
}

func (r row) listTokenRoles() []string {
	if r.Kind != grant.AdminToken {
		return nil
	}
	return strings.Fields(r.Scope)
}

func readRows(tx *store.Tx, query store.Query, args ...any) ([]row, error) {
	return store.All(tx, query, args, func(in store.Row) (r row, err error) {
		var created, expires, revoked int64
		err = in.Scan(&r.ID, &r.Kind, &r.Issuer.Account, &r.Issuer.Device, &r.Issuer.Parent, &r.Issuer.Name, &r.issuedAt, &r.binding, &r.Subject, &r.Scope, &created, &expires, &revoked)
		r.CreatedAt, r.revoked, r.Transferable = store.Time(created), revoked != 0, r.isTransferable()
		if expires != 0 {
			r.ExpiresAt = store.Time(expires)
		}
		return r, err
	})
}

func readRow(tx *store.Tx, id string) (row, error) {
	found, err := readRows(tx, selectByID, id)
	if err != nil {
		return row{}, err
	} else if len(found) == 0 {
		return row{}, grant.ErrNotFound
	}
	return found[0], nil
}

func insertRow(tx *store.Tx, r row) error {
	var expires int64
	if !r.ExpiresAt.IsZero() {
		expires = store.Micros(r.ExpiresAt)
	}
	_, err := tx.Exec(insertGrant, r.ID, string(r.Kind), r.Issuer.Account, r.Issuer.Device, r.Issuer.Parent, r.Issuer.Name, r.issuedAt,
		int64(r.binding), r.Subject, r.Scope, store.Micros(r.CreatedAt), expires)
	return err
}
