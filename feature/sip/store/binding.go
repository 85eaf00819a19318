package store

import (
	"context"
	"crypto/cipher"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	db "github.com/sotto-edge/sotto/internal/storage/store"
)

// bindingPrefix is followed by OWNER/USER in the names of shared values.
const bindingPrefix = "bindings/"

// Binding is a contact that an account has registered (RFC 3261 §10).
type Binding struct {
	Contact, Transport, UserAgent string
	Source                        netip.AddrPort
	Local                         netip.Addr // the only source address that the phone's NAT admits
	ExpiresAt                     time.Time
}

// BindingTable holds the registrations of the database's gateways, encrypted.
type BindingTable struct {
	db       *connection
	aead     cipher.AEAD
	owner    string
	settings func() *Snapshot
	shared   bool
}

// Save replaces this owner's bindings of the given users.
func (s *BindingTable) Save(ctx context.Context, byUser map[string][]Binding) error {
	return s.db.Update(ctx, func(tx *db.Tx) (err error) {
		for user, bindings := range byUser {
			if name := bindingPrefix + s.owner + "/" + user; len(bindings) == 0 {
				_, err = sharedstate.Delete(tx, name)
			} else {
				text, _ := json.Marshal(bindings) // cannot fail
				err = sharedstate.Put(tx, name, s.aead.Seal(nil, nil, text, labelBindings(s.settings(), user)), time.Time{})
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// ClaimOrphans removes and returns the bindings of up to limit users whose owners have gone. The
// caller saves them as its own. more reports whether the limit was reached.
func (s *BindingTable) ClaimOrphans(ctx context.Context, limit int) (byUser map[string][]Binding, more bool, err error) {
	err = s.db.Update(ctx, func(tx *db.Tx) error {
		names, err := s.listClaimable(tx)
		if err != nil {
			return err
		}
		byUser, more = map[string][]Binding{}, len(names) > limit
		for _, name := range names[:min(len(names), limit)] {
			var sealed []byte
			if _, err := sharedstate.Get(tx, bindingPrefix+name, time.Time{}, &sealed); err != nil {
				return err
			}
			if _, err := sharedstate.Delete(tx, bindingPrefix+name); err != nil {
				return err
			}
			var bindings []Binding
			_, user, _ := strings.Cut(name, "/")
			if text, err := s.aead.Open(nil, nil, sealed, labelBindings(s.settings(), user)); err == nil && json.Unmarshal(text, &bindings) == nil {
				byUser[user] = append(byUser[user], bindings...)
			}
		}
		return nil
	})
	return byUser, more, err
}

// listClaimable ignores the leases in an SQLite database, whose other owners have all exited.
func (s *BindingTable) listClaimable(tx *db.Tx) ([]string, error) {
	if s.shared {
		return listOrphans(tx, bindingPrefix, s.owner)
	}
	names, err := sharedstate.ListPermanent(tx, bindingPrefix)
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(name, s.owner+"/") }), err
}

// listOrphans returns the names after a prefix that start with an owner without a lease.
func listOrphans(tx *db.Tx, prefix, self string) ([]string, error) {
	owners, err := db.All(tx, selectLeases, []any{self}, func(r db.Row) (owner string, err error) {
		err = r.Scan(&owner, new(int64), new(string))
		return owner, err
	})
	if err != nil {
		return nil, err
	}
	names, err := sharedstate.ListPermanent(tx, prefix)
	return slices.DeleteFunc(names, func(name string) bool {
		owner, _, _ := strings.Cut(name, "/")
		return owner == self || slices.Contains(owners, owner)
	}), err
}

// labelBindings includes the password, so that a new one invalidates the stored bindings.
func labelBindings(settings *Snapshot, user string) []byte {
	account, _ := settings.Account(user)
	return []byte("bindings\x00" + user + "\x00" + account.Password)
}
