package keyring_test

import (
	"testing"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestReservedKeysReachOnlyTheirCreatorAndOneType(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		alice, integration := user("alice"), user("alice")
		integration.Integration = true
		callers := []wire.Caller{alice, integration, user("bob")}
		r.refused(wire.StatusForbidden, service(keyring.CalDAV), r.space(alice, wire.NewResource{ReservedFor: "caldav"}).Current)
		for _, kind := range keyring.Services() {
			r.consent(kind)
			callers = append(callers, service(kind))
		}
		for _, kind := range []keyring.Service{keyring.CalDAV, keyring.Summarizer} {
			reserved := r.space(alice, wire.NewResource{ReservedFor: string(kind)})
			must.Get(r.Authorize(t.Context(), alice, reserved.URI, []string{"bob"}, wire.Moderator))(t)
			for _, caller := range callers {
				_, keyErr := r.Key(t.Context(), caller, reserved.Current)
				_, listErr := r.ResourceKeys(t.Context(), caller, reserved.URI, wire.Range{Count: 1})
				if want := caller == alice || caller == service(kind); (keyErr == nil) != want || (listErr == nil) != want {
					t.Errorf("reserved for %s, fetched by %+v: %v, %v", kind, caller, keyErr, listErr)
				}
			}
		}
		for _, bad := range []wire.NewResource{{ReservedFor: "index"}, {ReservedFor: "caldav", AuthIDs: []string{"bob"}}} {
			if _, err := r.CreateResource(t.Context(), alice, bad); status(t, err) != wire.StatusBadRequest {
				t.Errorf("%+v: %v", bad, err)
			}
		}

		space := r.space(alice, wire.NewResource{Moderated: true})
		r.refused(wire.StatusForbidden, service(keyring.Summarizer), space.Current)
		r.key(service(keyring.Assistant), space.Current)
	})
}
