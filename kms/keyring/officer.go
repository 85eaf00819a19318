package keyring

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Service is a type of plaintext service. An organisation consents to each by itself.
type Service string

// The types of plaintext services.
const (
	Media     Service = "media"      // transcoding, mixing, telephony, recording
	Documents Service = "documents"  // transcoding of documents
	API       Service = "api"        // the API server, on behalf of bots
	Index     Service = "index"      // search
	Discovery Service = "ediscovery" // search for compliance
	Calendar  Service = "calendar"   // calendar programs of others; Sotto's own connector is CalDAV
	Interop   Service = "interop"    // messaging and presence of other systems
	Assistant Service = "assistant"  // automation programs of others; Sotto's own assistant is Summarizer
	Recorder  Service = "recorder"   // the recording connector: gets certificates, creates escrow keys and fetches none
	Archive   Service = "archive"    // the events API for external archives
	DLP       Service = "dlp"        // data loss prevention
	Telephone Service = "telephone"  // the SIP gateway: gets certificates and fetches no keys
	Streaming Service = "streaming"  // the streaming connector: gets certificates and fetches no keys
	Captions  Service = "captions"   // the captions connector: gets certificates and fetches no keys
)

// Services are all types.
func Services() []Service {
	return []Service{Media, Documents, API, Index, Discovery, Calendar, Interop, Assistant, Recorder, Archive, DLP, Mail, Telephone, Streaming, CalDAV, XMPP, Captions, Summarizer}
}

var (
	setConsent   = Domain.Query(`INSERT INTO kr_consent (org, service, allowed, asked, officer, at) VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT (org, service) DO UPDATE SET allowed = excluded.allowed, asked = excluded.asked, officer = excluded.officer, at = excluded.at`)
	getConsent   = Domain.Query(`SELECT allowed, asked FROM kr_consent WHERE org = ? AND service = ?`)
	allConsents  = Domain.Query(`SELECT service, allowed, asked FROM kr_consent WHERE org = ? AND (allowed OR asked <> '') ORDER BY service`)
	addDeletion  = Domain.Query(`INSERT INTO kr_deletion (resource, org, asked, days, agreed, due) VALUES (?, ?, ?, ?, '', 0)`)
	getDeletion  = Domain.Query(`SELECT resource, asked, days, agreed, due FROM kr_deletion WHERE resource = ? AND org = ?`)
	setDeletion  = Domain.Query(`UPDATE kr_deletion SET agreed = ?, due = ? WHERE resource = ?`)
	dropDeletion = Domain.Query(`DELETE FROM kr_deletion WHERE resource = ?`)
	dueDeletions = Domain.Query(`SELECT resource, asked, days, agreed, due FROM kr_deletion WHERE org = ? AND due > 0 AND due <= ? ORDER BY due LIMIT 100`)
	subjectsOf   = Domain.Query(`SELECT subject FROM kr_member WHERE resource = ?`)
	setState     = Domain.Query(`UPDATE kr_resource SET state = ? WHERE id = ?`)
	destroyKeys  = Domain.Query(`UPDATE kr_key SET wrapped = ?, kek = '' WHERE resource = ?`)
	staleKeys    = Domain.Query(`SELECT ` + keyColumns + ` FROM kr_key WHERE org = ? AND kek <> ? AND kek <> '' AND id > ? ORDER BY id LIMIT 100`)
	rewrapKey    = Domain.Query(`UPDATE kr_key SET kek = ?, wrapped = ? WHERE id = ? AND kek = ?`)
)

// Errors of officers' calls.
var (
	ErrService  = errors.New("keyring: unknown service type")
	ErrDays     = errors.New("keyring: the waiting period for a deletion must be 7 to 30 days")
	ErrSame     = errors.New("keyring: a second person must approve: neither officer may have been appointed through the other, nor both through a third")
	ErrDeletion = errors.New("keyring: no such deletion, or its state does not allow this step")
)

func (k *Keyring) official(officer, event, object, reason string) audit.Entry {
	return audit.Entry{Org: k.cfg.Host, Event: event, Outcome: audit.Done, Actor: officer, Object: object, Reason: reason}
}

