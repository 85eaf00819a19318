package keyring_test

import (
	"bytes"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/agendakey"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// Row P7. Accounts of the released type calendar keep getting the keys themselves.
func TestCalendarConnectorGetsOnlyAgendaKeys(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		space := r.space(user("alice"), wire.NewResource{})
		key := r.key(user("alice"), space.Current).Material.Expose()
		for kind, want := range map[keyring.Service][]byte{keyring.Calendar: key, keyring.CalDAV: must.Get(agendakey.Derive(key))(t)} {
			r.consent(kind)
			listed := must.Get(r.ResourceKeys(t.Context(), service(kind), space.URI, wire.Range{Count: 1}))(t)
			if !bytes.Equal(r.key(service(kind), space.Current).Material.Expose(), want) || !bytes.Equal(listed[0].Material.Expose(), want) {
				t.Errorf("%s gets the wrong key", kind)
			}
		}
	})
}
