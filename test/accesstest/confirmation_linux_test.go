package accesstest

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const confirmationText = "the merger closes on Friday"

// confirmationLab is an installation in which Bob has sent Alice a direct message.
type confirmationLab struct {
	*messaginglab.Lab
	t            *testing.T
	ctx          context.Context
	email, space string
	user         string // Alice's ID
	password     string // Alice's
}

// confirmationDevice is a device that is signed in as Alice, or as her program.
type confirmationDevice struct {
	*messaging.Client
	lab *confirmationLab
	cfg messaging.Config
}

func startConfirmationLab(t *testing.T) *confirmationLab {
	l := &confirmationLab{Lab: messaginglab.Start(t, ""), t: t, ctx: t.Context(), email: messaginglab.Email("Alice"), password: messaginglab.Password}
	alice, bob := must.Get(l.SignUp(l.ctx, "Alice"))(t), must.Get(l.SignUp(l.ctx, "Bob"))(t)
	space := must.Get(bob.OpenDirect(l.ctx, alice.Account()))(t)
	must.Get(space.Send(l.ctx, messaging.Draft{Text: confirmationText}))(t)
	l.space = space.ID()
	l.user, _, _ = strings.Cut(alice.Account(), "@")
	return l
}

func (l *confirmationLab) generateKey() (key ed25519.PrivateKey, thumbprint string) {
	public, key, err := ed25519.GenerateKey(nil)
	must.Succeed(l.t, err)
	return key, must.Get(identity.Thumbprint(public))(l.t)
}

func (l *confirmationLab) connect(key ed25519.PrivateKey, signIn func(context.Context, *identity.Client) error) confirmationDevice {
	l.t.Helper()
	cfg := messaging.Config{URL: l.URL, Transport: l.Transport, Key: key, SignIn: signIn}
	c := must.Get(messaging.Connect(l.ctx, cfg))(l.t)
	l.t.Cleanup(func() { _ = c.Close() })
	must.Eventually(l.t, func() error { return c.KMS().Ping(l.ctx) })
	return confirmationDevice{c, l, cfg}
}

// signIn connects a new device, which first sets the password if it has a reset code.
func (l *confirmationLab) signIn(resetCode string) confirmationDevice {
	l.t.Helper()
	key, _ := l.generateKey()
	return l.connect(key, func(ctx context.Context, c *identity.Client) (err error) {
		if resetCode != "" {
			err = c.SetPassword(ctx, wire.PasswordReset{Email: l.email, Code: resetCode, NewPassword: l.password})
		}
		if err == nil {
			_, err = c.SignIn(ctx, wire.SignIn{Email: l.email, Password: l.password})
		}
		return err
	})
}

func (l *confirmationLab) resetAndSignIn() confirmationDevice {
	l.t.Helper()
	var reset wire.Reset
	must.Succeed(l.t, json.Unmarshal([]byte(must.Get(l.Ctl(l.ctx, "users", "reset", l.email, "--json"))(l.t)), &reset))
	return l.signIn(reset.Code)
}

func (l *confirmationLab) runSignIns(args ...string) (string, error) {
	return l.Run(l.ctx, slices.Concat([]string{"kms", "sign-ins"}, args, []string{"--config", l.ConfigFile})...)
}

func (l *confirmationLab) expectRefusal(what string, err error, reason string) {
	l.t.Helper()
	if err == nil || !strings.Contains(err.Error(), reason) {
		l.t.Fatalf("%s: got %v, want a refusal with %q", what, err, reason)
	}
}

func (d confirmationDevice) readHistory() error {
	space, err := d.Space(d.lab.ctx, d.lab.space)
	if err != nil {
		return err
	}
	messages, _, err := space.History(d.lab.ctx, messaging.Page{})
	for _, m := range messages {
		if m.Text == confirmationText {
			return nil
		}
		err = errors.Join(err, m.Err)
	}
	return errors.Join(err, errors.New("the message is unreadable"))
}

// expectWaiting returns the code of a device that must not read the history.
func (d confirmationDevice) expectWaiting() string {
	d.lab.t.Helper()
	if err := d.readHistory(); !errors.Is(err, kms.ErrUnconfirmed) {
		d.lab.t.Fatalf("reading the history: got %v, want ErrUnconfirmed", err)
	}
	return must.Get(d.KMS().ConfirmationCode(d.lab.ctx))(d.lab.t)
}

func (d confirmationDevice) confirm(code string) error {
	return messaging.ConfirmSignIn(d.lab.ctx, d.cfg, code)
}

func (d confirmationDevice) call(method, path string, in, out any) {
	d.lab.t.Helper()
	must.Succeed(d.lab.t, d.Identity().Do(d.lab.ctx, method, path, in, out))
}