// GiveConsent adds an officer's consent to a type of plaintext service. given is false while a second
// officer must still agree.
func (k *Keyring) GiveConsent(ctx context.Context, officer string, service Service) (given bool, err error) {
	if !slices.Contains(Services(), service) {
		return false, ErrService
	}
	err = k.update(ctx, func(tx *store.Tx) error {
		asked := ""
		given = false
		if err := tx.One(getConsent, []any{k.cfg.Host, encodeConsentType(service)}, &given, &asked); err != nil && !errors.Is(err, store.ErrNone) {
			return err
		}
		if given {
			return nil
		}
		if single, err := hasSingleAdministrator(tx, k.cfg.Host); err != nil {
			return err
		} else if single {
			if _, err := k.log.Append(tx, k.official(officer, "consent.ask", string(service), "")); err != nil {
				return err
			}
			asked = officer
		}
		e := k.official(officer, "consent.ask", string(service), "")
		if asked == "" {
			asked = officer
		} else if err := checkQuorum(tx, k.cfg.Host, asked, officer); err != nil {
			return err
		} else {
			given, e.Event, e.Reason = true, "consent.set", "allowed true, asked by "+asked
		}
		if _, err := tx.Exec(setConsent, k.cfg.Host, encodeConsentType(service), given, asked, officer, store.Micros(k.now())); err != nil {
			return err
		}
		_, err := k.log.Append(tx, e)
		return err
	})
	return given && err == nil, err
}

// TakeConsent takes that back, from whoever has said it, and holds for the next release.
func (k *Keyring) TakeConsent(ctx context.Context, by string, service Service) error {
	if !slices.Contains(Services(), service) {
		return ErrService
	}
	k.cache.DropServices(string(service))
	defer k.cache.DropServices(string(service))
	return k.update(ctx, func(tx *store.Tx) error {
		if _, err := tx.Exec(setConsent, k.cfg.Host, encodeConsentType(service), false, "", by, store.Micros(k.now())); err != nil {
			return err
		}
		_, err := k.log.Append(tx, k.official(by, "consent.set", string(service), "allowed false"))
		return err
	})
}

// Consents returns the types that may see plaintext, and by whom it was asked for others that wait for a second person.
func (k *Keyring) Consents(ctx context.Context) (given []Service, asked map[Service]string, err error) {
	err = k.cfg.Store.Poll(ctx, func(tx *store.Tx) error {
		given, asked = nil, map[Service]string{}
		_, err := store.All(tx, allConsents, []any{k.cfg.Host}, func(r store.Row) (_ struct{}, err error) {
			var s string
			var allowed bool
			var by string
			if err = r.Scan(&s, &allowed, &by); allowed {
				given = append(given, decodeConsentType(s))
			} else if err == nil {
				asked[decodeConsentType(s)] = by
			}
			return struct{}{}, err
		})
		return err
	})
	return given, asked, err
}

// Deletion is a resource whose keys are to be deleted.
type Deletion struct {
	Resource wire.URI  `json:"resource"`
	Asked    string    `json:"asked"`            // by whom
	Agreed   string    `json:"agreed,omitempty"` // by whom; empty: nobody yet, and nothing has changed
	Days     int       `json:"days"`
	Due      time.Time `json:"due"`
}

func (k *Keyring) deletion(tx *store.Tx, resource wire.URI) (Deletion, error) {
	var d Deletion
	var id string
	var days, due int64
	err := tx.One(getDeletion, []any{k.local(resource), k.cfg.Host}, &id, &d.Asked, &days, &d.Agreed, &due)
	if errors.Is(err, store.ErrNone) {
		return d, ErrDeletion
	}
	d.Resource, d.Days, d.Due = resource, int(days), store.Time(due)
	return d, err
}

// AskDeletion asks for the keys of a resource to be deleted. Nothing happens until another officer agrees.
func (k *Keyring) AskDeletion(ctx context.Context, officer string, resource wire.URI, days int) error {
	if days < 7 || days > 30 {
		return ErrDays
	}
	return k.update(ctx, func(tx *store.Tx) error {
		e := k.official(officer, "deletion.ask", resource.String(), fmt.Sprintf("%d days", days))
		if _, err := k.resource(tx, k.local(resource), "", e); errors.As(err, new(*refusal)) {
			return ErrDeletion
		} else if err != nil {
			return err
		}
		if _, err := k.deletion(tx, resource); err == nil {
			return ErrDeletion
		} else if !errors.Is(err, ErrDeletion) {
			return err
		}
		if _, err := tx.Exec(addDeletion, k.local(resource), k.cfg.Host, officer, days); err != nil {
			return err
		}
		_, err := k.log.Append(tx, e)
		return err
	})
}

