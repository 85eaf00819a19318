package keyring

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

const metadataColumns = `id, state, moderated, created, current, bound, (SELECT count(*) FROM kr_member WHERE resource = kr_resource.id)`

var (
	selectRotation = Domain.Query(`SELECT since, days FROM kr_rotation WHERE org = ? AND days > 0`)
	countKeys      = Domain.Query(`SELECT count(*) FROM kr_key WHERE org = ? AND kek <> ''`)
	countResources = Domain.Query(`SELECT count(*) FROM kr_resource WHERE org = ? AND state = ?`)
	allDeletions   = Domain.Query(`SELECT resource, asked, days, agreed, due FROM kr_deletion WHERE org = ? ORDER BY due, resource LIMIT 1000`)
	oneResource    = Domain.Query(`SELECT ` + metadataColumns + ` FROM kr_resource WHERE org = ? AND id = ?`)
	someResources  = Domain.Query(`SELECT ` + metadataColumns + ` FROM kr_resource WHERE org = ? AND id > ? ORDER BY id LIMIT ?`)
	keyRows        = Domain.Query(`SELECT id, creator, created, bound, kek FROM kr_key WHERE resource = ? ORDER BY place DESC LIMIT 500`)
)

// State is what there is, for who looks after it. No key is in it.
type State struct {
	Domain     string             `json:"domain"`
	Sealed     bool               `json:"sealed"`
	Protection seal.Protection    `json:"protection,omitempty"` // of root keys in memory
	Root       seal.Generation    `json:"root"`
	KEK        seal.Generation    `json:"kek"` // of the organisation
	Keys       int64              `json:"keys"`
	Resources  int64              `json:"resources"`
	Consents   []Service          `json:"consents"`
	Asked      map[Service]string `json:"asked,omitempty"` // consents that wait for a second person, and who has asked
	Deletions  []Deletion         `json:"deletions"`

	SingleAdministrator bool      `json:"singleAdministrator"`   // one officer decides alone
	NextRotation        time.Time `json:"nextRotation,omitzero"` // of Root and KEK; zero: none is scheduled
}

// State returns what there is.
func (k *Keyring) State(ctx context.Context) (State, error) {
	s := State{Domain: k.cfg.Host}
	s.Sealed, s.Protection = k.cfg.Barrier.Sealed()
	var err error
	if s.Consents, s.Asked, err = k.Consents(ctx); err != nil {
		return s, err
	}
	return s, k.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		if s.Root, s.KEK, err = seal.Generations(tx, k.cfg.Host); err != nil {
			return err
		}
		if s.SingleAdministrator, err = hasSingleAdministrator(tx, k.cfg.Host); err != nil {
			return err
		}
		var since, period int64
		if err := tx.One(selectRotation, []any{k.cfg.Host}, &since, &period); err == nil {
			s.NextRotation = store.Time(since).Add(time.Duration(period) * 24 * time.Hour)
		} else if !errors.Is(err, store.ErrNone) {
			return err
		}
		if err := tx.One(countKeys, []any{k.cfg.Host}, &s.Keys); err != nil {
			return err
		}
		if err := tx.One(countResources, []any{k.cfg.Host, active}, &s.Resources); err != nil {
			return err
		}
		s.Deletions, err = store.All(tx, allDeletions, []any{k.cfg.Host}, func(r store.Row) (d Deletion, err error) {
			var id string
			var days, due int64
			err = r.Scan(&id, &d.Asked, &days, &d.Agreed, &due)
			d.Resource, d.Days = k.uri(wire.Resources, id), int(days)
			if due != 0 {
				d.Due = store.Time(due)
			}
			return d, err
		})
		return err
	})
}

// Metadata is what is known of a resource's keys without them.
type Metadata struct {
	URI       wire.URI      `json:"uri"`
	State     string        `json:"state"` // active, disabled, destroyed
	Moderated bool          `json:"moderated"`
	Created   time.Time     `json:"created"`
	Members   int64         `json:"members"`
	Current   wire.URI      `json:"current"`
	Bound     int64         `json:"bound"`          // how many keys it has had
	Keys      []KeyMetadata `json:"keys,omitempty"` // the latest first; none in a list of resources
}

// KeyMetadata is what is known of a key without it.
type KeyMetadata struct {
	URI     wire.URI  `json:"uri"`
	Creator string    `json:"creator"`
	Created time.Time `json:"created"`
	Bound   time.Time `json:"bound"`
	KEK     string    `json:"kek"` // what it is wrapped by; empty: it was destroyed
}

func (k *Keyring) scanMetadata(r store.Row) (m Metadata, err error) {
	var id, current string
	var created int64
	err = r.Scan(&id, &m.State, &m.Moderated, &created, &current, &m.Bound, &m.Members)
	m.URI, m.Created, m.Current = k.uri(wire.Resources, id), store.Time(created), k.uri(wire.Keys, current)
	return m, err
}

// Resources describes resources to who looks after the KMS, without single keys, in the order of their ids, those after one. It records
// that he has looked.
func (k *Keyring) Resources(ctx context.Context, officer, after string, limit int) (out []Metadata, err error) {
	err = k.update(ctx, func(tx *store.Tx) (err error) {
		if out, err = store.All(tx, someResources, []any{k.cfg.Host, after, limit}, k.scanMetadata); err != nil {
			return err
		}
		_, err = k.log.Append(tx, k.official(officer, "resources.look", "", fmt.Sprintf("%d after %q", len(out), after)))
		return err
	})
	return out, err
}

// Metadata describes a resource and its keys to who looks after the KMS, and records that he has looked.
func (k *Keyring) Metadata(ctx context.Context, officer string, resource wire.URI) (m Metadata, err error) {
	err = k.update(ctx, func(tx *store.Tx) error {
		found, err := store.All(tx, oneResource, []any{k.cfg.Host, k.local(resource)}, k.scanMetadata)
		if err != nil {
			return err
		}
		if len(found) == 0 {
			return ErrNobody
		}
		m = found[0]
		if m.Keys, err = store.All(tx, keyRows, []any{k.local(resource)}, func(row store.Row) (out KeyMetadata, err error) {
			var id string
			var created, bound int64
			err = row.Scan(&id, &out.Creator, &created, &bound, &out.KEK)
			out.URI, out.Created, out.Bound = k.uri(wire.Keys, id), store.Time(created), store.Time(bound)
			return out, err
		}); err != nil {
			return err
		}
		_, err = k.log.Append(tx, k.official(officer, "resource.look", resource.String(), ""))
		return err
	})
	return m, err
}
