package identity

import (
	"encoding/json"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/internal/store"
)

const (
	organisationColumns = `domain, name, created, claim, policy`
	accountColumns      = `id, organisation, email, name, roles, state, created, seen`
	deviceColumns       = `id, account, proof, name, created, seen, ends, generation, rotated, closed`
	codeColumns         = `id, kind, organisation, email, roles, expires`
)

var (
	getOrganisation  = Domain.Query(`SELECT ` + organisationColumns + ` FROM id_organisation WHERE domain = ?`)
	allOrganisations = Domain.Query(`SELECT ` + organisationColumns + ` FROM id_organisation ORDER BY domain`)
	addOrganisation  = Domain.Query(`INSERT INTO id_organisation (` + organisationColumns + `) VALUES (?, ?, ?, ?, ?)`)
	renameOrg        = Domain.Query(`UPDATE id_organisation SET name = ? WHERE domain = ?`)
	setPolicy        = Domain.Query(`UPDATE id_organisation SET policy = ? WHERE domain = ?`)
	claimed          = Domain.Query(`UPDATE id_organisation SET claim = '' WHERE domain = ?`)
	getMail          = Domain.Query(`SELECT organisation FROM id_mail WHERE domain = ?`)
	mailOf           = Domain.Query(`SELECT domain FROM id_mail WHERE organisation = ? ORDER BY domain`)
	addMail          = Domain.Query(`INSERT INTO id_mail (domain, organisation) VALUES (?, ?)`)
	dropMail         = Domain.Query(`DELETE FROM id_mail WHERE organisation = ?`)

	getAccount    = Domain.Query(`SELECT ` + accountColumns + ` FROM id_account WHERE id = ?`)
	accountByMail = Domain.Query(`SELECT ` + accountColumns + ` FROM id_account WHERE email = ?`)
	addAccount    = Domain.Query(`INSERT INTO id_account (` + accountColumns + `) VALUES (?, ?, ?, ?, ?, ?, ?, ?)`)
	setAccount    = Domain.Query(`UPDATE id_account SET name = ?, roles = ?, state = ? WHERE id = ?`)
	unusedSince   = Domain.Query(`SELECT ` + accountColumns + ` FROM id_account WHERE organisation = ? AND state = 'active' AND seen < ? AND roles NOT LIKE '% compliance %' AND roles NOT LIKE '% security %' AND roles NOT LIKE '% operator %' ORDER BY seen LIMIT 100`)
	activeAdmins  = Domain.Query(`SELECT count(*) FROM id_account WHERE organisation = ? AND state = 'active' AND roles LIKE '% admin %'`)
	seenAccount   = Domain.Query(`UPDATE id_account SET seen = ? WHERE id = ?`)
	dropAccount   = Domain.Query(`DELETE FROM id_account WHERE id = ?`)
	getPassword   = Domain.Query(`SELECT hash FROM id_password WHERE account = ?`)
	putPassword   = Domain.Query(`INSERT INTO id_password (account, hash, changed) VALUES (?, ?, ?) ON CONFLICT (account) DO UPDATE SET hash = excluded.hash, changed = excluded.changed`)
	renewPassword = Domain.Query(`UPDATE id_password SET hash = ? WHERE account = ? AND hash = ?`)
	dropPassword  = Domain.Query(`DELETE FROM id_password WHERE account = ?`)

	getDevice     = Domain.Query(`SELECT ` + deviceColumns + ` FROM id_device WHERE id = ?`)
	openDevices   = Domain.Query(`SELECT ` + deviceColumns + ` FROM id_device WHERE account = ? AND closed = 0 ORDER BY seen DESC, id`)
	familiarKey   = Domain.Query(`SELECT count(*) FROM id_device WHERE account = ? AND proof = ?`)
	addDevice     = Domain.Query(`INSERT INTO id_device (` + deviceColumns + `) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`)
	rotateDevice  = Domain.Query(`UPDATE id_device SET generation = ?, rotated = ?, seen = ? WHERE id = ?`)
	closeDevice   = Domain.Query(`UPDATE id_device SET closed = ? WHERE id = ?`)
	dropDevices   = Domain.Query(`DELETE FROM id_device WHERE ends < ? OR (closed > 0 AND closed < ?)`)
	dropDevicesOf = Domain.Query(`DELETE FROM id_device WHERE account = ?`)

	getCode   = Domain.Query(`SELECT ` + codeColumns + ` FROM id_code WHERE id = ?`)
	codesFor  = Domain.Query(`SELECT ` + codeColumns + ` FROM id_code WHERE email = ? AND kind = ? AND expires > ? ORDER BY id`)
	codesOf   = Domain.Query(`SELECT ` + codeColumns + ` FROM id_code WHERE organisation = ? AND kind = ? AND expires > ? ORDER BY email, id LIMIT 1000`)
	addCode   = Domain.Query(`INSERT INTO id_code (` + codeColumns + `) VALUES (?, ?, ?, ?, ?, ?)`)
	dropCode  = Domain.Query(`DELETE FROM id_code WHERE id = ?`)
	spendKind = Domain.Query(`DELETE FROM id_code WHERE email = ? AND kind = ?`)
	dropCodes = Domain.Query(`DELETE FROM id_code WHERE expires <= ?`)

	addNotice    = Domain.Query(`INSERT INTO id_notice (number, account, device, until) VALUES (?, ?, ?, ?)`)
	noticesAfter = Domain.Query(`SELECT number, account, device, until FROM id_notice WHERE number > ? ORDER BY number LIMIT 500`)
	dropNotices  = Domain.Query(`DELETE FROM id_notice WHERE until <= ?`)

	addAudit = Domain.Query(`INSERT INTO id_audit (number, organisation, at, event, outcome, reason, actor, device, object) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`)

	allSigners = Domain.Query(`SELECT number, salt, signs, ended FROM id_signer ORDER BY number`)
	addSigner  = Domain.Query(`INSERT INTO id_signer (number, salt, signs, ended) VALUES (?, ?, ?, ?)`)

	count   = Domain.Query(`INSERT INTO id_counter (name, last) VALUES (?, 1) ON CONFLICT (name) DO UPDATE SET last = id_counter.last + 1 RETURNING last`)
	counted = Domain.Query(`SELECT coalesce(max(last), 0) FROM id_counter WHERE name = ?`)
)