func (d confirmationDevice) changePassword() {
	change := wire.PasswordChange{Password: d.lab.password, NewPassword: d.lab.password + " again"}
	d.call(http.MethodPut, "/v1/me/password", change, nil)
	d.lab.password = change.NewPassword
}

func (d confirmationDevice) readID() string {
	return must.Get(d.Identity().Session(d.lab.ctx))(d.lab.t).Device.ID
}

// I10: a reset does not let an administrator read as the member.
func TestResetNeedsConfirmation(t *testing.T) {
	l := startConfirmationLab(t)
	laptop := l.resetAndSignIn()
	must.Succeed(t, laptop.readHistory()) // there are no officers
	officers := must.Get(l.OfficerFiles(l.ctx))(t)
	must.Succeed(t, l.signIn("").readHistory()) // that reset preceded them

	// The administrator chooses a password, and passes it on to Alice.
	administrator, phone := l.resetAndSignIn(), l.signIn("")
	code := administrator.expectWaiting()
	for _, d := range []confirmationDevice{administrator, phone} {
		if err := d.confirm(code); !errors.Is(err, kms.ErrUnconfirmed) {
			t.Fatalf("an unconfirmed device confirms: %v", err)
		}
	}
	l.expectRefusal("wrong code", laptop.confirm("00000-00000"), "wrong_code")
	must.Succeed(t, laptop.confirm(strings.ToLower(phone.expectWaiting())), phone.readHistory())
	administrator.expectWaiting()
	administrator.changePassword()
	l.signIn("").expectWaiting()

	// Alice redeems a code herself, and calls an officer.
	phone = l.resetAndSignIn()
	code = phone.expectWaiting()
	if list := must.Get(l.runSignIns("list"))(t); !strings.Contains(list, phone.readID()) || strings.Contains(list, code) {
		t.Errorf("want the device without its code in\n%s", list)
	}
	_, err := l.runSignIns("confirm", l.email, code)
	l.expectRefusal("no credential", err, "requires an officer")
	_, err = l.runSignIns("confirm", messaginglab.Email("Admin"), code, "--officer-file", officers[0])
	l.expectRefusal("another account", err, "kms: no sign-in of this account has this code")
	must.Get(l.runSignIns("confirm", l.email, code, "--officer-file", officers[0]))(t)
	must.Succeed(t, phone.readHistory(), l.signIn("").readHistory())

	session := must.Get(l.Admin.Identity().Session(l.ctx))(t)
	records := must.Get(l.Admin.KMS().RunCommand(l.ctx, kmswire.Command{Name: "list-audit", Token: kmswire.NewBearer(session.CloudToken), Input: `{"event":"signin.confirm","limit":50}`}))(t)
	for _, want := range []string{"olga", laptop.readID(), phone.readID(), "wrong code"} {
		if !strings.Contains(records, want) {
			t.Errorf("the audit log lacks %q: %s", want, records)
		}
	}
}

func TestEndedDevicesCannotConfirm(t *testing.T) {
	suite.Require(t, suite.Access)
	l := startConfirmationLab(t)
	must.Get(l.OfficerFiles(l.ctx))(t)
	ended := map[string]confirmationDevice{"wipe before": l.signIn(""), "remove before": l.signIn(""), "wipe after": l.signIn(""), "remove after": l.signIn("")}
	kept := l.signIn("")
	endDevices := func(when string) {
		for _, command := range []string{"wipe", "remove"} {
			must.Get(l.Ctl(l.ctx, "devices", command, l.email, ended[command+" "+when].readID()))(t)
		}
	}
	endDevices("before")
	must.Get(l.Ctl(l.ctx, "factors", "reset", l.email))(t)
	phone := l.resetAndSignIn()
	endDevices("after")
	code := phone.expectWaiting()
	for name, d := range ended {
		l.expectRefusal(name, d.confirm(code), "can confirm")
	}

	// The token with which a signed-out device confirms gives it nothing else.
	token, _, err := kept.Identity().ConfirmationToken(l.ctx)
	must.Succeed(t, err)
	_, err = l.connect(kept.cfg.Key.(ed25519.PrivateKey), func(_ context.Context, c *identity.Client) error {
		c.Use(wire.Session{KMSToken: token, RefreshToken: "none", ExpiresIn: 300, User: wire.Person{Email: l.email}, Device: wire.Named{ID: "old"}})
		return nil
	}).KMS().CreateKeys(l.ctx, 1, kmswire.URI{})
	l.expectRefusal("creating a key", err, "scope")
	must.Succeed(t, kept.confirm(code), phone.readHistory())

	must.Get(l.Ctl(l.ctx, "users", "disable", l.email))(t)
	must.Get(l.Ctl(l.ctx, "users", "enable", l.email))(t)
	code = must.Get(l.resetAndSignIn().KMS().ConfirmationCode(l.ctx))(t)
	l.expectRefusal("after the account was disabled", kept.confirm(code), "can confirm")
}

