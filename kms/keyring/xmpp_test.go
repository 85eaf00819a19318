package keyring_test

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// Requirement P8.
func TestXMPPGatewayFetchesOnlyItsConversations(t *testing.T) {
	const contact = "x_bob:40example.net@xmpp.invalid"
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice, gateway := start(t, e.Fresh(t), nil), t.Context(), user("alice"), service(keyring.XMPP)
		createDirect := func(peer string) wire.URI {
			space := r.space(user("alice"), wire.NewResource{AuthIDs: []string{peer}, Moderated: true})
			must.Succeed(t, r.Memberships.MarkResource(ctx, user("alice"), space.URI, wire.MarkDirect))
			return space.URI
		}
		expectAccess := func(uri wire.URI, listed, released bool) {
			t.Helper()
			resource := must.Get(r.Resource(ctx, alice, uri, wire.URI{}))(t)
			if _, err := r.Key(ctx, gateway, resource.Current); (err == nil) != released || slices.Contains(resource.Services, "xmpp") != listed {
				t.Errorf("got %v and the services %q", err, resource.Services)
			}
		}
		outgoing := createDirect(contact)
		expectAccess(outgoing, true, false)
		if _, err := r.Memberships.CreateXMPPConversation(ctx, gateway, "alice@"+host, contact); err == nil {
			t.Error("a conversation was created without consent")
		}
		for _, officer := range []string{"olga", "otto"} {
			must.Get(r.GiveConsent(ctx, officer, keyring.XMPP))(t)
		}
		incoming := must.Get(r.Memberships.CreateXMPPConversation(ctx, gateway, "alice@"+host, contact))(t)
		for _, uri := range []wire.URI{outgoing, incoming} {
			expectAccess(uri, true, true)
			if _, err := r.Authorize(ctx, user("alice"), uri, []string{"dave"}, wire.Participant); err == nil {
				t.Error("a third member was added")
			}
		}
		expectAccess(createDirect("dave"), false, false)
		expectAccess(r.space(user("alice"), wire.NewResource{AuthIDs: []string{contact, "dave"}}).URI, false, false)
		if _, err := r.Memberships.FilterResources(ctx, gateway, "alice", []wire.ID{outgoing.ID}); err == nil {
			t.Error("the gateway can list memberships")
		}
		if _, err := r.Memberships.CreateXMPPConversation(ctx, gateway, "alice@"+host, "dave@"+host); err == nil {
			t.Error("the gateway created a conversation of two users")
		}
		must.Succeed(t, r.TakeConsent(ctx, "operator", keyring.XMPP))
		expectAccess(outgoing, true, false)
	})
}
