package egresstest

import (
	"bytes"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/siptest"
)

// TR7: every kind of outbound connection works through a proxy that asks for a password, whether or
// not it inspects TLS.
func TestExplicitProxy(t *testing.T) {
	for name, kind := range map[string]proxyKind{"tunneling": tunneling, "inspecting": inspecting} {
		t.Run(name, func(t *testing.T) {
			for name, test := range map[string]func(*testing.T, *network){
				"calls": testCalls, "ACME": testACME, "federation": testFederation, "service links": testServiceLinks, "content link": testContentLink, "SIP link": testSIPLink,
			} {
				t.Run(name, func(t *testing.T) { test(t, startNetwork(t, kind)) })
			}
		})
	}
}

// TR7: a proxy that intercepts and inspects connections needs only its CA.
func TestTransparentProxy(t *testing.T) {
	n := startNetwork(t, transparent)
	a := appliancelab.Start(t, lab.Config{TOML: fmt.Sprintf("webhooks.urls = ['https://%s/operator']", internetAddress)})
	_, conn := a.CreateAndJoin(t, a.URL, a.ReadOwnerToken(t))
	appliancelab.DiscardEvents(t, conn)
	n.awaitRequests(t, "POST "+internetAddress+"/operator")
}

// testCalls covers the requests of one appliance and its child services.
func testCalls(t *testing.T, n *network) {
	n.publish(t, "mock.example.net/sotto", s3test.Start(t).URL)
	key, _ := appliancelab.NewBackupKey(t)
	site := messaginglab.Start(t, fmt.Sprintf(`
[webhooks]
urls = ["https://mock.example.net/operator"]
[tracing]
endpoint = "https://mock.example.net"
sample_ratio = 1.0
[backup]
keys = [%q]
to = ["https://mock.example.net/sotto?region=test"]
credentials_file = %q
[messaging]
files_bucket = "https://mock.example.net/files?region=test"
files_credentials = "id:secret"
`, key.Recipient(), lab.WriteFile(t, "credentials", s3test.Credentials)))
	ctx, alice := must.Context(t), site.Admin
	bob := must.Get(site.SignUp(ctx, "Bob"))(t)
	subscribeToPush(t, site, bob, "https://mock.example.net/push")
	for _, url := range []string{"https://mock.example.net/user", "https://wiki.example.net/user"} {
		must.Get(bob.Webhooks().Create(ctx, messaging.Webhook{URL: url}))(t)
	}
	group := must.Get(alice.CreateGroup(ctx, messaging.Group{Members: []string{bob.Account()}}))(t)
	file := messaging.NewFile("notes.txt", 5)
	must.Succeed(t, group.Upload(ctx, &file, strings.NewReader("notes"), nil))
	must.Get(group.Send(ctx, messaging.Draft{Text: "hello", Files: []messaging.File{file}}))(t)

	_, conn := appliancelab.NewClient(nil).CreateAndJoin(t, site.URL, readOwnerToken(t, site.DataDir))
	appliancelab.DiscardEvents(t, conn)

	must.Get(site.Ctl(ctx, "sso", "add", "Mock", "--issuer", "https://mock.example.net/sso", "--client-id", "sotto",
		"--client-secret-file", lab.WriteFile(t, "secret", "secret"), "--mail-domain", "example.org", "--origin", "https://meet.example.org"))(t)
	_, _ = site.Ctl(ctx, "sso", "test", "Mock") // it fails, because the mock's document is empty

	n.awaitRequests(t,
		"POST mock.example.net/operator", "POST mock.example.net/user", "POST mock.example.net/push", "POST mock.example.net/v1/traces",
		"GET mock.example.net/sso/.well-known/openid-configuration", "PUT mock.example.net/files/",
		"PUT mock.example.net/sotto/core/", "PUT mock.example.net/sotto/kms/", "PUT mock.example.net/sotto/identity/")

	// Only the proxy knows that this name is private, so only the proxy can refuse it.
	denied := regexp.MustCompile(`DENIED/(403|200) .* CONNECT wiki\.example\.net:443`)
	must.WaitFor(t, "the proxy's refusal", func() bool { return denied.MatchString(n.readProxyLog()) })
	if n.hasReceived("POST wiki.example.net") {
		t.Error("a user's webhook reached a private address")
	}
}

func readOwnerToken(t *testing.T, dataDir string) string {
	return strings.TrimSpace(string(must.Get(os.ReadFile(datadir.OwnerToken(dataDir)))(t)))
}

func subscribeToPush(t *testing.T, site *messaginglab.Lab, c *messaging.Client, endpoint string) {
	encode, key := base64.RawURLEncoding.EncodeToString, must.Get(ecdh.P256().GenerateKey(rand.Reader))(t)
	body := must.Get(json.Marshal(wire.PushSubscription{Endpoint: endpoint, Keys: wire.PushKeys{P256DH: encode(key.PublicKey().Bytes()), Auth: encode(make([]byte, 16))}}))(t)
	request := must.Get(http.NewRequestWithContext(must.Context(t), http.MethodPut, site.URL+wire.BasePath+"/push/subscription", bytes.NewReader(body)))(t)
	request.Header.Set("Content-Type", "application/json")
	response := must.Get(c.Identity().Appliance(site.Transport).RoundTrip(request))(t)
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("subscribe to Web Push: %s", response.Status)
	}
}