// next returns the next number of a sequence, without gaps: it is taken in the transaction that uses it.
func next(tx *store.Tx, name string) (n int64, err error) {
	err = tx.One(count, []any{name}, &n)
	return n, err
}

func unmarshal(text string, into any) error { return json.Unmarshal([]byte(text), into) }

type organisationRow struct {
	domain, name, claim, policy string
	created                     int64
}

func scanOrganisation(r store.Row) (o organisationRow, err error) {
	err = r.Scan(&o.domain, &o.name, &o.created, &o.claim, &o.policy)
	return o, err
}

// one returns the only row of a query.
func one[T any](tx *store.Tx, q store.Query, scan func(store.Row) (T, error), args ...any) (out T, err error) {
	rows, err := store.All(tx, q, args, scan)
	if err == nil && len(rows) == 0 {
		err = store.ErrNone
	}
	if err != nil {
		return out, err
	}
	return rows[0], nil
}

func scanText(r store.Row) (text string, err error) {
	err = r.Scan(&text)
	return text, err
}

func organisationOf(tx *store.Tx, domain string) (organisationRow, error) {
	return one(tx, getOrganisation, scanOrganisation, domain)
}

// organisationByMail returns the organisation that a mail domain belongs to.
func organisationByMail(tx *store.Tx, domain string) (organisationRow, error) {
	for _, d := range []string{domain, anyDomain} {
		names, err := store.All(tx, getMail, []any{d}, scanText)
		if err != nil {
			return organisationRow{}, err
		}
		if len(names) > 0 {
			return organisationOf(tx, names[0])
		}
	}
	return organisationRow{}, store.ErrNone
}

// States of an account.
const (
	active   = "active"
	disabled = "disabled"
)

type accountRow struct {
	id, organisation, email, name, state string
	roles                                policy.Roles
	created, seen                        int64
}

func scanAccount(r store.Row) (a accountRow, err error) {
	var roles string
	err = r.Scan(&a.id, &a.organisation, &a.email, &a.name, &roles, &a.state, &a.created, &a.seen)
	a.roles = keptRoles(roles)
	return a, err
}

// keptRoles reads roles as they are kept. One that this program does not know has no rights.
func keptRoles(text string) (out policy.Roles) {
	for _, name := range strings.Fields(text) {
		out = append(out, policy.Role(name))
	}
	return out
}

func keepRoles(r policy.Roles) string { return " " + r.String() + " " }

func accountOf(tx *store.Tx, id string) (accountRow, error) {
	return one(tx, getAccount, scanAccount, id)
}

type deviceRow struct {
	id, account, proof, name    string
	created, seen, ends         int64
	generation, rotated, closed int64

	scope string // of the next tokens of an OAuth grant; not stored
}

func scanDevice(r store.Row) (d deviceRow, err error) {
	err = r.Scan(&d.id, &d.account, &d.proof, &d.name, &d.created, &d.seen, &d.ends, &d.generation, &d.rotated, &d.closed)
	return d, err
}

func deviceOf(tx *store.Tx, id string) (deviceRow, error) { return one(tx, getDevice, scanDevice, id) }

type codeRow struct {
	id, kind, organisation, email string
	roles                         policy.Roles
	expires                       int64
}

func scanCode(r store.Row) (c codeRow, err error) {
	var roles string
	err = r.Scan(&c.id, &c.kind, &c.organisation, &c.email, &roles, &c.expires)
	c.roles = keptRoles(roles)
	return c, err
}

func (a accountRow) person() wire.Person {
	return wire.Person{ID: a.id, Name: a.name, Email: a.email, Roles: a.roles.Names()}
}

func (a accountRow) user() wire.User {
	return wire.User{Person: a.person(), State: a.state, Created: store.Time(a.created), Seen: store.Time(a.seen)}
}

func (c codeRow) invitation() wire.Invitation {
	return wire.Invitation{ID: c.id, Email: c.email, Roles: c.roles.Names(), Expires: store.Time(c.expires)}
}
