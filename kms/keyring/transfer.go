package keyring

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

const (
	// transferApprovalLife is how long the first officer's approval waits for the second.
	transferApprovalLife = 7 * 24 * time.Hour
	// recordingDetailsLabel begins the associated data of a recording's details
	// (docs/reference/recording-format.md).
	recordingDetailsLabel = "sotto recording 1 details"
)

var (
	validRecipient = lazyregexp.New(`^u_[a-z0-9]{1,62}$`)

	countOwnership   = Domain.Query(`SELECT count(*) FROM kr_member WHERE resource = ? AND subject = ? AND role = 'moderator' AND NOT acting`)
	countLeaverOwner = Domain.Query(`SELECT count(*) FROM kr_leaver WHERE resource = ? AND subject = ? AND role IN ('moderator', '` + roleRemovedModerator + `')`)
	demoteModerators = Domain.Query(`UPDATE kr_member SET role = 'participant', acting = FALSE WHERE resource = ?`)
	getTransfer      = Domain.Query(`SELECT officer FROM kr_transfer WHERE resource = ? AND recipient = ? AND at > ?`)
	dropTransfer     = Domain.Query(`DELETE FROM kr_transfer WHERE resource = ?`)
	putTransfer      = Domain.Query(`INSERT INTO kr_transfer (resource, recipient, officer, at) VALUES (?, ?, ?, ?)
		ON CONFLICT (resource) DO UPDATE SET recipient = excluded.recipient, officer = excluded.officer, at = excluded.at`)
)

// Transfer asks for the resource of a leaver's recording to get a new moderator.
type Transfer struct {
	From    string `json:"from"`    // account ID of the leaver
	To      string `json:"to"`      // account ID of the new owner
	Key     string `json:"key"`     // URI of a key of the resource
	Details string `json:"details"` // the recording's details under that key, in base64url
}

// TransferResult is the state of a Transfer.
type TransferResult struct {
	ApprovalsNeeded int `json:"approvalsNeeded"` // 0: the transfer is complete
}

// Transfers gives the keys of leavers' recordings to new owners.
//
// The list of recordings comes from the appliance, which is not trusted. The details prove that a
// resource is a recording rather than a space, and only the identity service can declare a leaver.
type Transfers struct {
	Keyring *Keyring
	// Guard runs a change if the recipients are active accounts, after the keyring has learned of all
	// leavers. Without it, as in a KMS that has no identity service, transfers are refused.
	Guard func(ctx context.Context, recipients []string, change func() error) error
}

// Request makes a transfer if the organization has no officers. Otherwise it changes nothing, and
// reports how many of them must approve. The caller authorizes the actor.
func (t Transfers) Request(ctx context.Context, actor string, q Transfer) (TransferResult, error) {
	return t.guardTransfer(ctx, actor, false, q)
}

// Approve adds an officer's approval. That of a second person completes the transfer.
func (t Transfers) Approve(ctx context.Context, officer string, q Transfer) (TransferResult, error) {
	return t.guardTransfer(ctx, officer, true, q)
}

func (t Transfers) guardTransfer(ctx context.Context, actor string, isOfficer bool, q Transfer) (out TransferResult, err error) {
	if t.Guard == nil {
		return out, wire.Refuse(wire.StatusConflict, "a transfer needs an identity service")
	}
	if !validRecipient().MatchString(q.To) || !validName(q.From) || q.From == q.To {
		return out, wire.Refuse(wire.StatusBadRequest, "from and to must be the IDs of two accounts")
	}
	err = t.Guard(ctx, []string{q.To}, func() (err error) {
		out, err = t.advanceTransfer(ctx, actor, isOfficer, q)
		return err
	})
	return out, err
}

func (t Transfers) advanceTransfer(ctx context.Context, actor string, isOfficer bool, q Transfer) (out TransferResult, err error) {
	k := t.Keyring
	from, to := k.named(q.From), k.named(q.To)
	err = k.update(ctx, func(tx *store.Tx) error {
		out = TransferResult{}
		e := k.official(actor, "recording.transfer", to, "from "+from)
		r, err := t.findRecording(tx, q, e)
		if err != nil {
			return err
		}
		e.Resource = k.uri(wire.Resources, r.id).String()
		var count int
		if err := tx.One(countOwnership, []any{r.id, to}, &count); err != nil || count > 0 {
			return err
		}
		if err := tx.One(countLeaverOwner, []any{r.id, from}, &count); err != nil {
			return err
		} else if count == 0 {
			return refuse(e, wire.Refuse(wire.StatusConflict, "the account did not own the recording's key, or is not disabled or deleted"), "not a leaver's")
		}
		if out.ApprovalsNeeded, err = t.collectApprovals(tx, r.id, to, isOfficer, e); err != nil || out.ApprovalsNeeded > 0 {
			return err
		}
		return t.replaceOwner(tx, r, q, e)
	})
	if errors.Is(err, ErrSame) {
		return out, err
	}
	return out, k.answer(ctx, err)
}

