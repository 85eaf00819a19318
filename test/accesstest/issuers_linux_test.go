package accesstest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// issuerLab is an installation whose second administrator, Bob, is about to leave.
type issuerLab struct {
	*messaginglab.Lab
	t   *testing.T
	bob *messaging.Client
}

func startIssuerLab(t *testing.T) issuerLab {
	l := messaginglab.Start(t, "")
	return issuerLab{l, t, must.Get(l.SignUp(t.Context(), "Bob", "admin"))(t)}
}

func (l issuerLab) expectCtl(part string, args ...string) string {
	l.t.Helper()
	out, err := l.Run(l.t.Context(), append([]string{"ctl", "--config", l.ConfigFile}, args...)...)
	if err != nil || !strings.Contains(out, part) {
		l.t.Fatalf("ctl %v: %v, want %q in\n%s", args, err, part, out)
	}
	return strings.TrimSpace(out)
}

func (l issuerLab) expectStatus(what string, err error, status int) {
	l.t.Helper()
	if refusal, ok := errors.AsType[*identity.Error](err); !ok || refusal.Status != status {
		l.t.Errorf("%s: %v, want status %d", what, err, status)
	}
}

// readAs signs a new device in, and reads a message. keyFile may be empty.
func (l issuerLab) readAs(keyFile string, signIn func(context.Context, *identity.Client) error, space string, sent messaging.Message) error {
	ctx, cfg := l.t.Context(), messaging.Config{URL: l.URL, Transport: l.Transport, SignIn: signIn}
	if keyFile != "" {
		cfg.Key = must.Get(identity.ParseKey(must.Get(os.ReadFile(keyFile))(l.t)))(l.t)
	}
	c, err := messaging.Connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer c.Close()
	s, err := c.Space(ctx, space)
	if err != nil {
		return err
	}
	if m, err := s.Message(ctx, sent.Sequence); err != nil || m.Text != sent.Text {
		return errors.Join(err, m.Err, fmt.Errorf("read %q", m.Text))
	}
	return nil
}

// I10, N12
func TestDeletedAdministratorCannotReturn(t *testing.T) {
	t.Parallel()
	l, ctx := startIssuerLab(t), t.Context()
	carol, bob := must.Get(l.SignUp(ctx, "Carol"))(t), l.bob.Identity()
	carolID, _, _ := strings.Cut(carol.Account(), "@")
	issueReset := func() (redeem func() error) {
		var reset wire.Reset
		must.Succeed(t, bob.Do(ctx, http.MethodPost, "/v1/users/"+carolID+"/reset", nil, &reset))
		return func() error {
			return bob.SetPassword(ctx, wire.PasswordReset{Email: l.Email("Carol"), Code: reset.Code, NewPassword: messaginglab.Password})
		}
	}
	redeem := issueReset()
	must.Succeed(t, carol.Identity().Do(ctx, http.MethodPut, "/v1/me/password", wire.PasswordChange{Password: messaginglab.Password, NewPassword: "otter cabbage monday flint"}, nil))
	l.expectStatus("a reset code after a password change", redeem(), http.StatusGone)

	redeem = issueReset()
	var invitation wire.Invitation
	must.Succeed(t, bob.Do(ctx, http.MethodPost, "/v1/invitations", wire.Invite{Email: l.Email("Mallory"), Roles: []string{"admin"}}, &invitation))
	must.Succeed(t, bob.Do(ctx, http.MethodPost, "/v1/directories", wire.DirectorySettings{Name: "Okta", Type: wire.DirectorySCIM}, nil))
	l.expectCtl(`the scim-token of "Okta"`, "users", "disable", l.Email("Bob"))
	l.expectCtl("ONLY DISABLES USERS", "directories")
	l.expectCtl("deleted", "users", "remove", l.Email("Bob"))
	l.expectStatus("the reset code", redeem(), http.StatusGone)
	_, err := bob.SignUp(ctx, wire.SignUp{Email: invitation.Email, Name: "Mallory", Password: messaginglab.Password, Code: invitation.Code})
	l.expectStatus("the invitation", err, http.StatusGone)
	l.expectCtl("erased", "users", "forget", invitation.Issuer)

	if status, body, _ := l.Request(ctx, http.MethodPost, "/admin/v1/invitations", wire.Invite{Email: invitation.Email}); status != http.StatusForbidden {
		t.Errorf("an invitation by an admin token: %d %s", status, body)
	}
}

// BT1, I10
func TestBotOfLeaverIsTransferred(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l, ctx := startIssuerLab(t), t.Context()
	must.Get(l.OfficerFiles(ctx))(t)
	carol := must.Get(l.SignUp(ctx, "Carol"))(t)
	oldKey, newKey := filepath.Join(t.TempDir(), "old.pem"), filepath.Join(t.TempDir(), "new.pem")
	bot := l.expectCtl("b_", "bots", "create", "Alerts", "--owner", l.Email("Bob"), "--key-file", oldKey)
	account := bot + "@localhost"
	space := must.Get(carol.CreateGroup(ctx, messaging.Group{Title: "On call", Members: []string{account}}))(t)
	sent := must.Get(space.Send(ctx, messaging.Draft{Text: "<@" + account + "> status", Mentions: []string{account}}))(t)
	readWith := func(keyFile string) error { return l.readAs(keyFile, messaging.SignInWithKey(bot), space.ID(), sent) }
	must.Succeed(t, readWith(oldKey))

	l.expectCtl(`the bot-key of "Alerts"`, "users", "remove", l.Email("Bob"))
	l.expectStatus("the bot of a leaver", readWith(oldKey), http.StatusForbidden)
	l.expectCtl("transferred", "bots", "transfer", bot, l.Email("Carol"))
	l.expectStatus("the leaver's key after a transfer", readWith(oldKey), http.StatusForbidden)
	l.expectCtl("transferred", "bots", "transfer", bot, l.Email("Admin"))
	l.expectCtl(bot, "audit", "--event", "bot.transfer")

	// The command creates the key file. The administrator then sets that key as the new owner.
	l.expectCtl("replaced", "bots", "key", bot, "--key-file", newKey)
	thumbprint := must.Get(identity.Thumbprint(must.Get(identity.ParseKey(must.Get(os.ReadFile(newKey))(t)))(t).Public()))(t)
	must.Succeed(t, l.Admin.Identity().Do(ctx, http.MethodPut, "/v1/bots/"+bot, wire.BotChange{Thumbprint: thumbprint}, nil))
	if err := readWith(newKey); !errors.Is(err, kms.ErrUnconfirmed) {
		t.Errorf("reading with the administrator's key: %v", err)
	}
}

