//go:build linux

package directorytest

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
	kms "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/sambatest"
	"github.com/sotto-edge/sotto/test/lab/slapdtest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func (l lab) signInWithPassword(name, password string) (*messaging.Client, error) {
	c, err := messaging.Connect(l.ctx, messaging.Config{URL: l.URL, Transport: l.Transport, SignIn: func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, wire.SignIn{Email: l.Email(name), Password: password})
		return err
	}})
	if err == nil {
		l.t.Cleanup(func() { _ = c.Close() })
	}
	return c, err
}

// expectRefusedSignIn checks what the user is told, and the cause in the audit log.
func (l lab) expectRefusedSignIn(name, password, message, cause string) {
	l.t.Helper()
	_, err := l.signInWithPassword(name, password)
	l.expect(fmt.Sprint(err), message)
	l.expect(l.ctl("audit", "--newest", "--limit", "1", "--event", "session.open"), "directory corp: "+cause)
}

func (l lab) expectFailedTest(parts ...string) {
	l.t.Helper()
	out, err := l.tryCtl("directories", "test", "corp")
	if l.expect(out, parts...); err == nil {
		l.t.Error("the connection test passed")
	}
}

// TestSambaDomain demonstrates requirement I3 with a new Active Directory domain.
func TestSambaDomain(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	const password, wrong = sambatest.Password, "wrong email address or password"
	server, ldif, dn := sambatest.Start(t), "", sambatest.FormatDN
	for _, name := range []string{"sotto", "dana", "eve", "finn", "gus", "hana"} {
		ldif += sambatest.FormatUser(name)
	}
	server.Modify(t, ldif+sambatest.FormatGroup("Team", "dana")+sambatest.FormatGroup("Unit", "Team", "eve")+
		sambatest.FormatGroup("Division", "Unit", "finn")+sambatest.FormatGroup("Staff", "Domain Users"))
	first, second := slapdtest.StartRelay(t, sambatest.Host+":636"), slapdtest.StartRelay(t, sambatest.Host+":389")
	printed := must.Get(exec.Command("openssl", "x509", "-noout", "-fingerprint", "-sha256", "-in", server.CertificateFile).Output())(t)
	_, fingerprint, _ := strings.Cut(strings.TrimSpace(string(printed)), "=")

	l := startLab(t, "")
	officers, passwordFlag := must.Get(l.OfficerFiles(l.ctx))(t), "--bind-password-file="+l.writeFile(password)
	l.ctl("directories", "add", "ldap", "corp", "--paused", "--ldap-url", "ldaps://"+first.Address, "--ldap-url", "ldap://"+second.Address,
		"--ca-file", server.CAFile, "--base-dn", sambatest.Suffix, "--bind-dn", "sotto@"+sambatest.Realm, passwordFlag,
		"--group-filter", "(|(cn=Division)(cn=Staff))")
	l.expectFailedTest("no subject alternative name", fingerprint)
	l.ctl("directories", "set", "corp", "--ca-file=", "--pin", strings.Repeat("ab", 32), passwordFlag)
	l.expectFailedTest("not among the pinned", fingerprint)
	var d wire.DirectoryConnection
	l.ctlJSON(&d, "directories", "set", "corp", "--pin", fingerprint, "--password-sign-in", passwordFlag)
	l.expect(l.ctl("directories", "test", "corp"), "pinned certificate", "Active Directory", first.Address, second.Address)
	l.expect(l.ctl("directories", "sync", "corp"), "6 created")
	l.expect(l.ctl("--json", "groups", "list"), `"name":"Division","members":3`, `"name":"Staff","members":6`)

	dana := must.Get(l.signInWithPassword("dana", password))(t)
	if _, err := dana.KMS().CreateResource(l.ctx, kms.NewResource{}); !strings.Contains(fmt.Sprint(err), "confirm") {
		t.Errorf("before the officers confirmed the directory: %v", err)
	}
	for _, officer := range officers {
		must.Get(l.Run(l.ctx, "kms", "sign-ins", "confirm-change", d.ConfirmationCode, "--officer-file", officer, "--config", l.ConfigFile))(t)
	}
	must.Get(must.Get(dana.OpenDirect(l.ctx, l.Admin.Account()))(t).Send(l.ctx, messaging.Draft{Text: "hello"}))(t)

	server.SetAttribute(t, dn("eve"), "pwdLastSet", "0")
	server.SetAttribute(t, dn("finn"), "userAccountControl", "514")
	server.SetAttribute(t, dn("gus"), "accountExpires", "132000000000000000")
	server.SetAttribute(t, sambatest.Suffix, "lockoutThreshold", "2")
	l.expectRefusedSignIn("dana", "", wrong, "wrong password")
	l.expectRefusedSignIn("eve", "guess", wrong, "wrong password")
	l.expectRefusedSignIn("eve", password, "must be changed", "password must change")
	l.expectRefusedSignIn("finn", password, wrong, "account disabled")
	l.expectRefusedSignIn("gus", password, wrong, "account expired")
	l.expectRefusedSignIn("hana", "guess", wrong, "wrong password")
	l.expectRefusedSignIn("hana", "guess", wrong, "wrong password")
	l.expectRefusedSignIn("hana", password, wrong, "account locked")

	first.Limit.Store(0)
	must.Get(l.signInWithPassword("dana", password))(t)
	attempts := first.Connections.Load()
	if l.expect(l.ctl("directories", "sync", "corp"), "2 disabled"); first.Connections.Load() != attempts {
		t.Error("the silent server is still preferred")
	}
	second.Limit.Store(0)
	l.expectRefusedSignIn("dana", password, "directory is unavailable", "unavailable: tls: ldap://"+second.Address+": no complete response")
	must.Eventually(t, func() error {
		metrics, err := l.Metrics(l.ctx)
		for _, outcome := range []string{"password_must_change", "account_disabled", "account_expired", "account_locked", "unavailable"} {
			if !strings.Contains(metrics, `sotto_identity_directory_passwords_total{outcome="`+outcome+`"} 1`) {
				err = errors.Join(err, errors.New(outcome+" was not counted once"))
			}
		}
		return err
	})
	if strings.Contains(l.Log(), password) {
		t.Error("a password is in the log")
	}
}

