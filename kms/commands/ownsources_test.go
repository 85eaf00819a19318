package commands

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestUsersManageOnlyTheirOwnSources(t *testing.T) {
	f := newFixture(t)
	for user, isOwn := range map[string]bool{"u_1": true, "u_2": false} {
		caller := wire.Caller{User: user, Domain: host}
		space := must.Get(f.Keyring.CreateResource(t.Context(), caller, wire.NewResource{AuthIDs: []string{"u_1"}}))(t).URI
		source := must.Get(keyring.Sources{Keyring: f.Keyring}.CreateSource(t.Context(), caller, space, wire.Source{Name: "Alerts", Secret: wire.NewBearer(rand.Text())}))(t)
		listed := f.run("", "", "list-own-sources", "")
		removed := f.run("", "", "remove-own-source", fmt.Sprintf(`{"resource":%q,"id":%q}`, space, source.ID))
		if strings.Contains(listed, space.String()) != isOwn || (removed == "{}") != isOwn {
			t.Errorf("a source of %s: listed %s, removed %s", user, listed, removed)
		}
	}
}
