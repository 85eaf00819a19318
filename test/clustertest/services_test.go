//go:build linux

package clustertest

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/kms"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/link"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const accountEmail, accountPassword = "alice@example.org", "lamp violin thursday gravel"

// A device is a client of both services. It connects to the first of its nodes that accepts.
type device struct {
	t       *testing.T
	cluster *lab.Lab
	nodes   []*lab.Node
	key     ed25519.PrivateKey
	account *identity.Client
	session identitywire.Session
	keys    *kms.Client
}

// fetchIdentityRoots returns the certificate that a client pins.
func fetchIdentityRoots(t *testing.T, cluster *lab.Lab, n *lab.Node) *x509.CertPool {
	response := must.Get(newHTTPClient(cluster).Get(n.URL + "/api/v1/identity"))(t)
	defer response.Body.Close()
	var about struct{ Roots [][]byte }
	must.Succeed(t, json.NewDecoder(response.Body).Decode(&about))
	return parseRoots(t, about.Roots)
}

func parseRoots(t *testing.T, certificates [][]byte) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, der := range certificates {
		pool.AddCert(must.Get(x509.ParseCertificate(der))(t))
	}
	return pool
}

func newHTTPClient(cluster *lab.Lab) *http.Client {
	return &http.Client{Transport: &http.Transport{TLSClientConfig: cluster.TLS.Clone(), DisableKeepAlives: true}}
}

func newDevice(t *testing.T, cluster *lab.Lab, roots *x509.CertPool, nodes ...*lab.Node) *device {
	d := &device{t: t, cluster: cluster, nodes: nodes}
	var err error
	_, d.key, err = ed25519.GenerateKey(nil)
	must.Succeed(t, err)
	channel := &identity.Sealed{Domain: "localhost", Roots: roots, Dial: func(ctx context.Context) (link.Conn, error) { return d.dial(ctx, "identity") }}
	t.Cleanup(func() { _ = channel.Close() })
	d.account = must.Get(identity.New(identity.Config{Domain: "localhost", Key: d.key, HTTP: channel}))(t)
	return d
}

func (d *device) dial(ctx context.Context, service string) (_ link.Conn, err error) {
	for _, n := range d.nodes {
		var conn *websocket.Conn
		options := &websocket.DialOptions{HTTPClient: newHTTPClient(d.cluster), Subprotocols: []string{"sotto." + service + ".v1"}}
		if conn, _, err = websocket.Dial(ctx, n.URL+"/"+service+"/localhost", options); err == nil {
			return link.Socket(conn), nil
		}
	}
	return nil, err
}

// signUp creates the first account, with the claim code of the device's node.
func (d *device) signUp() *device {
	claim := (&appliancelab.Appliance{Node: d.nodes[0]}).AwaitClaimCode(d.t)
	d.session = must.Get(d.account.SignUp(must.Context(d.t), identitywire.SignUp{Email: accountEmail, Name: "Alice", Password: accountPassword, Code: claim}))(d.t)
	return d.connectKMS()
}

func (d *device) signIn() *device {
	d.session = must.Get(d.account.SignIn(must.Context(d.t), identitywire.SignIn{Email: accountEmail, Password: accountPassword}))(d.t)
	return d.connectKMS()
}

func (d *device) connectKMS() *device {
	var about identitywire.Bootstrap
	must.Eventually(d.t, func() (err error) { // the appliance publishes the KMS's certificate once it is ready
		if about, err = d.account.Bootstrap(d.t.Context(), accountEmail); err == nil && about.KMS == nil {
			err = errors.New("the identity service names no KMS")
		}
		return err
	})
	d.keys = must.Get(kms.New(kms.Config{
		Domain: about.KMS.Domain, Roots: parseRoots(d.t, about.KMS.Roots), Client: "test", Key: d.key, Token: d.account.KMSToken,
		Dial: func(ctx context.Context) (kms.Conn, error) { return d.dial(ctx, "kms") },
	}))(d.t)
	d.t.Cleanup(func() { _ = d.keys.Close() })
	return d
}

func (d *device) createKey() kmswire.Key {
	resource := must.Get(d.keys.CreateResource(must.Context(d.t), kmswire.NewResource{}))(d.t)
	return must.Get(d.keys.Key(must.Context(d.t), resource.Current))(d.t)
}

