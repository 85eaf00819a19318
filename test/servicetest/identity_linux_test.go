package servicetest

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/channel"
	knowing "github.com/sotto-edge/sotto/kms/known"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	signals "github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// identityLab is an appliance with an identity service.
type identityLab struct {
	*appliancelab.Appliance
	domain string
	claim  string
	roots  *x509.CertPool
	keys   []ed25519.PrivateKey // of the devices, in order
}

// serveIdentity runs the identity service of an appliance's data directory until the test ends.
func serveIdentity(t *testing.T, dir string, flags ...string) *lab.Process {
	t.Helper()
	p := lab.StartProcess(t, nil, lab.Command(t, append([]string{"identity", "serve", "-data", datadir.Identity(dir), "-domain", "example.org"}, flags...)...))
	t.Cleanup(func() {
		if !p.Exited() {
			must.Succeed(t, p.Stop())
		}
	})
	p.AwaitOutput(t, "Ctrl-C to stop")
	return p
}

// startIdentity starts an identity service, and an appliance beside it.
func startIdentity(t *testing.T) *identityLab {
	t.Helper()
	dir := lab.TempDir(t)
	serveIdentity(t, dir)
	config := fmt.Sprintf("identity = {domain = 'example.org', folder = %q}", datadir.IdentitySockets(datadir.Identity(dir)))
	l := newIdentityLab(t, lab.Config{DataDir: dir, TOML: config})
	l.claim = l.AwaitClaimCode(t)
	must.WaitFor(t, "the appliance to learn the issuer", func() bool { _, err := os.Stat(filepath.Join(dir, "identity-issuer")); return err == nil })
	return l
}

// newIdentityLab starts an appliance and discovers its identity service, as a browser does.
func newIdentityLab(t *testing.T, cfg lab.Config) *identityLab {
	t.Helper()
	l := &identityLab{Appliance: appliancelab.Start(t, cfg)}
	must.Eventually(t, func() (err error) {
		l.domain, l.roots, err = l.Site().DiscoverIdentity(t.Context())
		return err
	})
	return l
}

// newDevice returns a client that reaches the service through the appliance, over the secure channel.
func (l *identityLab) newDevice(t *testing.T) *client.Client {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	l.keys = append(l.keys, key)
	return l.newDeviceWithKey(t, key)
}

func (l *identityLab) newDeviceWithKey(t *testing.T, key ed25519.PrivateKey) *client.Client {
	t.Helper()
	sealed := &client.Sealed{Domain: l.domain, Roots: l.roots, Dial: l.Site().NewDialer("identity", l.domain)}
	t.Cleanup(func() { _ = sealed.Close() })
	c, err := client.New(client.Config{Domain: l.domain, Key: key, HTTP: sealed})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// post sends a request to the appliance, with the credentials of an account unless it is nil.
func (l *identityLab) post(t *testing.T, account *client.Client, path, body string) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, l.URL+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Via", "1.1 elsewhere") // not the machine's owner
	web := *l.HTTP
	if account != nil {
		web.Transport = account.Appliance(web.Transport)
	}
	resp, err := web.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var text bytes.Buffer
	if _, err := text.ReadFrom(resp.Body); err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, text.String()
}

