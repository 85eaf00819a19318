package servicetest

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"

	client "github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// kmsLab runs `sotto kms serve`, and issues the tokens of its users.
type kmsLab struct {
	t           *testing.T
	domain      string
	data        string
	issuersFile string // empty: none
	flags       []string
	stdin       string
	issuer      *token.Signer
	editClaims  func(*token.Claims) // may be nil
	process     *lab.Process        // nil if an appliance runs the KMS
}

func newKMSLab(t *testing.T) *kmsLab {
	t.Helper()
	l := &kmsLab{t: t, domain: "example.org", data: filepath.Join(lab.TempDir(t), "kms"), issuer: token.NewSigner(token.NewSeed())}
	der := must.Get(x509.MarshalPKIXPublicKey(l.issuer.Public()))(t)
	l.issuersFile = lab.WriteFile(t, "issuers.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})))
	return l
}

func (l *kmsLab) start() {
	l.t.Helper()
	cmd := lab.Command(l.t, append([]string{"kms", "serve", "-data", l.data, "-domain", l.domain, "-issuers=" + l.issuersFile}, l.flags...)...)
	cmd.Stdin = strings.NewReader(l.stdin)
	l.process = lab.StartProcess(l.t, nil, cmd)
}

func (l *kmsLab) stop() {
	l.t.Helper()
	must.Succeed(l.t, l.process.Stop())
}

// expectFailure checks that the KMS exits with an error that contains a text.
func (l *kmsLab) expectFailure(text string) {
	l.t.Helper()
	err := l.process.AwaitExit(l.t)
	if _, message, _ := strings.Cut(l.process.Output(), "sotto: "); err == nil || !strings.Contains(message, text) {
		l.t.Errorf("want an exit with %q, got %v:\n%s", text, err, l.process.Output())
	}
}

// retry repeats a step until it succeeds. It ends the test if the KMS exits.
func (l *kmsLab) retry(step func() error) {
	l.t.Helper()
	must.Eventually(l.t, func() error {
		err := step()
		if err != nil && l.process != nil && l.process.Exited() {
			l.t.Fatalf("the KMS has exited: %v", err)
		}
		return err
	})
}

// awaitReady waits until the KMS answers a client.
func (l *kmsLab) awaitReady(c *client.Client) {
	l.t.Helper()
	l.retry(func() error { return c.Ping(l.t.Context()) })
}

// awaitRoots waits for the certificate, which the KMS writes at its first start.
func (l *kmsLab) awaitRoots() (roots *x509.CertPool) {
	l.t.Helper()
	l.retry(func() (err error) {
		roots, err = certfile.LoadPool(known.CertificateFile(l.data))
		return err
	})
	return roots
}

func (l *kmsLab) newClient(user string, dial func(context.Context) (client.Conn, error)) *client.Client {
	l.t.Helper()
	_, key, err := ed25519.GenerateKey(rand.Reader)
	must.Succeed(l.t, err)
	proof := must.Get(token.NewProofKey(key.Public()))(l.t)
	c := must.Get(client.New(client.Config{
		Domain: l.domain, Roots: l.awaitRoots(), Dial: dial, Client: "test", Key: key,
		Token: func(context.Context) (string, error) {
			claims := token.Claims{Audience: token.KMS, Subject: user, Domain: l.domain, Proof: proof.Thumbprint(), Expires: time.Now().Add(time.Minute)}
			if l.editClaims != nil {
				l.editClaims(&claims)
			}
			return l.issuer.Sign(claims)
		},
	}))(l.t)
	l.t.Cleanup(func() { _ = c.Close() })
	return c
}

func (l *kmsLab) dialSocket(ctx context.Context) (client.Conn, error) {
	return door.Dial(filepath.Join(l.data, "kms.sock"))(ctx)
}

// fetchKey fetches a key, and retries while the KMS is unavailable.
func fetchKey(t *testing.T, c *client.Client, uri wire.URI) (wire.Key, error) {
	t.Helper()
	return appliancelab.RetryUnavailable(t.Context(), func() (wire.Key, error) { return c.Key(t.Context(), uri) })
}

// The KMS keeps keys across a restart, releases them only to members, and audits each request. It
// does not start without its seal key (A8, K1, K10).
func TestKMSServe(t *testing.T) {
	t.Parallel()
	l := newKMSLab(t)
	l.start()
	alice, mallory := l.newClient("u_alice", l.dialSocket), l.newClient("u_mallory", l.dialSocket)
	l.awaitReady(alice)
	space, err := alice.CreateResource(t.Context(), wire.NewResource{AuthIDs: []string{"u_bob"}, Count: 1})
	if err != nil {
		t.Fatal(err)
	}
	before, err := fetchKey(t, alice, space.Current)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := fetchKey(t, mallory, space.Current); !errors.Is(err, wire.Refuse(wire.StatusForbidden, "")) {
		t.Errorf("a stranger to the space: %v", err)
	}
	stranger := newKMSLab(t) // with tokens of another issuer
	stranger.data = l.data
	if err := stranger.newClient("u_alice", l.dialSocket).Ping(t.Context()); err == nil {
		t.Error("a token of another issuer is taken")
	}
	l.stop()
	for _, part := range []string{"example.org", "kms.sock", "seal key", "certificate.pem"} {
		if !strings.Contains(strings.ToLower(l.process.Output()), part) {
			t.Errorf("%q is not in what it prints:\n%s", part, l.process.Output())
		}
	}

	l.start()
	l.awaitReady(alice)
	after, err := fetchKey(t, l.newClient("u_bob", l.dialSocket), space.Current)
	if err != nil {
		t.Fatal(err)
	}
	if !after.Material.Equal(before.Material) {
		t.Error("another key after a restart")
	}
	l.stop()

	text, err := os.ReadFile(filepath.Join(l.data, "kms.db"))
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(text, before.Material.Expose()) || !bytes.Contains(text, []byte(space.Current.String()[len("kms://example.org/keys/"):])) {
		t.Error("the key is in the database in the clear, or its name is not")
	}
	events := map[string]int{}
	for _, r := range l.readAudit() {
		events[r.Event+" "+string(r.Outcome)]++
	}
	if events["session.open done"] < 3 || events["session.open refused"] != 1 || events["key.release done"] < 2 || events["key.release refused"] < 1 {
		t.Errorf("the audit has %v", events)
	}

	sealKey := datadir.KMSSealKey(l.data)
	if err := os.Rename(sealKey, sealKey+".away"); err != nil {
		t.Fatal(err)
	}
	l.start()
	l.expectFailure("restore the file")
	if _, err := os.Stat(sealKey); err == nil {
		t.Error("another seal key was left in the place of the right one")
	}
	if err := os.Rename(sealKey+".away", sealKey); err != nil {
		t.Fatal(err)
	}
	l.start()
	l.awaitReady(alice)
	l.stop()
}

func (l *kmsLab) readAudit() []audit.Row {
	l.t.Helper()
	s, err := store.Open(l.t.Context(), store.Config{Database: filepath.Join(l.data, "kms.db"), Domains: keyring.Domains()})
	if err != nil {
		l.t.Fatal(err)
	}
	var rows []audit.Row
	if err := s.View(l.t.Context(), func(tx *store.Tx) (err error) {
		rows, err = audit.Rows(tx, "example.org", 0, 1000)
		return err
	}); err != nil {
		l.t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		l.t.Fatal(err)
	}
	return rows
}

// A KMS that connects to a relay opens no client socket (TD8).
// Requirement A8.
func TestKMSBehindRelay(t *testing.T) {
	t.Parallel()
	l := newKMSLab(t)
	r := relay.New(relay.Config{Authorized: func(domain, bearer string) bool { return domain == "example.org" && bearer == "so_known" }})
	web := httptest.NewServer(r)
	defer web.Close()
	defer r.Close()
	relayURL := "ws" + strings.TrimPrefix(web.URL, "http")
	l.flags = []string{"-relay", relayURL, "-relay-token-file", lab.WriteFile(t, "relay-token", "so_known\n")}
	l.start()
	alice := l.newClient("u_alice", func(ctx context.Context) (client.Conn, error) {
		conn, _, err := websocket.Dial(ctx, relayURL+"/kms/example.org", nil)
		if err != nil {
			return nil, err
		}
		return link.Socket(conn), nil
	})
	l.awaitReady(alice)
	keys, err := alice.CreateKeys(t.Context(), 1, wire.URI{})
	if err != nil || len(keys) != 1 {
		t.Fatalf("%d keys, %v", len(keys), err)
	}
	if _, err := os.Stat(filepath.Join(l.data, "kms.sock")); err == nil {
		t.Error("it listens although it dials out")
	}
	l.stop()
}

// Clients reach a remote KMS and a local one through the appliance's port. The appliance holds a
// token for neither.
func TestServeCarriesKMS(t *testing.T) {
	t.Parallel()
	known := lab.WriteFile(t, "relay-token", "so_0123456789abcdef\n")
	l := newKMSLab(t)
	dir := lab.TempDir(t)
	r := appliancelab.Start(t, lab.Config{Services: true, DataDir: dir, TOML: "[identity]\ndomain = \"\"\n[kms]\ndomain = \"example.org\"\nrelay_token_file = \"" + known + "\"\n"})
	web := strings.Replace(r.URL, "https:", "wss:", 1)
	through := func(ctx context.Context) (client.Conn, error) {
		conn, _, err := websocket.Dial(ctx, web+"/kms/example.org", &websocket.DialOptions{HTTPClient: r.HTTP})
		if err != nil {
			return nil, err
		}
		return link.Socket(conn), nil
	}
	if status, _ := r.Send(t, "GET", r.URL+"/kms/example.org/serve", "", "Authorization", "Bearer "+"so_fedcba9876543210"); status != http.StatusUnauthorized {
		t.Errorf("a stranger dials in: %d", status)
	}
	if _, err := through(t.Context()); err == nil {
		t.Error("there is a KMS before one runs")
	}
	l.flags = []string{"-relay", web, "-relay-token-file", known, "-relay-roots", tlscert.CertFile(datadir.TLS(dir))}
	l.start()
	alice := l.newClient("u_alice", through)
	l.awaitReady(alice)
	if _, err := alice.CreateKeys(t.Context(), 1, wire.URI{}); err != nil {
		t.Error(err)
	}
	l.stop()

	l.flags, l.data = nil, filepath.Join(dir, "kms")
	l.start()
	beside := l.newClient("u_alice", through) // it has a certificate of its own
	l.awaitReady(beside)
	l.stop()
	if err := r.Shutdown(); err != nil {
		t.Error(err)
	}
}

// By default the appliance runs the KMS as a child process, which clients reach through its port.
// The child is restarted after a crash, and exits with the appliance (K13, TD9).
// Requirement A8.
func TestServeRunsKMS(t *testing.T) {
	t.Parallel()
	r := appliancelab.Start(t, lab.Config{Services: true, TOML: "[identity]\ndomain = \"\"\n"})
	dir := r.DataDir
	l := newKMSLab(t)
	l.domain, l.data = "localhost", datadir.KMS(dir)
	status := func(part string) {
		t.Helper()
		must.WaitFor(t, part, func() bool {
			code, text := r.Send(t, "GET", r.AdminURL+"/readyz", "")
			return code == http.StatusOK && strings.Contains(text, part)
		})
	}
	status("kms: not ready: no token issuer")
	issuer, err := os.ReadFile(l.issuersFile)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(datadir.KMS(dir), "issuers.pem"), issuer, 0o644); err != nil {
		t.Fatal(err)
	}
	status("kms: ready")
	alice := l.newClient("u_alice", func(ctx context.Context) (client.Conn, error) {
		conn, _, err := websocket.Dial(ctx, strings.Replace(r.URL, "https:", "wss:", 1)+"/kms/localhost", &websocket.DialOptions{HTTPClient: r.HTTP})
		if err != nil {
			return nil, err
		}
		return link.Socket(conn), nil
	})
	space, err := alice.CreateResource(t.Context(), wire.NewResource{Count: 1})
	if err != nil {
		t.Fatal(err)
	}
	_, out, _ := lab.Run(t, "doctor", "-config", r.ConfigFile, "-data", dir)
	if !strings.Contains(out, "kms") || !strings.Contains(out, "ready") {
		t.Errorf("doctor does not know it:\n%s", out)
	}

	pid := r.AwaitChild(t, "kms")
	if info, err := os.Stat("/proc/" + strconv.Itoa(pid)); os.Geteuid() == 0 && err == nil && appliancelab.OwnerOf(info) == 0 {
		t.Error("it runs as root")
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	l.awaitReady(alice)
	if _, err := fetchKey(t, alice, space.Current); err != nil {
		t.Errorf("after it was killed: %v", err)
	}
	if err := r.Shutdown(); err != nil {
		t.Fatal(err)
	}
	lock, err := dirlock.Lock(datadir.KMS(dir))
	if err != nil {
		t.Fatalf("it still runs: %v", err)
	}
	if err := lock.Release(); err != nil {
		t.Error(err)
	}
}

func TestKMSServeRefuses(t *testing.T) {
	t.Parallel()
	issuersFile := newKMSLab(t).issuersFile
	for name, flags := range map[string][]string{
		"a relay and no token":              {"-relay", "wss://example.org"},
		"a certificate and no key":          {"-cert", "x.pem"},
		"an issuers file without keys":      {"-issuers", lab.WriteFile(t, "none.pem", "nothing")},
		"an invalid domain":                 {"-domain", "Example.org"},
		"a seal key in the data directory":  {"-seal-key", "kms/seal.key"},
		"a peers file without certificates": {"-peers", lab.WriteFile(t, "peers.pem", "nothing")},
	} {
		cmd := lab.Command(t, append([]string{"kms", "serve", "-data", "kms", "-domain", "example.org", "-issuers", issuersFile}, flags...)...)
		cmd.Dir = lab.TempDir(t)
		if code, out, errs := lab.RunCommand(t, nil, cmd); code != 1 {
			t.Errorf("%s: exit code %d: %s%s", name, code, out, errs)
		}
	}
}