// AgreeDeletion is the second person's word: neither of the two, nor anybody who owes it to them, has made the other an officer. The
// keys are disabled at once, and gone after the days that were asked for.
func (k *Keyring) AgreeDeletion(ctx context.Context, officer string, resource wire.URI) (Deletion, error) {
	defer k.taken(resource)()
	var d Deletion
	err := k.update(ctx, func(tx *store.Tx) (err error) {
		if d, err = k.deletion(tx, resource); err != nil {
			return err
		}
		if d.Agreed != "" {
			return ErrDeletion
		}
		if err := checkQuorum(tx, k.cfg.Host, d.Asked, officer); err != nil {
			return err
		}
		d.Agreed, d.Due = officer, store.Time(store.Micros(k.now().AddDate(0, 0, d.Days)))
		if _, err := tx.Exec(setDeletion, officer, store.Micros(d.Due), k.local(resource)); err != nil {
			return err
		}
		if _, err := tx.Exec(setState, disabled, k.local(resource)); err != nil {
			return err
		}
		row, err := k.log.Append(tx, k.official(officer, "deletion.agree", resource.String(), "due "+d.Due.Format(time.RFC3339)))
		if err != nil {
			return err
		}
		subjects, err := store.All(tx, subjectsOf, []any{k.local(resource)}, func(r store.Row) (s string, err error) {
			err = r.Scan(&s)
			return s, err
		})
		if err != nil {
			return err
		}
		return k.withdraw(tx, row, k.local(resource), subjects...)
	})
	return d, err
}

// CancelDeletion takes a deletion back, by either officer or a third one, as long as it is not done.
func (k *Keyring) CancelDeletion(ctx context.Context, officer string, resource wire.URI) error {
	return k.update(ctx, func(tx *store.Tx) error {
		if _, err := k.deletion(tx, resource); err != nil {
			return err
		}
		if _, err := tx.Exec(dropDeletion, k.local(resource)); err != nil {
			return err
		}
		if _, err := tx.Exec(setState, active, k.local(resource)); err != nil {
			return err
		}
		_, err := k.log.Append(tx, k.official(officer, "deletion.cancel", resource.String(), ""))
		return err
	})
}

// destroyDue destroys the keys whose waiting period has ended at the given retention time.
func (k *Keyring) destroyDue(ctx context.Context, now time.Time) error {
	return k.update(ctx, func(tx *store.Tx) error {
		type row struct{ resource, asked, agreed string }
		rows, err := store.All(tx, dueDeletions, []any{k.cfg.Host, store.Micros(now)}, func(r store.Row) (out row, err error) {
			var days, due int64
			err = r.Scan(&out.resource, &out.asked, &days, &out.agreed, &due)
			return out, err
		})
		if err != nil {
			return err
		}
		for _, r := range rows {
			if _, err := tx.Exec(destroyKeys, []byte{}, r.resource); err != nil {
				return err
			}
			if _, err := tx.Exec(deleteSources, r.resource); err != nil {
				return err
			}
			if _, err := tx.Exec(setState, destroyed, r.resource); err != nil {
				return err
			}
			if _, err := tx.Exec(dropDeletion, r.resource); err != nil {
				return err
			}
			e := k.official("", "key.destroy", k.uri(wire.Resources, r.resource).String(), "asked by "+r.asked+", agreed by "+r.agreed)
			if _, err := k.log.Append(tx, e); err != nil {
				return err
			}
		}
		return nil
	})
}

// Rewrapped is what came of a new key-encryption key.
type Rewrapped struct {
	Keys    int // that are wrapped by it
	Damaged int // that do not open: they stay as they are, and the old one with them. The log names them.
}

// RotateKEK makes a new key-encryption key and wraps every key by it, while all of them are in use. Broken off, it goes on at Resume.
func (k *Keyring) RotateKEK(ctx context.Context, officer string) (Rewrapped, error) {
	err := k.update(ctx, func(tx *store.Tx) error {
		for _, org := range []string{k.cfg.Host, ""} {
			if err := k.cfg.Barrier.NewKEK(tx, org); err != nil {
				return err
			}
		}
		_, err := k.log.Append(tx, k.official(officer, "kek.rotate", "", ""))
		return err
	})
	if err != nil {
		return Rewrapped{}, explainRotationError(err)
	}
	out, err := k.resumeKEK(ctx)
	return out, explainRotationError(err)
}

// explainRotationError adds the remedy to the error of a rotation. It returns nil for nil.
func explainRotationError(err error) error {
	if errors.Is(err, store.ErrUnknown) {
		return fmt.Errorf("keyring: the old key may still be in use, so repeat the rotation: %w", err)
	}
	return err
}

func (k *Keyring) resumeKEK(ctx context.Context) (out Rewrapped, err error) {
	for after := ""; ; {
		var rows []keyRow
		var damaged []error
		err := k.update(ctx, func(tx *store.Tx) error {
			damaged = nil
			newest, err := k.cfg.Barrier.Newest(tx, k.cfg.Host)
			if err != nil {
				return err
			}
			if rows, err = store.All(tx, staleKeys, []any{k.cfg.Host, newest, after}, scanKey); err != nil {
				return err
			}
			for _, r := range rows {
				// One that is damaged, or whose key-encryption key is gone, is in nobody else's way.
				if err := k.rewrap(tx, r); errors.Is(err, seal.ErrDamaged) || errors.Is(err, store.ErrNone) {
					damaged = append(damaged, err)
				} else if err != nil {
					return err
				}
			}
			if len(rows) > 0 {
				return nil
			}
			return k.dropKEKs(tx, newest)
		})
		if err != nil || len(rows) == 0 {
			return out, err
		}
		for _, err := range damaged {
			k.cfg.Log.Error("failed to unwrap key; it stays under its old key-encryption key: restore its row from a backup", "err", err)
		}
		out.Keys += len(rows) - len(damaged)
		out.Damaged += len(damaged)
		after = rows[len(rows)-1].id
	}
}