func TestUnconfirmedSignInHasNoOtherPath(t *testing.T) {
	suite.Require(t, suite.Access)
	l := startConfirmationLab(t)
	must.Succeed(t, l.EnableService(l.ctx, "search"))
	laptop := l.signIn("")
	var bot wire.Bot
	key, thumbprint := l.generateKey()
	laptop.call(http.MethodPost, "/v1/bots", wire.NewBot{Name: "Alerts", Thumbprint: thumbprint}, &bot)
	useBot := func(key ed25519.PrivateKey) error {
		_, err := l.connect(key, messaging.SignInWithKey(bot.ID)).KMS().CreateKeys(l.ctx, 1, kmswire.URI{})
		return err
	}
	resource := must.Get(laptop.KMS().CreateResource(l.ctx, kmswire.NewResource{Count: 1}))(t).URI

	d := l.resetAndSignIn()
	must.Succeed(t, useBot(key)) // its key is from before the reset
	botKey, thumbprint := l.generateKey()
	d.call(http.MethodPut, "/v1/bots/"+bot.ID, wire.BotChange{Thumbprint: thumbprint}, nil)
	var integration wire.Integration
	var approval wire.Approval
	key, thumbprint = l.generateKey()
	d.call(http.MethodPost, "/v1/integrations", wire.NewIntegration{Name: "Reader"}, &integration)
	d.call(http.MethodPost, "/v1/approvals", wire.NewApproval{Integration: integration.ID, Thumbprint: thumbprint}, &approval)
	paths := map[string]func() error{
		"integration":  l.connect(key, messaging.SignInWithKey(approval.ID)).readHistory,
		"new bot key":  func() error { return useBot(botKey) },
		"search":       func() error { _, err := d.Search(l.ctx, messaging.Query{Text: "merger"}); return err },
		"add a reader": func() error { _, err := d.KMS().Authorize(l.ctx, resource, "", l.Admin.Account()); return err },
	}
	for name, use := range paths {
		if err := use(); !errors.Is(err, kms.ErrUnconfirmed) {
			t.Errorf("%s: got %v, want ErrUnconfirmed", name, err)
		}
	}
	if _, err := d.KMS().Key(l.ctx, kmswire.URI{Host: "peer.example", Kind: kmswire.Keys, ID: resource.ID}); !errors.Is(err, kms.ErrUnconfirmed) {
		t.Errorf("federated key: got %v, want ErrUnconfirmed", err)
	}
	must.Succeed(t, laptop.confirm(d.expectWaiting()))
	for name, use := range paths {
		if err := use(); err != nil {
			t.Errorf("%s after the confirmation: %v", name, err)
		}
	}

	// An administrator takes the bot over.
	owner, _, _ := strings.Cut(l.Admin.Account(), "@")
	must.Succeed(t, l.Admin.Identity().Do(l.ctx, http.MethodPost, "/v1/users/"+l.user+"/bots/transfer", map[string]string{"to": owner}, nil))
	key, thumbprint = l.generateKey()
	must.Succeed(t, l.Admin.Identity().Do(l.ctx, http.MethodPut, "/v1/bots/"+bot.ID, wire.BotChange{Thumbprint: thumbprint}, nil))
	code := must.Get(l.connect(key, messaging.SignInWithKey(bot.ID)).KMS().ConfirmationCode(l.ctx))(t)
	l.expectRefusal("transferred bot", useBot(key), "must confirm")
	must.Get(l.runSignIns("confirm", bot.ID, code, "--officer-file", must.Get(l.OfficerFiles(l.ctx))(t)[0]))(t)
	must.Succeed(t, useBot(key))
}

// The copy contains the seal key, so this shows only that the product's commands do not open it. See
// docs/security.md for what a copy reveals to other tools.
func TestResetOnCopiedDataNeedsConfirmation(t *testing.T) {
	suite.Require(t, suite.Access)
	l := startConfirmationLab(t)
	copyData := func() *confirmationLab {
		copied := *l
		copied.Lab = messaginglab.Start(t, "")
		must.Succeed(t, l.Stop(), copied.Stop(), os.RemoveAll(copied.DataDir), exec.Command("cp", "-a", l.DataDir, copied.DataDir).Run())
		must.Succeed(t, l.Restart(l.ctx), copied.Restart(l.ctx))
		return &copied
	}
	must.Eventually(t, copyData().resetAndSignIn().readHistory) // without officers

	must.Get(l.OfficerFiles(l.ctx))(t)
	copied := copyData()
	copied.resetAndSignIn().expectWaiting()
	_, err := copied.Run(l.ctx, "kms", "officers", "add", "thief", "--config", copied.ConfigFile)
	l.expectRefusal("appointing an officer", err, "requires an officer")
}
