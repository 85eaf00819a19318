package library

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const eventTransferred = "recording.transferred"

type transferRequest struct {
	To string `json:"to"`
}

// transfer gives a recording of the caller to another account. Like delete, it also takes the ID of a
// recording that has no entry.
func (a accountAPI) transfer(c call, in transferRequest) (any, error) {
	if !validName().MatchString(in.To) {
		return nil, newBadRequest("to must be the ID of another user of this organization")
	}
	if _, err := a.findEntry(c, getOwnedRecording); err != nil {
		return nil, err
	}
	if err := a.cfg.CheckTransfer(c.Context(), c.account, in.To); err != nil {
		return nil, err
	}
	return a.change(c, eventTransferred, in.To, getOwnedRecording, func(tx *store.Tx, e catalog.Entry) error {
		if all, err := catalog.GetRecording(tx, e.Recording); err != nil {
			return err
		} else if all.IsRunning(time.Now()) {
			return errRunning
		}
		return catalog.TransferRecordings(tx, in.To, e.Recording)
	})
}

// getOwnedRecording is getOwned, but for the ID of a part it returns only the room and the recording.
func getOwnedRecording(tx *store.Tx, c call) (catalog.Entry, error) {
	if !validID().MatchString(c.id) {
		return getOwned(tx, c)
	}
	d, err := catalog.GetDirectory(tx, c.id)
	if err == nil && d.Owner != c.account {
		err = admin.ErrNotFound
	}
	return catalog.Entry{Room: d.Room, Recording: d.Recording}, err
}

// CountOwned returns the number of an account's recordings.
func (l *Library) CountOwned(ctx context.Context, account string) (count int, err error) {
	err = l.view(ctx, func(tx *store.Tx) error {
		recordings, err := catalog.ListOwnedRecordings(tx, account)
		count = len(recordings)
		return err
	})
	return count, err
}

// TransferAll gives all recordings of an account to another, or none. The caller authorizes the
// request and checks both accounts.
func (l *Library) TransferAll(ctx context.Context, from, to string) (out adminops.TransferredRecordings, err error) {
	var recordings []string
	var entries []catalog.Entry
	if err := l.update(ctx, func(tx *store.Tx) (err error) {
		if recordings, err = catalog.ListOwnedRecordings(tx, from); err != nil {
			return err
		}
		if err := catalog.TransferRecordings(tx, to, recordings...); err != nil {
			return err
		}
		entries, err = catalog.ListInherited(tx, to, from)
		return err
	}); err != nil {
		return out, err
	}
	for _, recording := range recordings {
		l.cfg.Audit(Event{Name: eventTransferred, Recording: recording, Detail: to})
	}
	out = adminops.TransferredRecordings{Transferred: len(recordings), Encrypted: make([]adminops.EncryptedRecording, len(entries))}
	for i, e := range entries {
		out.Encrypted[i] = adminops.EncryptedRecording{Recording: e.Recording, Key: e.KeyURI, Details: e.Sealed}
	}
	return out, nil
}

// checkHolds returns errHeld if a legal hold covers the owner of a recording or a former one.
func checkHolds(tx *store.Tx, accounts Accounts, recording, owner string) error {
	owners, err := catalog.ListFormerOwners(tx, recording)
	if err != nil || owner == "" {
		return err
	}
	for _, account := range append(owners, owner) {
		if held, err := accounts.IsHeld(tx, account); err != nil {
			return err
		} else if held {
			return errHeld
		}
	}
	return nil
}
