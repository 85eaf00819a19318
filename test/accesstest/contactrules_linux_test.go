package accesstest

import (
	"crypto/ed25519"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// The appliance asks the identity service for the groups of a bot that has never signed in, and of a user
// who returns to a space with such a member.
func TestContactRulesNeedNoSignIn(t *testing.T) {
	site := messaginglab.Start(t, "")
	admin, ctx := wrapAdmin(t, site), must.Context(t)
	bob := admin.inviteColleague("Bob")
	staff := filepath.Join(t.TempDir(), "staff.csv")
	must.Succeed(t, os.WriteFile(staff, []byte("email,name,groups\ncarol@mail.example,Carol,Research\ndave@mail.example,Dave,Trading\n"), 0o600))
	must.Get(site.Ctl(ctx, "users", "import", staff))(t)
	space := must.Get(admin.CreateGroup(ctx, messaging.Group{Title: "Plans", Members: []string{bob.Account(), "carol@mail.example"}}))(t)
	must.Get(site.Ctl(ctx, "users", "disable", messaginglab.Email("Bob")))(t)
	must.Get(space.Members().List(ctx))(t)
	must.Get(site.Ctl(ctx, "messaging", "rules", "add", "deny", "group:Research", "group:Trading"))(t)

	must.Get(site.Ctl(ctx, "users", "enable", messaginglab.Email("Bob")))(t)
	bob.Client = must.Get(site.SignIn(ctx, "Bob"))(t)
	must.Eventually(t, func() error { return bob.callAppliance(http.MethodGet, "/spaces/"+space.ID(), nil, nil) })

	public, _, _ := ed25519.GenerateKey(nil) // never fails
	var bot identitywire.Bot
	must.Succeed(t, admin.Identity().Do(ctx, http.MethodPost, "/v1/bots", identitywire.NewBot{Name: "Echo", Thumbprint: must.Get(identity.Thumbprint(public))(t)}, &bot))
	must.Succeed(t, space.Members().Add(ctx, wire.AccountName(bot.ID, wire.DomainOf(admin.Account()))))
	expectErrorText(t, space.Members().Add(ctx, "dave@mail.example"), "separates")
}

// Bob presents no token after his groups have changed.
func TestContactRulesFollowAbsentUsers(t *testing.T) {
	site := messaginglab.Start(t, "")
	ctx := must.Context(t)
	runCtl := func(args ...string) { must.Get(site.Ctl(ctx, args...))(t) }
	bob := must.Get(site.SignUp(ctx, "Bob"))(t)
	space := must.Get(bob.CreateGroup(ctx, messaging.Group{Title: "Plans", Members: []string{site.Admin.Account()}}))(t)
	must.Succeed(t, bob.Close())
	runCtl("groups", "create", "Trading")
	runCtl("groups", "add", "Trading", messaginglab.Email("Bob"))
	runCtl("messaging", "rules", "add", "deny", "group:Trading", "*")

	_, err := must.Get(site.Admin.Space(ctx, space.ID()))(t).Send(ctx, messaging.Draft{Text: "across the barrier"})
	expectErrorText(t, err, "separates")
	_, err = site.Admin.OpenDirect(ctx, bob.Account())
	expectErrorText(t, err, "separates")

	runCtl("groups", "remove", "Trading", messaginglab.Email("Bob"))
	must.Get(site.Admin.OpenDirect(ctx, bob.Account()))(t)
}
