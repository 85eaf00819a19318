package accounts

import (
	"time"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// An invitation is useless once its address has an account.
var getNewestCode = core.Domain.Query(`SELECT ` + codeColumns + ` FROM id_code WHERE email = ? AND expires > ?
	AND (kind = 'reset' OR kind = 'invitation' AND email NOT IN (SELECT email FROM id_account)) ORDER BY issued_at DESC, id LIMIT 1`)

// FindNewest returns the latest unexpired invitation or reset code of an address, or store.ErrNone.
func (s *Codes) FindNewest(tx *store.Tx, email string) (Code, error) {
	return core.QueryOne(tx, getNewestCode, scanCode, email, store.Micros(s.core.Now()))
}

// GetRoles returns the roles that an invitation grants.
func (c Code) GetRoles() policy.Roles { return c.roles }

// GetExpiry returns the end of the code's lifetime.
func (c Code) GetExpiry() time.Time { return store.Time(c.expires) }
