package keyring

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/recent"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

const keyColumns = `id, creator, client, created, resource, bound, kek, wrapped`

var (
	getKey     = Domain.Query(`SELECT ` + keyColumns + ` FROM kr_key WHERE id = ? AND org = ?`)
	latestKeys = Domain.Query(`SELECT ` + keyColumns + ` FROM kr_key WHERE resource = ? AND bound >= ? AND bound < ? AND ` + isMemberKey + ` ORDER BY place DESC LIMIT ?`)
	getRole    = Domain.Query(`SELECT id, authid, role, created FROM kr_member WHERE resource = ? AND subject = ?`)
)

type keyRow struct {
	id, creator, client, resource string
	created, bound                int64
	box                           seal.Box
}

func scanKey(r store.Row) (out keyRow, err error) {
	err = r.Scan(&out.id, &out.creator, &out.client, &out.created, &out.resource, &out.bound, &out.box.KEK, &out.box.Bytes)
	return out, err
}

func (k *Keyring) uri(kind wire.Kind, id string) wire.URI {
	parsed, ok := wire.ParseID(id)
	if !ok {
		return wire.URI{}
	}
	return wire.URI{Host: k.cfg.Host, Kind: kind, ID: parsed}
}

func (k *Keyring) keyPlace(id string) seal.Place {
	return seal.Place{Org: k.cfg.Host, Kind: "key", ID: id}
}

// open makes a key to hand out of its row.
func (k *Keyring) open(tx *store.Tx, r keyRow) (wire.Key, error) {
	key, err := k.cfg.Barrier.Unwrap(tx, k.keyPlace(r.id), r.box)
	if err != nil {
		return wire.Key{}, err
	}
	defer key.Wipe()
	return k.describe(r, key)
}

func (k *Keyring) describe(r keyRow, key seal.Key) (wire.Key, error) {
	m, err := wire.NewMaterial(key.Expose())
	if err != nil {
		return wire.Key{}, err
	}
	out := wire.Key{URI: k.uri(wire.Keys, r.id), Material: m, User: r.creator, Client: r.client, Created: store.Time(r.created)}
	if r.resource != "" {
		out.Resource, out.Bound = k.uri(wire.Resources, r.resource), store.Time(r.bound)
	}
	return out, nil
}

// mayFetch says whether a caller may have the keys of a resource.
func (k *Keyring) mayFetch(tx *store.Tx, who wire.Caller, resource string, e audit.Entry) (resourceRow, error) {
	r, err := k.resource(tx, resource, k.subject(who.User, who.Domain), e)
	if err != nil {
		return r, err
	}
	switch {
	case who.Peer != "" && who.Domain != who.Peer:
		return r, refuse(e, forbidden, "another KMS asks for a user who is not of its domain")
	case who.Peer == "" && who.Domain != k.cfg.Host:
		return r, refuse(e, forbidden, "a user of another domain goes through his own KMS")
	case r.excludesCaller(who, k.subject(who.User, who.Domain)):
		return r, refuse(e, forbidden, "reserved for its creator and for services of the type "+r.reservedFor)
	case who.Service == string(Summarizer) && r.reservedFor == "":
		return r, refuse(e, forbidden, "a summarizer fetches only the keys that are reserved for it")
	case who.Service == string(Inbound), who.Service == string(Mail):
		return r, refuse(e, forbidden, "an inbound service fetches only the keys of sources")
	case who.Service == string(XMPP) && !(r.fixed && r.hasXMPPContact()):
		return r, refuse(e, forbidden, "the XMPP gateway fetches only the keys of direct spaces with XMPP contacts")
	case connectorcert.IsType(who.Service):
		return r, refuse(e, forbidden, "a connector fetches no keys")
	case who.Service != "":
		return r, k.consented(tx, who, e)
	case r.caller == "":
		return r, refuse(e, forbidden, reasonNoAuthorization)
	}
	return r, nil
}