func TestBotFollowsContactRulesOfItsOwner(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l, ctx := startIssuerLab(t), t.Context()
	carol, keyFile := must.Get(l.SignUp(ctx, "Carol"))(t), filepath.Join(t.TempDir(), "bot.pem")
	id := l.expectCtl("b_", "bots", "create", "Alerts", "--owner", l.Email("Bob"), "--key-file", keyFile)
	key := must.Get(identity.ParseKey(must.Get(os.ReadFile(keyFile))(t)))(t)
	bot := must.Get(messaging.Connect(ctx, messaging.Config{URL: l.URL, Transport: l.Transport, Key: key, SignIn: messaging.SignInWithKey(id)}))(t)
	defer bot.Close()
	l.expectCtl("", "messaging", "rules", "add", "deny", "account:"+l.bob.Account(), "account:"+carol.Account())
	must.Get(bot.CreateGroup(ctx, messaging.Group{Title: "Allowed", Members: []string{l.Admin.Account()}}))(t)
	if _, err := bot.CreateGroup(ctx, messaging.Group{Title: "Denied", Members: []string{carol.Account()}}); !strings.Contains(fmt.Sprint(err), "separates") {
		t.Errorf("a space of Bob's bot with Carol: %v", err)
	}
}

// I10
func TestRecreatedSCIMUserKeepsConversations(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l, ctx := startIssuerLab(t), t.Context()
	var directory wire.DirectoryConnection
	must.Succeed(t, l.bob.Identity().Do(ctx, http.MethodPost, "/v1/directories", wire.DirectorySettings{Name: "Okta", Type: wire.DirectorySCIM, ViaAppliance: true}, &directory))
	send := func(method, path, externalID string, want int) (id string) {
		t.Helper()
		user := fmt.Sprintf(`{"userName":%q,"externalId":%q}`, l.Email("Dave"), externalID)
		status, body := appliancelab.NewClient(nil).Send(t, method, l.URL+"/scim/v2/Users"+path, user, "Authorization", "Bearer "+directory.Token)
		if status != want {
			t.Fatalf("%s %s: %d %s", method, path, status, body)
		}
		return regexp.MustCompile(`u_\w+`).FindString(body)
	}
	dave := send(http.MethodPost, "", "70198", http.StatusCreated)
	space := must.Get(l.bob.CreateGroup(ctx, messaging.Group{Title: "Sales", Members: []string{dave + "@localhost"}}))(t)
	sent := must.Get(space.Send(ctx, messaging.Draft{Text: "the forecast"}))(t)
	send(http.MethodDelete, "/"+dave, "", http.StatusNoContent)
	must.WaitFor(t, "Dave to leave the space", func() bool { return len(must.Get(space.Members().List(ctx))(t)) == 1 })

	namesake := send(http.MethodPost, "", "70199", http.StatusCreated)
	send(http.MethodDelete, "/"+namesake, "", http.StatusNoContent)
	if again := send(http.MethodPost, "", "70198", http.StatusCreated); again != dave || namesake == dave {
		t.Fatalf("Dave had %s and has %s; his namesake had %s", dave, again, namesake)
	}
	code := appliancelab.ClaimCode.FindString(l.expectCtl("code", "users", "reset", dave))
	must.Succeed(t, l.bob.Identity().SetPassword(ctx, wire.PasswordReset{Email: l.Email("Dave"), Code: code, NewPassword: messaginglab.Password}))
	signIn := func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, wire.SignIn{Email: l.Email("Dave"), Password: messaginglab.Password})
		return err
	}
	must.Eventually(t, func() error { return l.readAs("", signIn, space.ID(), sent) })
}

// Row I10.
func TestHoldKeepsNameOfLeaver(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l, ctx := startIssuerLab(t), t.Context()
	officer := must.Get(l.SignUp(ctx, "Olga", "compliance"))(t).Identity()
	bob := must.Get(l.bob.Identity().Session(ctx))(t).User.ID
	appliance, hold := rpc.Client{Send: officer.Appliance(l.Transport).RoundTrip}, l.URL+"/api/v1/messaging/holds/matter"
	must.Succeed(t, appliance.Call(ctx, http.MethodPut, hold, map[string][]string{"accounts": {l.bob.Account()}}, nil))
	l.expectCtl("deleted", "users", "remove", l.Email("Bob"))
	l.expectStatus("erasing a held name", officer.Do(ctx, http.MethodDelete, "/v1/custodians/"+bob, nil, nil), http.StatusConflict)
	l.expectCtl("erased", "users", "forget", "--force", bob)
}
