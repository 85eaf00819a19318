// Package search holds the LIKE patterns and the search for names that the lists of the identity
// service share.
package search

import (
	"errors"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// CheckText refuses query parameters that the database cannot take.
func CheckText(texts ...string) error {
	for _, text := range texts {
		if !input.IsStorable(text) {
			return core.BadRequest(errors.New("query parameters must be UTF-8 text without NUL"))
		}
	}
	return nil
}

// ToSubstringPattern returns the LIKE pattern for values that contain text.
func ToSubstringPattern(text string) string { return "%" + EscapeLike.Replace(text) + "%" }

// ResolveScope validates the text parameters of a request, and returns its organisation.
func ResolveScope(c *core.Caller, named string, texts ...string) (string, error) {
	if err := CheckText(append(texts, named)...); err != nil {
		return "", err
	}
	return c.ResolveScope(named)
}

// NewAccountSource returns the source for a query of core.AccountColumns.
func NewAccountSource(query store.Query) Source[core.Account] {
	return Source[core.Account]{query, core.ScanAccount, func(a core.Account) (string, string) { return a.Name, a.Email }}
}

// ReadUsers runs a query for accounts whose parameters are args, those of MatchAccount, and the
// limit.
func ReadUsers(tx *store.Tx, query store.Query, search string, limit int, args ...any) (wire.Users, error) {
	q := ParseQuery(search)
	return toUsers(NewAccountSource(query).List(tx, q, limit, append(args, q.Pattern, q.Pattern)...))
}

// ReadBestUsers is ReadUsers with the best matches first.
func ReadBestUsers(tx *store.Tx, query store.Query, search string, limit int, args ...any) (wire.Users, error) {
	q := ParseQuery(search)
	return toUsers(NewAccountSource(query).ListBest(tx, q, limit, append(args, q.Pattern, q.Pattern)...))
}

func toUsers(accounts []core.Account, err error) (wire.Users, error) {
	out := wire.Users{Users: make([]wire.User, len(accounts))}
	for i, a := range accounts {
		out.Users[i] = a.ToUser()
	}
	return out, err
}

// EscapeLike escapes text for LIKE with ESCAPE '\'.
var EscapeLike = strings.NewReplacer(`\`, `\\`, `%`, `\%`, `_`, `\_`)
