package keyring

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
)

var (
	addOfficer  = Domain.Query(`INSERT INTO kr_officer (org, name, credential, added, at, removed) VALUES (?, ?, ?, ?, ?, 0)`)
	dropOfficer = Domain.Query(`UPDATE kr_officer SET credential = ?, removed = ? WHERE org = ? AND name = ?`) // whom he has named is known by his row
	allOfficers = Domain.Query(`SELECT name, credential, added, at, removed FROM kr_officer WHERE org = ? ORDER BY at, name`)
	dropAsked   = Domain.Query(`UPDATE kr_consent SET asked = '' WHERE org = ? AND asked = ? AND NOT allowed`)
	addService  = Domain.Query(`INSERT INTO kr_service (org, name, service, public, officer, at, agreed) VALUES (?, ?, ?, ?, ?, ?, '')`)
	letService  = Domain.Query(`UPDATE kr_service SET agreed = ? WHERE org = ? AND name = ?`)
	dropService = Domain.Query(`DELETE FROM kr_service WHERE org = ? AND name = ?`)
	dropWaiting = Domain.Query(`DELETE FROM kr_service WHERE org = ? AND officer = ? AND agreed = ''`)
	dropPending = Domain.Query(`DELETE FROM kr_deletion WHERE org = ? AND asked = ? AND agreed = ''`)
	allServices = Domain.Query(`SELECT name, service, public, officer, at, agreed FROM kr_service WHERE org = ? ORDER BY name`)
)

// Errors of calls about people and accounts.
var (
	ErrOfficer = errors.New("keyring: this operation requires an officer")
	ErrName    = errors.New("keyring: want an unused name of 1 to 64 letters, digits, dots and hyphens; names of removed officers cannot be reused")
	ErrStay    = errors.New("keyring: at least two officers must remain: add a successor first")
	ErrAlone   = errors.New("keyring: no two independent officers remain: the operator can add one 30 days after the last independent officer was removed")
	ErrNobody  = errors.New("keyring: no officer or service has this name")
	ErrKey     = errors.New("keyring: the service account has a different key: check which officer requested it, and remove it if it is unexpected")
	ErrMany    = errors.New("keyring: the maximum number of officers or service accounts is reached")
)

// Officer decides for the organisation: which services see plaintext, what is deleted.
type Officer struct {
	Name  string    `json:"name"`
	Added string    `json:"added,omitempty"` // the appointing officer; empty: independent of all earlier ones
	At    time.Time `json:"at"`

	credential []byte // SHA-256; empty: he is none any more
	removed    time.Time
}

// officers are all there ever were, in the order in which they came.
type officers []Officer

func (all officers) present() officers {
	return slices.DeleteFunc(slices.Clone(all), func(o Officer) bool { return len(o.credential) == 0 })
}

// first returns who stands at the beginning of the chain of naming that leads to an officer: whom who runs the KMS has named.
func (all officers) first(name string) string {
	for range all {
		i := slices.IndexFunc(all, func(o Officer) bool { return o.Name == name })
		if i < 0 || all[i].Added == "" {
			break
		}
		name = all[i].Added
	}
	return name
}

// mourning is for how long who runs the KMS names nobody in place of an officer who was removed. An officer who can open the socket, too, could
// otherwise remove the second person and be him a minute later. So there is time to see it in the audit.
const mourning = 30 * 24 * time.Hour

// mayBegin says whether who runs the KMS may name an officer: as long as there never were two who can decide together, and again some time after
// one of two was removed.
func (all officers) mayBegin(now time.Time) error {
	present, others := all.present(), false
	for _, o := range all {
		switch {
		case len(present) == 0 || all.first(o.Name) == all.first(present[0].Name):
		case len(o.credential) > 0:
			return ErrOfficer
		case now.Before(o.removed.Add(mourning)):
			others = true
		}
	}
	if others {
		return ErrAlone
	}
	return nil
}

// most bounds officers, and accounts of services: each attempt of a stranger is compared with all of them.
const most = 32

// Officers returns the officers, in the order in which they came.
func (k *Keyring) Officers(ctx context.Context) (out []Officer, err error) {
	err = k.cfg.Store.View(ctx, func(tx *store.Tx) error {
		all, err := listOfficers(tx, k.cfg.Host)
		out = all.present()
		return err
	})
	return out, err
}

func listOfficers(tx *store.Tx, organization string) (officers, error) {
	return store.All(tx, allOfficers, []any{organization}, func(r store.Row) (o Officer, err error) {
		var at, removed int64
		err = r.Scan(&o.Name, &o.credential, &o.Added, &at, &removed)
		o.At, o.removed = store.Time(at), store.Time(removed)
		return o, err
	})
}

