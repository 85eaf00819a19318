package library

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/apptoken"
)

// Intake takes what running meetings and connectors contribute to the library. It is safe for
// concurrent use.
type Intake struct {
	database
	directory string // empty if this node does not record
	inventory *inventory
	queue     *renderQueue
}

// AttachRecording gives an entry to the recording that has started in a directory of this node. It
// returns admin.ErrNotFound unless the account has created the entry for that room, and no other
// recording has it. It is idempotent.
func (in *Intake) AttachRecording(ctx context.Context, id, room, account, part string) error {
	if in.directory == "" || !validID().MatchString(part) {
		return fmt.Errorf("attach recording %q: %w", part, admin.ErrNotFound)
	}
	scanErr := in.inventory.scanRoom(ctx, room) // it may concern another part
	err := in.update(ctx, func(tx *store.Tx) error {
		e, err := catalog.GetRegistered(tx, id, room, account)
		if err != nil {
			return err
		}
		return catalog.AttachEntry(tx, e, part, time.Now())
	})
	if err != nil {
		return cmp.Or(scanErr, err)
	}
	return nil
}

// AddConnectorKey stores the file key of an entry, encrypted to a connector. It returns
// admin.ErrNotFound unless the account has created the entry for that room. An application keeps its
// keys itself, and its entry is created here.
func (in *Intake) AddConnectorKey(ctx context.Context, id, room, account, connector string, sealed []byte) error {
	return in.update(ctx, func(tx *store.Tx) error {
		if apptoken.IsOwner(account) && validEntryID().MatchString(id) {
			if err := createEntry(tx, catalog.Entry{ID: id, Owner: account, Room: room, Created: time.Now()}); err != nil {
				return err
			}
		}
		if _, err := catalog.GetRegistered(tx, id, room, account); err != nil {
			return err
		}
		return catalog.PutConnectorKey(tx, id, connector, sealed)
	})
}

func createEntry(tx *store.Tx, e catalog.Entry) error {
	if err := catalog.DeleteAbandoned(tx, e.Created); err != nil {
		return err
	}
	return catalog.CreateEntry(tx, e)
}

// Wake has the library look at once for recordings that have ended and videos that it can make.
func (in *Intake) Wake() {
	notify(in.inventory.wake)
	notify(in.queue.wake)
}