// dropKEKs ends a change of key-encryption keys. The old ones of the organisation stay while a key is wrapped by one.
func (k *Keyring) dropKEKs(tx *store.Tx, newest string) error {
	for _, org := range []string{k.cfg.Host, ""} {
		if err := k.log.RotateKey(tx, org); err != nil {
			return err
		}
	}
	if err := k.cfg.Barrier.DropKEKs(tx, ""); err != nil {
		return err
	}
	left, err := store.All(tx, staleKeys, []any{k.cfg.Host, newest, ""}, scanKey)
	if err != nil || len(left) > 0 {
		return err
	}
	return k.cfg.Barrier.DropKEKs(tx, k.cfg.Host)
}

func (k *Keyring) rewrap(tx *store.Tx, r keyRow) error {
	box, _, err := k.cfg.Barrier.Rewrap(tx, k.keyPlace(r.id), r.box)
	if err != nil {
		return fmt.Errorf("keyring: key %s: %w", r.id, err)
	}
	n, err := tx.Exec(rewrapKey, box.KEK, box.Bytes, r.id, r.box.KEK)
	if err == nil && n != 1 {
		err = fmt.Errorf("keyring: key %s: %d rows changed", r.id, n)
	}
	return err
}

// RotateRoot creates a root key, rewraps every KEK and drops the older root keys. It returns the number
// of KEKs. Resume or the next rotation finishes an interrupted one.
func (k *Keyring) RotateRoot(ctx context.Context, officer string) (int, error) {
	insert, err := k.cfg.Barrier.PrepareRoot()
	if err != nil {
		return 0, err
	}
	if err := k.update(ctx, func(tx *store.Tx) error {
		if _, err := k.log.Append(tx, k.official(officer, "root.rotate", "", "")); err != nil {
			return err
		}
		return insert(tx)
	}); err != nil {
		return 0, explainRotationError(err)
	}
	n, err := k.cfg.Barrier.ResumeRoot(ctx, k.cfg.Store)
	return n, explainRotationError(err)
}

// Reshare replaces the seal, and audits that in the same transaction: see seal.Barrier.Reshare.
func (k *Keyring) Reshare(ctx context.Context, officer string, keeper seal.Keeper) error {
	return k.cfg.Barrier.Reshare(ctx, k.cfg.Store, keeper, func(tx *store.Tx) error {
		_, err := k.log.Append(tx, k.official(officer, "root.reshare", keeper.ID(), ""))
		return err
	})
}

// Seal forgets every key at once, with a row in the audit: nothing is released until somebody unseals.
func (k *Keyring) Seal(ctx context.Context, officer string) error {
	err := k.update(ctx, func(tx *store.Tx) error {
		_, err := k.log.Append(tx, k.official(officer, "root.seal", "", ""))
		return err
	})
	err = errors.Join(err, k.cfg.Barrier.Seal()) // sealed it is, recorded or not
	k.cache.Clear()                              // after it: nothing opens any more that could be put in
	return err
}

// Unseal opens the root keys, records it, and finishes what was broken off. The keeper is closed with the barrier, or here when it opens nothing.
func (k *Keyring) Unseal(ctx context.Context, keeper seal.Keeper) error {
	if err := k.follower.catchUp(ctx); err != nil { // so that an earlier record does not seal it again
		return errors.Join(err, keeper.Close())
	}
	if err := k.cfg.Barrier.Unseal(ctx, k.cfg.Store, keeper); err != nil {
		return errors.Join(err, keeper.Close())
	}
	if err := k.update(ctx, func(tx *store.Tx) error {
		_, err := k.log.Append(tx, k.official("", "root.unseal", keeper.ID(), ""))
		return err
	}); err != nil {
		return err
	}
	return k.Resume(ctx)
}

// Resume finishes what was broken off: for after each unsealing.
func (k *Keyring) Resume(ctx context.Context) error {
	if _, err := k.cfg.Barrier.ResumeRoot(ctx, k.cfg.Store); err != nil {
		return err
	}
	var orgs []string
	if err := k.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		orgs, err = k.cfg.Barrier.Changing(tx)
		return err
	}); err != nil {
		return err
	}
	if slices.Contains(orgs, k.cfg.Host) || slices.Contains(orgs, "") {
		_, err := k.resumeKEK(ctx)
		return err
	}
	return nil
}