// A hardened domain omits the account restrictions of users. The test is not parallel, because only one
// Samba server runs at a time.
func TestHardenedDomainEnablesNobody(t *testing.T) {
	suite.Require(t, suite.Integration)
	server, dn := sambatest.Start(t), sambatest.FormatDN
	changeCompatibleAccess := func(operation string) { // the member is Authenticated Users
		server.Modify(t, "dn: CN=Pre-Windows 2000 Compatible Access,CN=Builtin,"+sambatest.Suffix+"\nchangetype: modify\n"+
			operation+": member\nmember: CN=S-1-5-11,CN=ForeignSecurityPrincipals,"+sambatest.Suffix+"\n")
	}
	server.Modify(t, sambatest.FormatUser("sotto")+sambatest.FormatUser("dana")+sambatest.FormatUser("finn")+sambatest.FormatUser("gus"))
	printed := must.Get(exec.Command("openssl", "x509", "-noout", "-fingerprint", "-sha256", "-in", server.CertificateFile).Output())(t)
	_, fingerprint, _ := strings.Cut(strings.TrimSpace(string(printed)), "=")
	l := startLab(t, "")
	l.ctl("directories", "add", "ldap", "corp", "--paused", "--ldap-url", "ldaps://"+sambatest.Host, "--pin", fingerprint,
		"--base-dn", sambatest.Suffix, "--bind-dn", "sotto@"+sambatest.Realm, "--bind-password-file="+l.writeFile(sambatest.Password))
	l.expect(l.ctl("directories", "sync", "corp"), "4 created")
	server.SetAttribute(t, dn("finn"), "userAccountControl", "514")
	l.expect(l.ctl("directories", "sync", "corp"), "1 disabled")
	expectStates := func(want string) {
		t.Helper()
		var all wire.Users
		l.ctlJSON(&all, "users", "list")
		var got []string
		for _, u := range all.Users {
			if name, _, _ := strings.Cut(u.Email, "@"); name != "admin" && name != "sotto" {
				got = append(got, name+":"+u.State)
			}
		}
		if slices.Sort(got); strings.Join(got, " ") != want {
			t.Errorf("accounts %q, want %q", got, want)
		}
	}

	changeCompatibleAccess("delete")
	server.Modify(t, sambatest.FormatUser("hana")+"dn: "+dn("gus")+"\nchangetype: delete\n")
	server.SetAttribute(t, dn("dana"), "userAccountControl", "514")
	out, _ := l.tryCtl("directories", "sync", "corp")
	expectStates("dana:active finn:disabled gus:disabled")
	l.expect(out, "userAccountControl", "Read account restrictions")
	l.expectFailedTest("userAccountControl", "Read account restrictions")

	changeCompatibleAccess("add")
	l.ctl("directories", "sync", "corp")
	expectStates("dana:disabled finn:disabled gus:disabled hana:active")
}