// An account is created through the appliance, which learns no credentials. It creates meetings and
// joins under its own name. Guests join if the policy allows it, and a disabled account is refused
// at once (rows TD7, I10, I12).
func TestAccountsInMeetings(t *testing.T) {
	t.Parallel()
	l := startIdentity(t)
	alice := l.newDevice(t)
	if _, err := alice.SignUp(t.Context(), wire.SignUp{Email: "alice@example.org", Name: "Alice", Password: appliancelab.Password, Code: l.claim}); err != nil {
		t.Fatal(err)
	}
	if status, body := l.post(t, nil, "/api/v1/meetings", "{}"); status != http.StatusUnauthorized {
		t.Errorf("a stranger opens a meeting: %d %s", status, body)
	}
	var status int
	var body string
	must.WaitFor(t, "the appliance to follow the identity service", func() bool { // the appliance learns the signing keys asynchronously
		status, body = l.post(t, alice, "/api/v1/meetings", "{}")
		return status != http.StatusUnauthorized
	})
	var meeting signals.Meeting
	if err := json.Unmarshal([]byte(body), &meeting); err != nil || status != http.StatusCreated {
		t.Fatalf("%d %s", status, body)
	}
	status, body = l.post(t, alice, "/api/v1/meetings/"+meeting.Room+"/token", `{"name":"Bob"}`)
	var seat signals.TokenReply
	if err := json.Unmarshal([]byte(body), &seat); err != nil || status != http.StatusOK {
		t.Fatalf("%d %s", status, body)
	}
	_, frame := l.OpenSocket(t, l.URL, `{"id":1,"type":"join","version":1,"token":"`+seat.Token+`","name":"Bob"}`)
	if !strings.Contains(frame, `"Alice"`) || strings.Contains(frame, `"Bob"`) {
		t.Errorf("joined as %s", frame)
	}
	if status, body := l.post(t, nil, "/api/v1/meetings/"+meeting.Room+"/token", "{}"); status != http.StatusOK {
		t.Errorf("a guest: %d %s", status, body)
	}
	if code, out, errs := l.RunCtl(t, "policy", "set", "--no-guests", "--sign-up", "open"); code != 0 || !strings.Contains(out, "false") {
		t.Fatalf("%d %s %s", code, out, errs)
	}
	must.WaitFor(t, "the appliance to follow the identity service", func() bool {
		status, _ := l.post(t, nil, "/api/v1/meetings/"+meeting.Room+"/token", "{}")
		return status == http.StatusUnauthorized
	})

	// The appliance's admin token gives no access to accounts.
	if status, body := l.Send(t, "GET", l.AdminURL+"/admin/v1/users", "", "Authorization", "Bearer "+l.ReadAdminToken(t)); status != http.StatusUnauthorized {
		t.Errorf("the appliance's administrator sees accounts: %d %s", status, body)
	}

	bob := l.newDevice(t)
	if _, err := bob.SignUp(t.Context(), wire.SignUp{Email: "bob@example.org", Name: "Bob", Password: appliancelab.Password}); err != nil {
		t.Fatal(err)
	}
	if status, body := l.post(t, bob, "/api/v1/meetings", "{}"); status != http.StatusCreated {
		t.Fatalf("%d %s", status, body)
	}
	if code, out, errs := l.RunCtl(t, "users", "disable", "bob@example.org"); code != 0 {
		t.Fatalf("%d %s %s", code, out, errs)
	}
	must.WaitFor(t, "the appliance to follow the identity service", func() bool {
		status, _ := l.post(t, bob, "/api/v1/meetings", "{}")
		return status == http.StatusUnauthorized
	})
	for _, args := range [][]string{{"users", "list"}, {"audit"}, {"organisations"}, {"devices", "list", "alice@example.org"}, {"policy"}, {"signing-keys"}, {"signing-keys", "change"}} {
		if code, out, errs := l.RunCtl(t, args...); code != 0 || out == "" {
			t.Errorf("ctl %v: %d %s %s", args, code, out, errs)
		}
	}
	// The appliance's files contain no credential of an account.
	s, err := alice.Session(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"core.db", "core.db-wal", "identity-issuer"} {
		text, err := os.ReadFile(filepath.Join(l.DataDir, file))
		if err != nil {
			t.Error(err)
		}
		for _, secret := range []string{appliancelab.Password, s.KMSToken, s.CloudToken, s.RefreshToken, "alice@"} {
			if bytes.Contains(text, []byte(secret)) {
				t.Errorf("%s has %q", file, secret)
			}
		}
	}
}

