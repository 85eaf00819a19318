package keyring

import (
	"context"

	"github.com/sotto-edge/sotto/internal/format/mailaddress"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Inbound is the type of the service that writes for sources. It gets only their keys, so it needs no
// consent. It is not among Services, so it can be given none.
const Inbound Service = "inbound"

// Mail is the consent that an Inbound service needs for the keys of mail sources. No account has this type.
const Mail Service = "mail"

// isMemberKey is the SQL condition that a key is not a source's, as wire.IsSource decides.
const isMemberKey = `NOT (substr(creator, 1, 4) = '` + wire.SourcePrefix + `' AND substr(creator, 21, 1) = '@'
	AND ltrim(substr(creator, 5, 16), 'abcdefghijklmnopqrstuvwxyz234567') = '')`

// A source's key has the place of the key that was current at its creation. It is therefore outdated
// by every rotation, also one by an instance that knows nothing of sources.
var (
	findSource   = Domain.Query(selectSources + `WHERE s.resource = ? AND s.digest = ?`)
	getSourceKey = Domain.Query(`SELECT ` + keyColumns + ` FROM kr_key WHERE id = ? AND place = ?`)
	useSource    = Domain.Query(`UPDATE kr_source SET used = ?, key_id = ? WHERE id = ?`)
)

// ReleaseSourceKey gives an Inbound service the key of the source that has a secret. No removed member
// has had access to that key. It refuses an unknown secret with 404, and a paused source with 409.
func (s Sources) ReleaseSourceKey(ctx context.Context, who wire.Caller, resource wire.URI, secret wire.Bearer) (source wire.Source, key wire.Key, err error) {
	return s.releaseKey(ctx, who, resource, wire.Source{Secret: secret})
}

// ReleaseMailKey is ReleaseSourceKey for a mail source. It refuses with 403 without the consent to Mail.
func (s Sources) ReleaseMailKey(ctx context.Context, who wire.Caller, resource wire.URI, secret wire.Bearer) (wire.Source, wire.Key, error) {
	return s.releaseKey(ctx, who, resource, wire.Source{Secret: secret, Mail: true})
}

func (s Sources) checkConsent(tx *store.Tx, source wire.Source, e audit.Entry) error {
	if !source.Mail {
		return nil
	}
	return s.Keyring.consented(tx, wire.Caller{Service: string(Mail)}, e)
}

func (s Sources) releaseKey(ctx context.Context, who wire.Caller, resource wire.URI, wanted wire.Source) (source wire.Source, key wire.Key, err error) {
	k := s.Keyring
	e := k.entry(who, "key.release", resource)
	e.Resource = resource.String()
	if who.Service != string(Inbound) || who.Peer != "" || who.Domain != k.cfg.Host {
		return source, key, k.answer(ctx, refuse(e, forbidden, "not an inbound service of this organization"))
	}
	if s.CatchUp != nil {
		if err := s.CatchUp(ctx, resource); err != nil {
			return source, key, err
		}
	}
	err = k.do(ctx, &job{again: true, run: func(tx *store.Tx) error {
		key.Wipe() // of an earlier attempt
		rows, err := store.All(tx, findSource, []any{k.local(resource), hashSecret(wanted)}, s.scanSource)
		if err != nil {
			return err
		} else if len(rows) == 0 {
			return errNoSource // not audited, because anyone on the network can cause it
		}
		if err := s.checkConsent(tx, wanted, e); err != nil {
			return err
		}
		r, err := k.resource(tx, rows[0].resource, "", e)
		if err != nil {
			return err
		}
		if source = rows[0].Source; source.Paused {
			return refuse(e, wire.Refuse(wire.StatusConflict, "the owner of the source is not a member, or its secret has ended"), source.ID+" is paused")
		}
		row, err := s.ensureKey(tx, r, rows[0])
		if err != nil {
			return err
		}
		if key, err = k.open(tx, row); err != nil {
			return err
		}
		if _, err := tx.Exec(useSource, store.Micros(k.now()), row.id, source.ID); err != nil {
			return err
		}
		e := e
		e.Object, e.Reason = key.URI.String(), source.ID
		_, err = k.log.Append(tx, e)
		return err
	}})
	if err != nil {
		key.Wipe()
		return wire.Source{}, wire.Key{}, k.answer(ctx, err)
	}
	return source, key, nil
}

// ensureKey returns the key of a source, which it creates if the resource's key has changed since the last.
func (s Sources) ensureKey(tx *store.Tx, r resourceRow, source sourceRow) (keyRow, error) {
	k := s.Keyring
	rows, err := store.All(tx, getSourceKey, []any{source.key, r.bound}, scanKey)
	if err != nil {
		return keyRow{}, err
	} else if len(rows) > 0 {
		return rows[0], nil
	}
	key, now := seal.RandomKey(), store.Micros(k.now())
	defer key.Wipe()
	row := keyRow{id: wire.NewID().String(), creator: k.named(source.ID), client: source.Name, resource: r.id, created: now, bound: now}
	if source.Mail {
		row.client += mailaddress.KeySuffix
	}
	if row.box, err = k.cfg.Barrier.Wrap(tx, k.keyPlace(row.id), key); err != nil {
		return row, err
	}
	if _, err := tx.Exec(addKey, row.id, k.cfg.Host, row.creator, row.client, now, r.id, now, r.bound, row.box.KEK, row.box.Bytes); err != nil {
		return row, err
	}
	e := k.entry(wire.Caller{User: source.ID, Domain: k.cfg.Host}, "key.create", k.uri(wire.Keys, row.id))
	e.Resource = k.uri(wire.Resources, r.id).String()
	_, err = k.log.Append(tx, e)
	return row, err
}