func TestClientCertificateAndSlowServers(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	certificate, key := filepath.Join(t.TempDir(), "client.crt"), filepath.Join(t.TempDir(), "client.key")
	must.Succeed(t, exec.Command("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=LDAP Client", "-keyout", key, "-out", certificate).Run())
	var ldif strings.Builder
	for i := range 300 {
		ldif.WriteString(slapdtest.User(fmt.Sprint("u", i), fmt.Sprint("u", i, "@mail.example"), "userPassword: "+slapdtest.Password))
	}
	server := slapdtest.Start(t, ldif.String(), "TLSVerifyClient demand", "TLSCACertificateFile "+certificate, "require authc")
	slow := slapdtest.StartRelay(t, strings.TrimPrefix(server.SecureURL, "ldaps://"))
	l := startLab(t, "")
	l.ctl("directories", "add", "ldap", "corp", "--paused", "--ldap-url", "ldaps://"+slow.Address+","+server.URL,
		"--ca-file", server.CAFile, "--base-dn", slapdtest.Suffix)
	l.expectFailedTest("fail tls", "asked for a client certificate")
	l.ctl("directories", "set", "corp", "--client-cert-file", certificate, "--client-key-file", key)
	if strings.Contains(l.ctl("--json", "directories", "set", "corp", "--password-sign-in", "--pin="), "PRIVATE KEY") {
		t.Error("the key is returned")
	}

	slow.Limit.Store(20_000)
	l.expect(l.ctl("directories", "test", "corp"), "with the client certificate", "warn users read", "large or slow", "ok users 300 entries")
	slow.Closes.Store(true)
	l.expect(l.ctl("directories", "sync", "corp"), "300 read, 300 created")
	must.Get(l.signInWithPassword("u7", slapdtest.Password))(t)
}

func TestSCIMUserReturnsToSpaces(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	l := startLab(t, "[identity]\nlisten = \"127.0.3.90:8446\"\n")
	var provider wire.Provider
	var d wire.DirectoryConnection
	l.ctlJSON(&provider, "sso", "add", "Example ID", "--issuer", "https://localhost:1", "--private-network", "--client-id", "sotto",
		"--mail-domain", "mail.example", "--origin", "https://meet.example.org")
	if l.ctlJSON(&d, "directories", "add", "scim", "authentik", "--sso-provider", "example id"); d.SSOProvider != provider.ID {
		t.Errorf("provider %q, want %q", d.SSOProvider, provider.ID)
	}
	const users = "https://127.0.3.90:8446/scim/v2/Users"
	body := `{"userName":"dana","emails":[{"value":"dana@mail.example"}],"externalId":"` + strings.Repeat("5e", 32) + `"}`
	var created struct{ ID string }
	var reset wire.Reset
	l.decode(l.send(l.Transport, "POST", users, d.Token, body), &created)
	l.ctlJSON(&reset, "users", "reset", l.Email("dana"))
	dana := l.signInWithCode("dana", reset.Code)
	space := must.Get(l.Admin.CreateGroup(l.ctx, messaging.Group{Title: "Plans", Members: []string{dana.Account()}}))(t)
	must.Get(space.Send(l.ctx, messaging.Draft{Text: "before the deletion"}))(t)
	l.expect(l.send(l.Transport, "DELETE", users+"/"+created.ID, d.Token, ""), "204")
	must.WaitFor(t, "the appliance refuses the user", func() bool { _, err := dana.Spaces(l.ctx); return err != nil })

	l.expect(l.send(l.Transport, "POST", users, d.Token, body), "201 ", created.ID)
	dana = must.Get(l.SignIn(l.ctx, "dana"))(t)
	must.WaitFor(t, "the user reads the space again", func() bool {
		again, err := dana.Space(l.ctx, space.ID())
		if err != nil {
			return false
		}
		history, _, _ := again.History(l.ctx, messaging.Page{})
		return slices.ContainsFunc(history, func(m messaging.Message) bool { return m.Text == "before the deletion" })
	})
}