// The backup of a running identity service restores accounts and sessions on an empty machine (row
// AR4).
func TestIdentityRestore(t *testing.T) {
	suite.Require(t, suite.Keys)
	t.Parallel()
	l := startIdentity(t)
	alice := l.newDevice(t)
	s, err := alice.SignUp(t.Context(), wire.SignUp{Email: "alice@example.org", Name: "Alice", Password: appliancelab.Password, Code: l.claim})
	if err != nil {
		t.Fatal(err)
	}
	private, file := lab.WriteFile(t, "key", must.Get(age.GenerateX25519Identity())(t).String()+"\n"), filepath.Join(t.TempDir(), "identity.age")
	if out, err := lab.RunCombined(t, "identity", "backup", "-data", datadir.Identity(l.DataDir), "-output", file, "-key-file", private); err != nil {
		t.Fatalf("backup: %v: %s", err, out)
	}
	elsewhere := lab.TempDir(t)
	for _, args := range [][]string{{"-verify"}, nil} {
		if code, out, errs := lab.Run(t, append([]string{"identity", "restore", "-data", datadir.Identity(elsewhere), "-from", file, "-key-file", private}, args...)...); code != 0 {
			t.Fatalf("restore %v: %s%s", args, out, errs)
		}
	}
	if out := serveIdentity(t, elsewhere).Output(); strings.Contains(out, "none yet") {
		t.Errorf("it has no account:\n%s", out)
	}
	restored, err := client.New(client.Config{Domain: "example.org", Key: l.keys[0], HTTP: unixsock.Transport(filepath.Join(datadir.Identity(elsewhere), datadir.IdentityAdminSocket))})
	if err != nil {
		t.Fatal(err)
	}
	if again, err := restored.Resume(t.Context(), s); err != nil || again.User.ID != s.User.ID {
		t.Errorf("%+v, %v", again.User, err)
	}
}

// A remote identity service connects to the appliance and needs no open port. Sign-up, meetings and
// revocation work through that connection, also after the service restarts (rows TD4, TD8, I4).
func TestIdentityDialsIn(t *testing.T) {
	t.Parallel()
	dir, remote := lab.TempDir(t), lab.TempDir(t)
	elsewhere := datadir.Identity(remote)
	known := lab.WriteFile(t, "relay-token", "so_0123456789abcdef\n")
	// The appliance gets the certificate before the service first runs.
	if _, err := knowing.Load(knowing.Config{Service: channel.ServiceIdentity, Dir: elsewhere, Domain: "example.org"}); err != nil {
		t.Fatal(err)
	}
	roots := knowing.CertificateFile(elsewhere)
	l := newIdentityLab(t, lab.Config{DataDir: dir, TOML: fmt.Sprintf("identity = {domain = 'example.org', relay_token_file = %q, roots_file = %q}", known, roots)})
	if _, err := l.newDevice(t).Bootstrap(t.Context(), "alice@example.org"); err == nil {
		t.Fatal("there is a service before one runs")
	}
	flags := []string{"-relay", strings.Replace(l.URL, "https:", "wss:", 1), "-relay-roots", tlscert.CertFile(datadir.TLS(dir)), "-relay-token-file", known}
	service := serveIdentity(t, remote, flags...)
	service.AwaitOutput(t, "connected to relay")
	code, out, errs := l.RunCtl(t, "-identity-socket", filepath.Join(elsewhere, datadir.IdentityAdminSocket), "organisations")
	claim := appliancelab.ClaimCode.FindString(out)
	if claim == "" {
		t.Fatalf("%d %s%s", code, out, errs)
	}
	alice := l.newDevice(t)
	if _, err := alice.SignUp(t.Context(), wire.SignUp{Email: "alice@example.org", Name: "Alice", Password: appliancelab.Password, Code: claim}); err != nil {
		t.Fatal(err)
	}
	opens := func(want int) func() bool {
		return func() bool { status, _ := l.post(t, alice, "/api/v1/meetings", "{}"); return status == want }
	}
	must.WaitFor(t, "the appliance to accept the account", opens(http.StatusCreated))
	if err := alice.Do(t.Context(), http.MethodGet, issuer.StatusPath, nil, nil); err == nil || !strings.Contains(err.Error(), "relay token") {
		t.Errorf("a client asks for the status list: %v", err)
	}

	service.Kill()
	serveIdentity(t, remote, flags...)
	must.WaitFor(t, "the service to reconnect", func() bool {
		var me wire.Person
		return alice.Do(t.Context(), http.MethodGet, "/v1/me", nil, &me) == nil
	})
	device := must.Get(alice.Session(t.Context()))(t).Device.ID
	if err := alice.Do(t.Context(), http.MethodDelete, "/v1/devices", nil, nil); err != nil {
		t.Fatal(err)
	}
	must.WaitFor(t, "the appliance to refuse the account", opens(http.StatusUnauthorized))
	must.WaitFor(t, "the appliance to store the device's status", func() bool {
		return issuer.Follow(issuer.Config{Keep: filepath.Join(dir, "identity-issuer")}).Statuses().Device(device) == issuer.DeviceEnded
	})
}