func (d *device) expectKey(want kmswire.Key) {
	d.t.Helper()
	if got := must.Get(d.keys.Key(must.Context(d.t), want.URI))(d.t); !got.Material.Equal(want.Material) {
		d.t.Fatalf("%s returns other key material for %s", d.nodes[0], want.URI)
	}
}

// nodeTransport sends requests for the cluster's URL to one node, and keeps the last one's header.
type nodeTransport struct {
	cluster *lab.Lab
	node    *lab.Node
	header  http.Header
}

func (n *nodeTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	n.header, r.Host, r.URL.Host = r.Header, r.URL.Host, strings.TrimPrefix(n.node.URL, "https://")
	return newHTTPClient(n.cluster).Transport.RoundTrip(r)
}

// postMeeting asks for a new meeting, with the given header or none, and returns the status.
func postMeeting(t *testing.T, cluster *lab.Lab, transport http.RoundTripper, header http.Header) int {
	request := must.Get(http.NewRequestWithContext(must.Context(t), http.MethodPost, cluster.URL+"/api/v1/meetings", strings.NewReader("{}")))(t)
	if header != nil {
		request.Header = header
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Via", "1.1 proxy") // not the local owner
	response := must.Get(transport.RoundTrip(request))(t)
	defer response.Body.Close()
	return response.StatusCode
}

func expectReadiness(t *testing.T, n *lab.Node, texts ...string) {
	t.Helper()
	must.Eventually(t, func() error {
		status, body, err := n.Request(t.Context(), http.MethodGet, "/readyz", nil)
		for _, text := range texts {
			if err == nil && (status != http.StatusOK || !strings.Contains(string(body), text)) {
				err = fmt.Errorf("readiness of %s: %d %s; want 200 with %q", n, status, body, text)
			}
		}
		return err
	})
}

// One node on SQLite becomes three on PostgreSQL, and is killed. Its account, keys and room work
// through the other two.
func TestServicesGrowFromSQLiteAndSurviveKill(t *testing.T) {
	t.Parallel()
	cluster := startCluster(t, lab.Config{Manual: true, TOML: "kms.domain = 'localhost'\nidentity.domain = 'localhost'"})
	n1, n2, n3 := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	must.Succeed(t, n1.Configure("store.database = ''"))
	must.Succeed(t, n1.Start(must.Context(t)))
	must.Succeed(t, lab.WaitForServices(must.Context(t), n1))
	roots := fetchIdentityRoots(t, cluster, n1)
	alice := newDevice(t, cluster, roots, n1, n2).signUp()
	oldKey := alice.createKey()
	room := must.Get(client.OpenUnguardedMeeting(must.Context(t), n1.URL, cluster.TLS, must.Get(cluster.OwnerToken())(t)))(t)

	databases := must.Get(cluster.CreateServiceDatabases(must.Context(t)))(t) + fmt.Sprintf("store.database = %q\n", cluster.Database.URL())
	for _, n := range cluster.Nodes {
		must.Succeed(t, n.Configure(databases))
	}
	if _, err := n1.Run(must.Context(t), "migrate", "-config", n1.ConfigFile); err == nil || !strings.Contains(err.Error(), "already serves") {
		t.Fatalf("migrate on a running node: %v", err)
	}
	must.Succeed(t, n1.Stop())
	for _, want := range []int{3, 0} { // a second run has nothing to do
		if out := must.Get(n1.Run(must.Context(t), "migrate", "-config", n1.ConfigFile))(t); strings.Count(out, ": moved ") != want {
			t.Fatalf("want %d databases moved:\n%s", want, out)
		}
	}
	must.Succeed(t, cluster.Form(must.Context(t)))

	// Before its services have joined, a node names the commands, and serves meetings and accounts.
	expectReadiness(t, n2, "sotto kms join", "sotto identity join")
	m := newMeeting(t, cluster, room)
	m.leave(m.join("guest", through(n2), withoutVideo))
	early := newDevice(t, cluster, fetchIdentityRoots(t, cluster, n3), n3).signIn()
	early.expectKey(oldKey) // through the services of n1
	must.Succeed(t, early.account.SignOut(must.Context(t)))
	must.WaitFor(t, "the status list to reach n3 through n1", func() bool {
		stored := issuer.Follow(issuer.Config{Keep: filepath.Join(n3.DataDir, "identity-issuer")}).Statuses()
		return stored.Device(early.session.Device.ID) == issuer.DeviceEnded
	})
	must.Succeed(t, lab.JoinServices(must.Context(t), n2, n1))
	must.Succeed(t, lab.JoinServices(must.Context(t), n3, n2))
	must.Succeed(t, lab.WaitForServices(must.Context(t), n3))
	newKey := alice.createKey()

	// A DPoP proof is accepted once in the whole cluster.
	recorded := &nodeTransport{cluster: cluster, node: n1}
	must.Eventually(t, func() error {
		if status := postMeeting(t, cluster, alice.account.Appliance(recorded), nil); status != http.StatusCreated {
			return fmt.Errorf("creating a meeting with an account: %d", status)
		}
		return nil
	})
	must.Eventually(t, func() error {
		if status := postMeeting(t, cluster, alice.account.Appliance(&nodeTransport{cluster: cluster, node: n2}), nil); status != http.StatusCreated {
			return fmt.Errorf("creating a meeting through another node: %d", status)
		}
		return nil
	})
	if status := postMeeting(t, cluster, &nodeTransport{cluster: cluster, node: n2}, recorded.header); status != http.StatusUnauthorized {
		t.Errorf("replay on another node: %d", status)
	}

	must.Succeed(t, n1.Kill())
	phone := newDevice(t, cluster, roots, n3).signIn()
	for _, d := range []*device{alice, phone} { // alice reconnects through n2
		d.expectKey(oldKey)
		d.expectKey(newKey)
	}
	alice.expectKey(phone.createKey())

	// A sign-out through one node ends the device's KMS session on another.
	must.Succeed(t, alice.account.Do(must.Context(t), http.MethodDelete, "/v1/devices/"+phone.session.Device.ID, nil, nil))
	must.Eventually(t, func() error {
		if phone.keys.Ping(t.Context()) == nil {
			return errors.New("the signed-out device still has a KMS session")
		}
		return nil
	})
	must.Get(n2.Run(must.Context(t), "kms", "audit", "verify", "-config", n2.ConfigFile))(t)
}

// A node whose services are not on the cluster's databases does not become a second KMS or identity
// service. Sealing one node seals all.
func TestServicesRefuseSecondInstanceAndSealTogether(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Nodes: 2, Services: true})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	must.Succeed(t, lab.WaitForServices(must.Context(t), n2))
	alice := newDevice(t, cluster, fetchIdentityRoots(t, cluster, n2), n2).signUp()
	key := alice.createKey()

	stray := must.Get(cluster.AddNode(lab.NodeConfig{TOML: fmt.Sprintf("kms.database = ''\nidentity.database = %q", must.Get(cluster.Database.Create(must.Context(t), "other"))(t))}))(t)
	ctl(t, stray, "cluster", "join", ctl(t, n1, "cluster", "token"))
	must.Succeed(t, stray.Start(must.Context(t)))
	expectReadiness(t, stray, "set kms.database", "sotto kms join", "does not hold the identity service", "sotto identity join")
	for _, name := range []string{"kms/kms.db", "kms-seal/key", "identity/seed"} {
		if _, err := os.Stat(filepath.Join(stray.DataDir, name)); err == nil {
			t.Errorf("the refused node has created %s", name)
		}
	}
	must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
	m := startMeeting(t, cluster, 2, through(stray), withoutVideo)

	// The refused node applies the organisation's policy.
	ctl(t, n1, "policy", "set", "--no-guests")
	must.Eventually(t, func() error {
		response, err := newHTTPClient(cluster).Post(stray.URL+"/api/v1/meetings/"+m.Room+"/token", "application/json", strings.NewReader("{}"))
		if err == nil && response.Body.Close() == nil && response.StatusCode != http.StatusUnauthorized {
			err = fmt.Errorf("a guest gets %s", response.Status)
		}
		return err
	})

	must.Get(n1.Run(must.Context(t), "kms", "seal", "-config", n1.ConfigFile))(t)
	expectReadiness(t, n2, "sealed")
	if _, err := alice.keys.Key(must.Context(t), key.URI); !errors.Is(err, kmswire.Refuse(kmswire.StatusUnavailable, "")) {
		t.Errorf("key request to a sealed KMS: %v", err)
	}

	// A restart unseals n1 with its key file, and n2 sends new clients there.
	must.Succeed(t, n1.Stop())
	must.Succeed(t, n1.Start(must.Context(t)))
	must.Succeed(t, lab.WaitForServices(must.Context(t), n1))
	must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
	alice.connectKMS().expectKey(key)
	expectReadiness(t, n2, "sealed")
}