// consented says whether the organisation lets a type of service see plaintext. Its own services only, and no type by default.
func (k *Keyring) consented(tx *store.Tx, who wire.Caller, e audit.Entry) error {
	if who.Peer != "" {
		return refuse(e, forbidden, "a service of another organisation")
	}
	allowed, asked := false, ""
	if err := tx.One(getConsent, []any{k.cfg.Host, encodeConsentType(Service(who.Service))}, &allowed, &asked); err != nil && !errors.Is(err, store.ErrNone) {
		return err
	}
	if !allowed {
		return refuse(e, forbidden, "the organisation has not consented to services of this type")
	}
	return nil
}

// fetch decides about one key and records it. The key is the caller's to overwrite.
func (k *Keyring) fetch(tx *store.Tx, who wire.Caller, uri wire.URI) (wire.Key, error) {
	e := k.entry(who, "key.release", uri)
	if uri.Host != k.cfg.Host {
		return wire.Key{}, refuse(e, forbidden, "a key of another KMS")
	}
	var r keyRow
	switch err := tx.One(getKey, []any{uri.ID.String(), k.cfg.Host}, &r.id, &r.creator, &r.client, &r.created, &r.resource, &r.bound, &r.box.KEK, &r.box.Bytes); {
	case errors.Is(err, store.ErrNone):
		return wire.Key{}, refuse(e, forbidden, "no such key")
	case err != nil:
		return wire.Key{}, err
	}
	if r.resource == "" {
		if who.Peer != "" || who.Service != "" || r.creator != k.subject(who.User, who.Domain) {
			return wire.Key{}, refuse(e, forbidden, "unbound, and another's")
		}
	} else {
		e.Resource = k.uri(wire.Resources, r.resource).String()
		_, err := k.mayFetch(tx, who, r.resource, e)
		if err := allowRetainedKey(tx, r.id, err); err != nil {
			return wire.Key{}, err
		}
	}
	key, err := r.openForCaller(tx, k, who)
	if errors.Is(err, seal.ErrDamaged) {
		return wire.Key{}, refuse(e, wire.Refuse(wire.StatusInternal, "the key is damaged"), err.Error())
	}
	if err != nil {
		return wire.Key{}, err
	}
	if _, err := k.log.Append(tx, e); err != nil {
		key.Wipe()
		return wire.Key{}, err
	}
	return key, nil
}

// release is a Key that is waited for, but not for ever.
type release struct {
	gone   atomic.Bool // the caller waits no longer
	answer chan released
}

type released struct {
	key wire.Key
	err error
}

// leave ends the wait. The transaction may run still, and be committed: then the audit says so, and perhaps twice.
func (r *release) leave() {
	r.gone.Store(true)
	r.discard()
}

// discard overwrites an answer that nobody waits for.
func (r *release) discard() {
	select {
	case a := <-r.answer:
		a.key.Wipe()
	default:
	}
}

// Key releases one key.
func (k *Keyring) Key(ctx context.Context, who wire.Caller, uri wire.URI) (wire.Key, error) {
	k.mu.Lock()
	away := k.away
	k.mu.Unlock()
	if away {
		if key, err := k.fromCache(who, uri); err == nil {
			return key, nil
		}
	}
	r := &release{answer: make(chan released, 1)}
	var key wire.Key
	j := &job{again: true, run: func(tx *store.Tx) (err error) {
		key.Wipe() // of a try before
		key, err = k.fetch(tx, who, uri)
		return err
	}, end: func(err error, before recent.State) {
		if err != nil {
			key.Wipe()
			key = wire.Key{}
		} else if key.Resource != (wire.URI{}) {
			k.cache.Put(k.ticket(who, uri), key, k.now(), &before)
		}
		r.answer <- released{key, err}
		if r.gone.Load() {
			r.discard()
		}
	}}
	hurry, patience := time.NewTimer(k.cfg.Hurry), time.NewTimer(k.cfg.Patience)
	defer hurry.Stop()
	defer patience.Stop()
	defer r.leave()
	queue, closed := k.queue, k.group.Context().Done()
	for {
		select {
		case queue <- j:
			queue, closed = nil, nil // what has begun is answered
		case a := <-r.answer:
			return k.told(ctx, a)
		case <-hurry.C:
			k.missed()
			switch cached, err := k.fromCache(who, uri); {
			case err == nil:
				return cached, nil
			case !errors.Is(err, errNotCached):
				return wire.Key{}, k.answer(ctx, err)
			}
			// Perhaps the database is only slow. Who has nothing in memory is better served late than refused.
		case <-patience.C:
			return wire.Key{}, k.answer(ctx, errNotCached)
		case <-closed:
			return wire.Key{}, k.answer(ctx, store.ErrClosed)
		case <-ctx.Done():
			return wire.Key{}, ctx.Err()
		}
	}
}