// Officer returns whose credential it is. ErrOfficer: nobody's.
func (k *Keyring) Officer(ctx context.Context, credential string) (string, error) {
	all, err := k.Officers(ctx)
	if err != nil {
		return "", err
	}
	sum, name := sha256.Sum256([]byte(credential)), ""
	for _, o := range all {
		if subtle.ConstantTimeCompare(sum[:], o.credential) == 1 {
			name = o.Name
		}
	}
	if name == "" {
		return "", ErrOfficer
	}
	return name, nil
}

// AddOfficer appoints an officer with a random credential. The operator (by is empty) appoints the
// first two, and another once no two independent officers have remained for 30 days, but none in
// single-administrator mode. Officers appoint all others. A name is never reused.
func (k *Keyring) AddOfficer(ctx context.Context, by, name, credential string) error {
	if !validName(name) {
		return ErrName
	}
	return k.update(ctx, func(tx *store.Tx) error {
		if by == "" {
			if single, err := hasSingleAdministrator(tx, k.cfg.Host); err != nil || single {
				return cmp.Or(err, ErrOfficer)
			}
			all, err := listOfficers(tx, k.cfg.Host)
			if err := cmp.Or(err, all.mayBegin(k.now())); err != nil {
				return err
			}
		}
		return k.insertOfficer(tx, by, Officer{Name: name, Added: by}, credential)
	})
}

func (k *Keyring) insertOfficer(tx *store.Tx, actor string, officer Officer, credential string) error {
	all, err := listOfficers(tx, k.cfg.Host)
	switch {
	case err != nil:
		return err
	case len(all.present()) >= most:
		return ErrMany
	case !validName(officer.Name) || slices.ContainsFunc(all, func(o Officer) bool { return o.Name == officer.Name }):
		return ErrName
	}
	sum := sha256.Sum256([]byte(credential))
	if _, err := tx.Exec(addOfficer, k.cfg.Host, officer.Name, sum[:], officer.Added, store.Micros(k.now())); err != nil {
		return err
	}
	_, err = k.log.Append(tx, k.official(actor, "officer.add", officer.Name, ""))
	return err
}

// RemoveOfficer removes any officer, so that a lost credential can always be revoked, and cancels
// that officer's pending requests. As many officers as a decision needs must remain.
func (k *Keyring) RemoveOfficer(ctx context.Context, by, name string) error {
	return k.update(ctx, func(tx *store.Tx) error {
		all, err := listOfficers(tx, k.cfg.Host)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all, func(o Officer) bool { return o.Name == name && len(o.credential) > 0 })
		if i < 0 {
			return ErrNobody
		}
		switch single, err := hasSingleAdministrator(tx, k.cfg.Host); {
		case err != nil:
			return err
		case single && len(all.present()) == 1:
			return ErrLastOfficer
		case !single && len(all.present()) <= 2:
			return ErrStay
		}
		if _, err := tx.Exec(dropOfficer, []byte{}, store.Micros(k.now()), k.cfg.Host, name); err != nil {
			return err
		}
		for _, asked := range []store.Query{dropAsked, dropWaiting, dropPending} {
			if _, err := tx.Exec(asked, k.cfg.Host, name); err != nil {
				return err
			}
		}
		_, err = k.log.Append(tx, k.official(by, "officer.remove", name, ""))
		return err
	})
}

// checkQuorum refuses two officers who are not independent, except in single-administrator mode.
func checkQuorum(tx *store.Tx, organization, a, b string) error {
	if single, err := hasSingleAdministrator(tx, organization); err != nil || single {
		return err
	}
	all, err := listOfficers(tx, organization)
	if err == nil && all.first(a) == all.first(b) {
		err = ErrSame
	}
	return err
}

// Account is that of a plaintext service: by its key it proves that it is of its type.
type Account struct {
	Name    string            `json:"name"`
	Type    Service           `json:"type"`
	Key     ed25519.PublicKey `json:"key"`
	Officer string            `json:"officer"` // who has asked for it
	Agreed  string            `json:"agreed"`  // by whom; empty: nobody yet, and it is not let in
	At      time.Time         `json:"at"`
}

// accountExistsError is the ErrName of a service account whose name is in use.
type accountExistsError struct{ name string }

func (e accountExistsError) Error() string {
	return "keyring: the service account " + e.name + " exists; to replace its key, first run `sotto kms services remove " + e.name + "`"
}

func (accountExistsError) Unwrap() error { return ErrName }