// Three nodes make one backup of each database, and another node continues after a kill.
func TestScheduledBackupsRunOncePerCluster(t *testing.T) {
	suite.Require(t, suite.Cluster)
	destination := must.Get(os.MkdirTemp("", "sotto-backups-"))(t)
	t.Cleanup(func() { _ = os.RemoveAll(destination) })
	must.Succeed(t, os.Chmod(destination, 0o711))
	key := must.Get(age.GenerateX25519Identity())(t)
	cluster := startCluster(t, lab.Config{Services: true, TOML: fmt.Sprintf("backup = {keys = [%q], to = [%q]}", key.Recipient(), destination)})
	for _, n := range cluster.Nodes { // every node reports the backups
		must.Eventually(t, func() error {
			metrics, err := n.Metrics(t.Context())
			if made := metrics.Sum("sotto_backup_proved_timestamp_seconds"); err == nil && made < 2.5*metrics.Sum("process_start_time_seconds") {
				err = fmt.Errorf("%s does not report three verified backups", n)
			}
			return err
		})
	}
	countLeases := func() (n int) {
		for _, node := range cluster.Nodes[1:] {
			n += strings.Count(node.Log(), "this node makes the scheduled backups")
		}
		return n
	}
	must.Succeed(t, cluster.Nodes[0].Kill())
	must.Eventually(t, func() error {
		if n := countLeases(); n != 3 {
			return fmt.Errorf("the remaining nodes have taken %d of 3 leases", n)
		}
		return nil
	})
	keyFile := filepath.Join(t.TempDir(), "key")
	must.Succeed(t, os.WriteFile(keyFile, []byte(key.String()+"\n"), 0o600))
	for name, command := range map[string][]string{"core": {"restore"}, "kms": {"kms", "restore"}, "identity": {"identity", "restore"}} {
		files := must.Get(filepath.Glob(filepath.Join(destination, name, "*.age")))(t)
		if len(files) != 1 {
			t.Fatalf("backups of %s: %v, want one", name, files)
		}
		must.Get(cluster.Nodes[1].Run(must.Context(t), append(command, "-verify", "-key-file", keyFile, "-from", files[0])...))(t)
	}
}