func TestIdentityServeRefuses(t *testing.T) {
	t.Parallel()
	for name, flags := range map[string][]string{
		"a certificate and no key":    {"-cert", "x.pem"},
		"HTTPS without a certificate": {"-listen", "127.0.0.1:0"},
		"a relay and no token":        {"-relay", "wss://example.org"},
		"an invalid domain":           {"-domain", "Example.org"},
	} {
		if code, out, errs := lab.Run(t, append([]string{"identity", "serve", "-data", datadir.Identity(lab.TempDir(t))}, flags...)...); code != 1 {
			t.Errorf("%s: exit code %d: %s%s", name, code, out, errs)
		}
	}
}

// With the default services and databases (A2), a user signs up with any email address and gets
// keys: the three processes exchange their trust anchors by themselves (rows TD4, TD6, K13). After
// an immediate change of the token signing key, the client continues with a new token.
func TestLaptop(t *testing.T) {
	t.Parallel()
	l := newIdentityLab(t, lab.Config{Services: true})
	l.claim = l.AwaitClaimCode(t)
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	me := l.newDeviceWithKey(t, key)
	var known wire.Bootstrap
	must.WaitFor(t, "the appliance to follow the identity service", func() bool {
		known, err = me.Bootstrap(t.Context(), "me@mail.example")
		return err == nil && known.KMS != nil
	})
	if _, err := me.SignUp(t.Context(), wire.SignUp{Email: "me@mail.example", Name: "Me", Password: appliancelab.Password, Code: l.claim}); err != nil {
		t.Fatal(err)
	}
	keys, err := l.Site().ConnectKMS(known.KMS, key, me.KMSToken, me.AnotherKMSToken)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = keys.Close() }()
	must.WaitFor(t, "the appliance to follow the identity service", func() bool { return keys.Ping(t.Context()) == nil }) // the KMS learns the signing keys asynchronously
	if made, err := keys.CreateKeys(t.Context(), 1, kmswire.URI{}); err != nil || len(made) != 1 {
		t.Errorf("%d keys, %v", len(made), err)
	}
	stolen, err := me.KMSToken(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if code, out, errs := l.RunCtl(t, "signing-keys", "change", "--at-once"); code != 0 {
		t.Fatalf("%d %s %s", code, out, errs)
	}
	must.WaitFor(t, "the appliance to follow the identity service", func() bool { // the KMS learns of the change and ends the session
		if err := keys.Ping(t.Context()); err != nil {
			t.Fatalf("the owner of a token that was withdrawn: %v", err)
		}
		now, err := me.KMSToken(t.Context())
		return err == nil && now != stolen
	})
	if code, out, errs := l.RunCtl(t, "users", "disable", "me@mail.example"); code != 0 {
		t.Fatalf("%d %s %s", code, out, errs)
	}
	must.WaitFor(t, "the appliance to follow the identity service", func() bool { return keys.Ping(t.Context()) != nil })
}