// findRecording returns the resource of the key, if the details are authentic.
func (t Transfers) findRecording(tx *store.Tx, q Transfer, e audit.Entry) (r resourceRow, err error) {
	k := t.Keyring
	notRecording := refuse(e, wire.Refuse(wire.StatusForbidden, "the key is not that of a recording"), "not a recording")
	uri, _ := wire.ParseURI(q.Key) // a malformed one names no key
	rows, err := store.All(tx, getKey, []any{k.local(uri), k.cfg.Host}, scanKey)
	if err != nil {
		return r, err
	} else if len(rows) == 0 {
		return r, notRecording
	}
	row := rows[0]
	if r, err = k.resource(tx, row.resource, "", e); err != nil {
		return r, err
	}
	key, err := k.cfg.Barrier.Unwrap(tx, k.keyPlace(row.id), row.box)
	if err != nil {
		return r, err
	}
	defer key.Wipe()
	if !r.moderated || verifyRecordingDetails(key.Expose(), q.Details, r.id, strings.TrimSuffix(row.creator, "@"+k.cfg.Host)) != nil {
		return r, notRecording
	}
	return r, nil
}

func verifyRecordingDetails(key []byte, details, resource, author string) error {
	sealed, err := base64.RawURLEncoding.DecodeString(details)
	if err != nil {
		return err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return err
	}
	var associated []byte
	for _, field := range []string{recordingDetailsLabel, resource, author} {
		associated = append(binary.BigEndian.AppendUint32(associated, uint32(len(field))), field...)
	}
	plaintext, err := aead.Open(nil, nil, sealed, associated)
	clear(plaintext)
	return err
}

// collectApprovals adds the approval of e.Actor if that is an officer, and returns how many are missing.
func (t Transfers) collectApprovals(tx *store.Tx, resource, to string, isOfficer bool, e audit.Entry) (missing int, err error) {
	k := t.Keyring
	officers, err := listOfficers(tx, k.cfg.Host)
	if err != nil || len(officers) == 0 {
		return 0, err
	}
	switch single, err := hasSingleAdministrator(tx, k.cfg.Host); {
	case err != nil || single && isOfficer:
		return 0, err
	case single:
		return 1, nil
	}
	var first string
	if err := tx.One(getTransfer, []any{resource, to, store.Micros(k.now().Add(-transferApprovalLife))}, &first); err != nil && !errors.Is(err, store.ErrNone) {
		return 0, err
	}
	switch approved := slices.ContainsFunc(officers.present(), func(o Officer) bool { return o.Name == first }); {
	case approved && isOfficer && first != e.Actor:
		return 0, checkQuorum(tx, k.cfg.Host, first, e.Actor)
	case approved:
		return 1, nil
	case !isOfficer:
		return 2, nil
	}
	if _, err := tx.Exec(putTransfer, resource, to, e.Actor, store.Micros(k.now())); err != nil {
		return 0, err
	}
	e.Event = "recording.transfer.ask"
	_, err = k.log.Append(tx, e)
	return 1, err
}

// replaceOwner makes the recipient the only moderator, also if the leaver's account is enabled again.
func (t Transfers) replaceOwner(tx *store.Tx, r resourceRow, q Transfer, e audit.Entry) error {
	k := t.Keyring
	if _, err := tx.Exec(dropLeaver, k.named(q.From), r.id); err != nil {
		return err
	}
	if _, err := tx.Exec(setIncumbency, "", r.id); err != nil {
		return err
	}
	for _, query := range []store.Query{dropTransfer, demoteModerators} {
		if _, err := tx.Exec(query, r.id); err != nil {
			return err
		}
	}
	if _, err := k.log.Append(tx, e); err != nil {
		return err
	}
	_, err := k.letIn(tx, wire.Caller{User: e.Actor, Domain: k.cfg.Host}, r, []string{q.To}, wire.Moderator)
	return err
}
