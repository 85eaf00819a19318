package identity_test

import (
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// Grants that predate members:write keep it without naming it, and new ones must ask for it.
func TestEarlierGrantsKeepMemberChanges(t *testing.T) {
	const write, both = "messages:write", "messages:write members:write"
	eachWithOAuth(t, func(r *rig, alice device) {
		app, bot := r.registerApp(alice, wire.GrantAuthorizationCode, write), r.registerApp(alice, wire.GrantClientCredentials, write)
		tokens := r.expectGranted(app.redeem(app.authorize(alice, "")), write)
		storetest.ReplayMigration(r.T, r.store, "../../feature/identity/core/migrations/00014_members_scope.sql")

		tokens = r.expectGranted(app.refresh(tokens, ""), both)
		r.expectGranted(app.refresh(tokens, write), both)
		r.expectGranted(bot.post(oauth.TokenPath, "grant_type", oauth.GrantClientCredentials, "scope", write), both)

		tokens = r.expectGranted(app.redeem(app.authorize(alice, "&scope="+write)), write)
		r.expectGranted(app.refresh(tokens, write), write)
	})
}