// AddAccount requests a service account. Another officer must agree, except in single-administrator
// mode.
func (k *Keyring) AddAccount(ctx context.Context, a Account) error {
	switch {
	case !slices.Contains(Services(), a.Type) && a.Type != Inbound, a.Type == Mail:
		return ErrService
	case !validName(a.Name) || len(a.Key) != ed25519.PublicKeySize:
		return ErrName
	}
	return k.update(ctx, func(tx *store.Tx) error {
		all, err := listAccounts(tx, k.cfg.Host)
		switch {
		case err != nil:
			return err
		case len(all) >= most:
			return ErrMany
		case slices.ContainsFunc(all, func(o Account) bool { return o.Name == a.Name }):
			return accountExistsError{a.Name}
		}
		if _, err := tx.Exec(addService, k.cfg.Host, a.Name, string(a.Type), []byte(a.Key), a.Officer, store.Micros(k.now())); err != nil {
			return err
		}
		if _, err := k.log.Append(tx, k.official(a.Officer, "service.ask", a.Name, string(a.Type))); err != nil {
			return err
		}
		if single, err := hasSingleAdministrator(tx, k.cfg.Host); err != nil || !single {
			return err
		}
		if _, err := tx.Exec(letService, a.Officer, k.cfg.Host, a.Name); err != nil {
			return err
		}
		_, err = k.log.Append(tx, k.official(a.Officer, "service.add", a.Name, string(a.Type)+", asked by "+a.Officer))
		return err
	})
}

// AgreeAccount is the second person's word, for the key that he has been told: from now on the service is let in. It fetches nothing before the
// organisation consents to its type.
func (k *Keyring) AgreeAccount(ctx context.Context, officer, name string, key ed25519.PublicKey) error {
	return k.update(ctx, func(tx *store.Tx) error {
		all, err := listAccounts(tx, k.cfg.Host)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all, func(o Account) bool { return o.Name == name })
		switch {
		case i < 0:
			return ErrNobody
		case !all[i].Key.Equal(key):
			return ErrKey
		case all[i].Agreed != "":
			return nil
		}
		if err := checkQuorum(tx, k.cfg.Host, all[i].Officer, officer); err != nil {
			return err
		}
		if _, err := tx.Exec(letService, officer, k.cfg.Host, name); err != nil {
			return err
		}
		_, err = k.log.Append(tx, k.official(officer, "service.add", name, string(all[i].Type)+", asked by "+all[i].Officer))
		return err
	})
}

// RemoveAccount lets a service in no more.
func (k *Keyring) RemoveAccount(ctx context.Context, by, name string) error {
	return k.update(ctx, func(tx *store.Tx) error {
		n, err := tx.Exec(dropService, k.cfg.Host, name)
		if err == nil && n == 0 {
			err = ErrNobody
		}
		if err != nil {
			return err
		}
		_, err = k.log.Append(tx, k.official(by, "service.remove", name, ""))
		return err
	})
}

// Accounts returns the accounts of services, also those to which nobody has agreed yet.
func (k *Keyring) Accounts(ctx context.Context) (out []Account, err error) {
	err = k.cfg.Store.Poll(ctx, func(tx *store.Tx) error { out, err = listAccounts(tx, k.cfg.Host); return err })
	return out, err
}

func listAccounts(tx *store.Tx, organization string) ([]Account, error) {
	return store.All(tx, allServices, []any{organization}, func(r store.Row) (a Account, err error) {
		var at int64
		err = r.Scan(&a.Name, &a.Type, (*[]byte)(&a.Key), &a.Officer, &at, &a.Agreed)
		a.At = store.Time(at)
		return a, err
	})
}

func validName(s string) bool {
	if len(s) == 0 || len(s) > 64 || wire.IsSource(s) {
		return false
	}
	for _, c := range []byte(s) {
		if (c|0x20 < 'a' || c|0x20 > 'z') && (c < '0' || c > '9') && c != '.' && c != '-' && c != '_' {
			return false
		}
	}
	return true
}

// RotateResource makes a new current key for a resource; the older ones stay readable.
func (k *Keyring) RotateResource(ctx context.Context, officer string, resource wire.URI) (wire.URI, error) {
	var current string
	err := k.update(ctx, func(tx *store.Tx) error {
		who := wire.Caller{User: officer, Domain: k.cfg.Host}
		r, err := k.resource(tx, k.local(resource), "", k.entry(who, "key.rotate", resource))
		if err != nil {
			return err
		}
		err = k.renew(tx, who, &r)
		current = r.current
		return err
	})
	if err != nil {
		return wire.URI{}, k.answer(ctx, err)
	}
	return k.uri(wire.Keys, current), nil
}
