//go:build linux

package messagingtest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Row K9: a stored title, message and reaction each carry a URI that names a KMS, and a key that this
// KMS releases.
func TestStoredItemsNameTheirKey(t *testing.T) {
	t.Parallel()
	site := messaginglab.Start(t, "")
	ctx, alice := must.Context(t), site.Admin
	space := must.Get(alice.CreateGroup(ctx, messaging.Group{Title: "Plans"}))(t)
	message := send(t, space, "hello")
	must.Succeed(t, space.React(ctx, message, "👍"))

	var state wire.Space
	request(t, site, alice, http.MethodGet, "/spaces/"+space.ID(), nil, &state)
	stored := fetchStored(t, site, alice, message)
	if state.Title == nil || stored.Content == nil || len(stored.Reactions) != 1 {
		t.Fatalf("stored: %+v, %+v", state, stored)
	}
	for item, key := range map[string]string{"title": state.Title.Content.Key, "message": stored.Content.Key, "reaction": stored.Reactions[0].Content.Key} {
		uri, ok := kmswire.ParseURI(key)
		if !ok || !strings.HasPrefix(key, "kms://localhost/keys/") {
			t.Errorf("the %s has the key URI %q", item, key)
		} else if _, err := alice.KMS().Key(ctx, uri); err != nil {
			t.Errorf("key of the %s: %v", item, err)
		}
	}
}