// A remote service connects to each listed node, and a node that is not listed relays through them.
func TestRemoteServiceReachesAllNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Manual: true})
	n1, n2, n3 := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	dir, tokenFile := filepath.Join(cluster.Dir, "remote"), filepath.Join(cluster.Dir, "relay-token")
	must.Succeed(t, os.WriteFile(tokenFile, []byte("a token of sixteen characters\n"), 0o600))
	service := lab.StartProcess(t, nil, lab.Command(t, "identity", "serve", "-data", dir,
		"-relay", n1.URL+","+n2.URL, "-relay-roots", cluster.CertFile, "-relay-token-file", tokenFile))
	service.AwaitOutput(t, "Ctrl-C to stop")
	claim := appliancelab.ClaimCode.FindString(must.Get(n1.Ctl(t.Context(), "--identity-socket", filepath.Join(dir, datadir.IdentityAdminSocket), "organisations"))(t))
	for _, n := range cluster.Nodes {
		must.Succeed(t, n.Configure(fmt.Sprintf("identity = {domain = 'localhost', relay_token_file = %q, roots_file = %q}", tokenFile, filepath.Join(dir, "certificate.pem"))))
	}
	must.Succeed(t, cluster.Form(must.Context(t)))
	for _, n := range []*lab.Node{n1, n2} {
		must.Eventually(t, func() error {
			if !strings.Contains(n.Log(), "identity connected") {
				return fmt.Errorf("the service has not connected to %s", n)
			}
			return nil
		})
	}
	roots := fetchIdentityRoots(t, cluster, n3)
	must.Get(newDevice(t, cluster, roots, n1).account.SignUp(must.Context(t), identitywire.SignUp{Email: accountEmail, Name: "Alice", Password: accountPassword, Code: claim}))(t)
	must.Succeed(t, n1.Kill())
	for _, n := range []*lab.Node{n2, n3} {
		must.Get(newDevice(t, cluster, roots, n).account.SignIn(must.Context(t), identitywire.SignIn{Email: accountEmail, Password: accountPassword}))(t)
	}
}
