package keyring

import (
	"github.com/sotto-edge/sotto/internal/format/agendakey"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
)

// CalDAV is the type of the calendar connector. In place of each key it gets a derived one, which
// protects only the titles and agendas of meetings. An account of the type Calendar gets the key itself.
const CalDAV Service = "caldav"

// openForCaller unwraps a key in the form that the caller may have.
func (r keyRow) openForCaller(tx *store.Tx, k *Keyring, caller wire.Caller) (wire.Key, error) {
	key, err := k.open(tx, r)
	if err != nil || caller.Service != string(CalDAV) {
		return key, err
	}
	derived, err := agendakey.Derive(key.Material.Expose())
	if key.Wipe(); err != nil {
		return wire.Key{}, err
	}
	defer clear(derived)
	key.Material, err = wire.NewMaterial(derived)
	return key, err
}