// missed is called when the database has not answered in time: releases turn to the cache first, until it does.
func (k *Keyring) missed() {
	k.mu.Lock()
	k.away = true
	k.mu.Unlock()
	select {
	case k.probe <- struct{}{}:
	default:
	}
}

func (k *Keyring) told(ctx context.Context, a released) (wire.Key, error) {
	if a.err != nil {
		return wire.Key{}, k.answer(ctx, a.err)
	}
	return a.key, nil
}

var errNotCached = errors.New("keyring: the database is unavailable and the key is not cached for this caller")

func (k *Keyring) ticket(who wire.Caller, uri wire.URI) recent.Ticket {
	via := who.Peer
	if who.Integration { // it must not get a reserved key that its user has fetched
		via += " integration"
	}
	return recent.Ticket{Subject: k.subject(who.User, who.Domain), Service: who.Service, Via: via, Key: uri.String()}
}

// fromCache releases what was released a moment ago, once that is recorded.
func (k *Keyring) fromCache(who wire.Caller, uri wire.URI) (wire.Key, error) {
	if k.spool == nil {
		return wire.Key{}, errNotCached
	}
	if sealed, _ := k.cfg.Barrier.Sealed(); sealed {
		return wire.Key{}, seal.ErrSealed
	}
	now := k.now()
	key, ok := k.cache.Get(k.ticket(who, uri), now)
	if !ok {
		return wire.Key{}, errNotCached
	}
	e := k.entry(who, "key.release", uri)
	e.Resource, e.Reason = key.Resource.String(), "from memory, the database was away"
	if err := k.spool.Add(e, now); err != nil {
		key.Wipe()
		return wire.Key{}, err
	}
	return key, nil
}

// ResourceKeys releases keys of a resource, the latest first.
func (k *Keyring) ResourceKeys(ctx context.Context, who wire.Caller, uri wire.URI, which wire.Range) ([]wire.Key, error) {
	before := which.Before
	if before == 0 {
		before = 1<<63 - 1
	}
	var keys []wire.Key
	err := k.update(ctx, func(tx *store.Tx) error {
		wipeAll(keys)
		keys = nil
		e := k.entry(who, "key.release", uri)
		e.Resource = uri.String()
		r, err := k.mayFetch(tx, who, k.local(uri), e)
		if err != nil {
			return err
		}
		rows, err := store.All(tx, latestKeys, []any{r.id, which.After, before, min(which.Count, wire.MaxKeys)}, scanKey)
		if err != nil {
			return err
		}
		keys, err = k.openAll(tx, who, rows, e)
		return err
	})
	if err != nil {
		wipeAll(keys)
		return nil, k.answer(ctx, err)
	}
	return keys, nil
}

// openAll opens keys and records each.
func (k *Keyring) openAll(tx *store.Tx, caller wire.Caller, rows []keyRow, e audit.Entry) (keys []wire.Key, err error) {
	for _, row := range rows {
		key, err := row.openForCaller(tx, k, caller)
		if err == nil {
			keys = append(keys, key)
			e.Object = key.URI.String()
			_, err = k.log.Append(tx, e)
		}
		if err != nil {
			wipeAll(keys)
			return nil, err
		}
	}
	return keys, nil
}

func wipeAll(keys []wire.Key) {
	for i := range keys {
		keys[i].Wipe()
	}
}

// local is the id of an object of this KMS, and no id for one of another.
func (k *Keyring) local(u wire.URI) string {
	if u.Host != k.cfg.Host {
		return "-"
	}
	return u.ID.String()
}