func testACME(t *testing.T, n *network) {
	node := lab.Start(t, lab.Config{Manual: true}).Nodes[0]
	ca := acmetest.Start(t, acmetest.Config{TLSPort: int(node.Ports.HTTPS)})
	n.publish(t, "acme.example.net", ca.Directory)
	must.Succeed(t, node.Configure(`server = {url = "https://meet.example.org", http_listen = "off"}
acme = {directory = "https://acme.example.net/dir", challenges = ["tls-alpn-01"]}`))
	must.Succeed(t, node.Start(must.Context(t)))
	must.Eventually(t, func() error {
		_, err := ca.FetchCertificate(t.Context(), node.HTTPS().String(), "meet.example.org")
		return err
	})
}

// testFederation needs the peer's directory, messaging and KMS, in that order.
func testFederation(t *testing.T, n *network) {
	a, b := messaginglab.StartOrganization(t, "a.example.net"), messaginglab.StartOrganization(t, "b.example.net")
	localA, localB := a.URL, b.URL
	for _, site := range []*messaginglab.Lab{a, b} {
		n.publish(t, site.Domain, site.URL)
		site.URL = "https://" + site.Domain // for its peer
	}
	must.Succeed(t, messaginglab.Federate(must.Context(t), a, b))
	a.URL, b.URL = localA, localB
	ctx := must.Context(t)
	must.Get(a.Ctl(ctx, "messaging", "settings", "set", "contacts", "external="+b.Domain))(t)
	must.Get(b.Ctl(ctx, "messaging", "settings", "set", "contacts", "external="+a.Domain))(t)
	alice, bob := must.Get(a.SignUp(ctx, "Alice"))(t), must.Get(b.SignUp(ctx, "Bob"))(t)
	if found := must.Get(alice.FindPeople(ctx, b.Email("Bob")))(t); len(found) != 1 {
		t.Fatalf("found %v", found)
	}
	hers := must.Get(alice.CreateGroup(ctx, messaging.Group{Title: "Joint venture"}))(t)
	must.Eventually(t, func() error { return hers.Members().Add(ctx, bob.Account()) })
	must.Eventually(t, func() error {
		spaces, err := bob.Spaces(ctx)
		if err == nil && (len(spaces) != 1 || spaces[0].Title != "Joint venture") {
			err = fmt.Errorf("the guest has the spaces %+v", spaces)
		}
		return err
	})
	n.awaitRequests(t, "GET b.example.net/identity/", "GET a.example.net/kms/")
}

// testServiceLinks covers a KMS and an identity service that dial the appliance.
func testServiceLinks(t *testing.T, n *network) {
	token, identityDir := lab.WriteFile(t, "token", rand.Text()), datadir.Identity(lab.TempDir(t))
	must.Get(known.Load(known.Config{Service: channel.ServiceIdentity, Dir: identityDir, Domain: "example.org"}))(t)
	a := appliancelab.Start(t, lab.Config{TOML: fmt.Sprintf(`identity = {domain = "example.org", relay_token_file = %q, roots_file = %q}
kms = {domain = "example.org", relay_token_file = %[1]q}`, token, known.CertificateFile(identityDir))})
	n.publish(t, "a.example.net", a.URL)
	for service, dir := range map[string]string{"kms": filepath.Join(lab.TempDir(t), "kms"), "identity": identityDir} {
		cmd := lab.Command(t, service, "serve", "--data", dir, "--domain", "example.org", "--relay", "wss://a.example.net", "--relay-token-file", token)
		lab.StartProcess(t, nil, cmd).AwaitOutput(t, "connected to relay")
	}
	must.Eventually(t, func() error {
		_, _, err := a.Site().DiscoverIdentity(t.Context())
		return err
	})
}

func testContentLink(t *testing.T, n *network) {
	token, dir := lab.WriteFile(t, "token", rand.Text()), lab.TempDir(t)
	site := messaginglab.Start(t, fmt.Sprintf("[messaging]\ncontent_token_file = %q\n", token))
	n.publish(t, "a.example.net", site.URL)
	must.Succeed(t, site.ApproveService(must.Context(t), wire.SearchService, "--dir", dir))
	lab.StartProcess(t, nil, lab.Command(t, "content", "serve", "--dir", dir, "--server", "https://a.example.net", "--token-file", token,
		"--kms-roots", datadir.KMSCertificate(site.DataDir)))
	must.Succeed(t, site.AwaitService(must.Context(t), wire.SearchService, true))
}

// testSIPLink covers the link of a separate gateway and the signaling of its calls.
func testSIPLink(t *testing.T, n *network) {
	a := siptest.StartWithoutGateway(t)
	n.publish(t, "a.example.net", a.URL)
	token := must.Get(a.Ctl(t.Context(), "sip", "token"))(t)
	gateway := siptest.StartGateway(t, siptest.Server{URL: "https://a.example.net", GatewayToken: token})
	siptest.AllowPlaintext(t, a.Node)
	meeting := a.NewMeeting(t)
	host := a.JoinAsHost(t, meeting, "")
	call := gateway.NewScript(t, meeting.Code, "tcp")
	call.Expect(t, 200, "INVITE", call.SDP("sendrecv"))
	call.Ack(t, "")
	host.AwaitTelephones(t, 1)
	n.awaitRequests(t, "GET a.example.net/ws")
}
