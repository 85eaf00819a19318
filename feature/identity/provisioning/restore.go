package provisioning

import (
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/providers"
	"github.com/sotto-edge/sotto/feature/identity/scim"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// restorePeriod is how long after its deletion SCIM can create a user again and get the same account.
const restorePeriod = 30 * 24 * time.Hour

// getRestorable omits an account whose name and address an officer has erased.
var getRestorable = core.Domain.Query(selectProvisioned + `u.directory = ? AND u.external_id = ? AND u.status = 'removed' AND u.modified > ?
	AND (a.email NOT LIKE '%` + accounts.ReleasedMailSuffix + `' OR EXISTS (SELECT 1 FROM id_removed_account r WHERE r.id = a.id))
	ORDER BY u.modified DESC LIMIT 1`)

var (
	// generatedID matches a UUID, 24 or more hexadecimal digits, a GUID in base64, an Okta ID and a Windows SID.
	generatedID  = lazyregexp.New(`^(?i:\{?[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\}?|[0-9a-f]{24,}|[a-z0-9+/]{22}==|00u[a-z0-9]{17}|S-1(-\d+){4,})$`)
	serialNumber = regexp.MustCompile(`^[A-Za-z]?-?\d+$`)
)

// isImmutableID reports whether an externalId identifies a person permanently. A client may send any
// text (RFC 7643 §3.1), and a name, an alias or an address can pass to another person.
func isImmutableID(externalID string, names ...string) bool {
	if generatedID().MatchString(externalID) {
		return true
	}
	for _, name := range names {
		if local, _, _ := strings.Cut(name, "@"); strings.EqualFold(local, externalID) {
			return false
		}
	}
	return serialNumber.MatchString(externalID)
}

// createOrRestore gives a new SCIM user the account of the deleted user with the same immutable ID, if
// there is one. The rules of an update then apply, such as that an administrator's disabling stands.
func (c scimUsers) createOrRestore(tx *store.Tx, p *provisioner, user scim.User) (scim.User, error) {
	was, err := core.QueryOne(tx, getRestorable, scanProvisioned, c.directory.id, user.ExternalID, store.Micros(c.core.Now().Add(-restorePeriod)))
	if err != nil && !errors.Is(err, store.ErrNone) {
		return user, err
	}
	if err != nil || !isImmutableID(user.ExternalID, append(user.Addresses(), user.UserName, was.userName, was.account.Email)...) {
		return c.put(tx, p, provisionedUser{}, user, leaverHistory{})
	}
	if user, err = c.put(tx, p, was, user, leaverHistory{}); err != nil {
		return user, err
	}
	if err := providers.RestoreLinks(tx, was.account.ID); err != nil {
		return user, err
	}
	return user, p.audit(tx, "account.restore", was.account.ID)
}
