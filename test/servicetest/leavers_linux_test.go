package servicetest

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/identity/holdcheck"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// With nothing configured, neither the listener nor the secure channel names leavers.
func TestIdentityProtectsLeaversByDefault(t *testing.T) {
	t.Parallel()
	listen := lab.ReserveAddress(t)
	l := newIdentityLab(t, lab.Config{Services: true, TOML: fmt.Sprintf("identity.listen = %q", listen)})
	l.AwaitServices(t)
	visitor, stranger := l.newDevice(t), appliancelab.NewClient(nil)
	for _, path := range []string{issuer.StatusPath, issuer.LookupPath + "?ids=u_a", issuer.GroupMembersPath + "?organization=localhost&group=g_a", issuer.NewsPath} {
		if status, body := stranger.Send(t, http.MethodGet, "https://"+listen+path, ""); status != http.StatusForbidden {
			t.Errorf("%s on the listener: %d %.80s", path, status, body)
		}
	}
	must.Get(visitor.SignUp(t.Context(), wire.SignUp{Email: "alice@example.org", Name: "Alice", Password: appliancelab.Password, Code: l.AwaitClaimCode(t)}))(t)
	if err := visitor.Do(t.Context(), http.MethodGet, issuer.NewsPath, nil, nil); !strings.Contains(fmt.Sprint(err), "relay token") {
		t.Errorf("revocations on the secure channel: %v", err)
	}
	kms := lab.Command(t, "kms", "serve", "--data", lab.TempDir(t), "--domain", "localhost", "--identity", "https://"+listen)
	if !t.Failed() {
		if out, err := kms.CombinedOutput(); err == nil || !strings.Contains(string(out), "--identity-token-file") {
			t.Errorf("a KMS without the token: %v\n%s", err, out)
		}
	}
}

// A remote identity service with a verifier token names leavers only to its KMS and its appliance,
// and asks the appliance for legal holds before it erases a name (I10).
func TestRemoteIdentityProtectsLeavers(t *testing.T) {
	suite.Require(t, suite.Keys)
	t.Parallel()
	ctx, dir, remote, listen := t.Context(), lab.TempDir(t), lab.TempDir(t), lab.ReserveAddress(t)
	data := datadir.Identity(remote)
	const secret = "verifier-0123456789"
	relayToken, verifierToken := lab.WriteFile(t, "relay", "relay-0123456789abcdef"), lab.WriteFile(t, "verifier", secret+"\n")
	must.Get(known.Load(known.Config{Service: channel.ServiceIdentity, Dir: data, Domain: "example.org"}))(t)
	l := newIdentityLab(t, lab.Config{DataDir: dir, TOML: fmt.Sprintf("kms = {domain = 'example.org', relay_token_file = %[1]q}\nidentity = {domain = 'example.org', relay_token_file = %[1]q, roots_file = %[2]q}", relayToken, known.CertificateFile(data))})
	service := serveIdentity(t, remote, "--relay", strings.Replace(l.URL, "https:", "wss:", 1), "--relay-roots", tlscert.CertFile(datadir.TLS(dir)),
		"--relay-token-file", relayToken, "--listen", listen, "--listen-self-signed", "--verifier-token-file", verifierToken)
	service.AwaitOutput(t, "connected to relay")
	socket := filepath.Join(data, datadir.IdentityAdminSocket)
	operator := rpc.Client{Send: unixsock.Transport(socket).RoundTrip}
	claim := appliancelab.ClaimCode.FindString(l.ExpectCtl(t, 0, "", "--identity-socket", socket, "organisations"))
	must.Get(l.newDevice(t).SignUp(ctx, wire.SignUp{Email: "alice@example.org", Name: "Alice", Password: appliancelab.Password, Code: claim}))(t)
	signUp := func(name, role string) (*identity.Client, string) {
		email := name + "@example.org"
		status, out, errs := l.RunCtl(t, "--identity-socket", socket, "users", "invite", email, "--role", role)
		if status != 0 {
			t.Fatal(errs)
		}
		device := l.newDevice(t)
		return device, must.Get(device.SignUp(ctx, wire.SignUp{Email: email, Name: name, Password: appliancelab.Password, Code: strings.Fields(out)[1]}))(t).User.ID
	}
	officer, _ := signUp("olga", "compliance")
	addLeaver := func(name string) string {
		_, id := signUp(name, "member")
		must.Succeed(t, operator.Call(ctx, http.MethodDelete, "http://identity/v1/users/"+id, nil, nil))
		return id
	}
	bob, carol := addLeaver("bob"), addLeaver("carol")
	expectRefusal := func(err error, part string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Fatalf("got %v, want %q", err, part)
		}
	}

	certificate := tlscert.CertFile(filepath.Join(data, "https"))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: must.Get(certfile.LoadPool(certificate))(t)}}
	defer transport.CloseIdleConnections()
	callListener := func(bearer, method, path string, body any) error {
		return rpc.Client{Send: func(r *http.Request) (*http.Response, error) {
			r.Header.Set("Authorization", "Bearer "+bearer)
			return transport.RoundTrip(r)
		}}.Call(ctx, method, "https://"+listen+path, body, nil)
	}
	for _, path := range []string{issuer.StatusPath, issuer.LookupPath + "?ids=" + bob, issuer.NewsPath} {
		expectRefusal(callListener("", http.MethodGet, path, nil), "verifier token")
		expectRefusal(callListener("wrong", http.MethodGet, path, nil), "verifier token")
		expectRefusal(officer.Do(ctx, http.MethodGet, path, nil, nil), "relay token")
	}
	expectRefusal(callListener(secret, http.MethodPost, holdcheck.Path, struct{}{}), "only the appliance")
	expectRefusal(officer.Do(ctx, http.MethodPost, holdcheck.Path, struct{}{}, nil), "relay token")
	awaitLeavers := func(file string) {
		must.WaitFor(t, "the leavers in "+file, func() bool { return !issuer.Follow(issuer.Config{Keep: file}).Statuses().Account(carol).IsActive() })
	}
	awaitLeavers(filepath.Join(dir, "identity-issuer"))
	kms := lab.Command(t, "kms", "serve", "--data", datadir.KMS(remote), "--domain", "example.org", "--identity", "https://"+listen, "--identity-token-file", verifierToken)
	kms.Env = append(kms.Environ(), "SSL_CERT_FILE="+certificate)
	lab.StartProcess(t, nil, kms)
	awaitLeavers(filepath.Join(datadir.KMS(remote), "issuer"))

	appliance, hold := rpc.Client{Send: officer.Appliance(l.HTTP.Transport).RoundTrip}, l.URL+"/api/v1/messaging/holds/matter"
	forget := func(id string) error { return officer.Do(ctx, http.MethodDelete, "/v1/custodians/"+id, nil, nil) }
	must.Succeed(t, appliance.Call(ctx, http.MethodPut, hold, map[string][]string{"accounts": {bob + "@example.org"}}, nil))
	expectRefusal(forget(bob), "under a legal hold")
	expectRefusal(forget(bob+"?force=true"), "operator socket")
	must.Succeed(t, appliance.Call(ctx, http.MethodDelete, hold, nil, nil), forget(bob))

	must.Succeed(t, l.Stop())
	expectRefusal(operator.Call(ctx, http.MethodDelete, "http://identity/v1/custodians/"+carol, nil, nil), "has not answered")
	must.Succeed(t, operator.Call(ctx, http.MethodDelete, "http://identity/v1/custodians/"+carol+"?force=true", nil, nil))
}
