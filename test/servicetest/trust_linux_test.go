package servicetest

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	account "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/secretscan"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// adminPort sends the requests of an account client to the appliance's admin port.
type adminPort struct {
	at  string
	web http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (p adminPort) RoundTrip(r *http.Request) (*http.Response, error) {
	to, err := url.Parse(p.at + "/admin" + r.URL.RequestURI())
	if err != nil {
		return nil, err
	}
	r = r.Clone(r.Context())
	r.URL, r.Host = to, to.Host
	return p.web.RoundTrip(r)
}

// Two users sign up, share a key and exchange a message through the appliance. No key, credential
// or plaintext is in its memory, files, database or log, although the same search finds the key in
// the KMS and in the clients. No token that the appliance holds, and no administrator's session,
// gives access to the key (rows TD1, TD2, TD3, TD7, I5).
func TestCoreKnowsNothing(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	r := appliancelab.Start(t, lab.Config{Services: true})
	e := r.Site()
	admin := r.SignUpAdministrator(t)
	defer func() { _ = admin.Close() }()
	page, err := os.ReadFile(tlscert.CertFile(datadir.TLS(r.DataDir)))
	if err != nil {
		t.Fatal(err)
	}
	s := usersTask{URL: r.URL, Certificate: page}
	for i, name := range []string{"alice", "bob"} {
		var in wire.Invitation
		if err := admin.Account.Do(ctx, http.MethodPost, "/v1/invitations", wire.Invite{Email: name + "@mail.example"}, &in); err != nil {
			t.Fatal(err)
		}
		s.Invitations[i] = in.Code
	}
	report, clients := s.start(t)

	t.Run("search", func(t *testing.T) { report.searchAppliance(t, r, r.PID(), clients) })
	t.Run("stolen tokens", func(t *testing.T) {
		known, err := admin.Account.Bootstrap(ctx, "ada@mail.example")
		if err != nil {
			t.Fatal(err)
		}
		owner, err := os.ReadFile(datadir.OwnerToken(r.DataDir))
		if err != nil {
			t.Fatal(err)
		}
		for what, token := range map[string]string{
			"cloud token": report.Cloud, "owner's token": strings.TrimSpace(string(owner)), "administrator's token": r.ReadAdminToken(t),
			"KMS token without its key": string(report.Secrets["KMS token of alice"]),
		} {
			_, key, err := ed25519.GenerateKey(nil)
			if err != nil {
				t.Fatal(err)
			}
			thief, err := e.ConnectKMS(known.KMS, key, func(context.Context) (string, error) { return token, nil }, nil)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := thief.Key(ctx, report.Key); !errors.Is(err, errUnauthorized) {
				t.Errorf("%s: %v", what, err)
			}
			if err := thief.Close(); err != nil {
				t.Error(err)
			}
		}
	})
	t.Run("administrator", func(t *testing.T) {
		if _, err := fetchKey(t, admin.Keys, report.Key); !errors.Is(err, errForbidden) {
			t.Errorf("an administrator has the key of others: %v", err)
		}
		through, err := account.New(account.Config{Domain: "localhost", Key: admin.DeviceKey, HTTP: adminPort{r.AdminURL, r.HTTP.Transport}, Open: true})
		if err != nil {
			t.Fatal(err)
		}
		through.Use(admin.Session)
		var list wire.Users
		if err := through.Do(ctx, http.MethodGet, "/v1/users?search=alice", nil, &list); err != nil || len(list.Users) != 1 {
			t.Fatalf("%+v, %v", list, err)
		}
		var no *account.Error
		if err := through.Do(ctx, http.MethodPost, "/v1/users/"+list.Users[0].ID+"/reset", nil, nil); !errors.As(err, &no) || no.Status != http.StatusForbidden {
			t.Errorf("a code that opens her account goes through the appliance: %v", err)
		}
	})
	t.Run("keys seen by administrators", func(t *testing.T) { report.checkKeyAdministration(t, r, admin) })
}

// checkKeyAdministration inspects and rotates keys through the admin port. Only accounts with a
// suitable role may do so, each request is audited, and no response contains a key (rows AD5, AD6).
func (c usersReport) checkKeyAdministration(t *testing.T, r *appliancelab.Appliance, admin *appliancelab.User) {
	ask := func(who http.RoundTripper, method, path, want string) string {
		t.Helper()
		q, err := http.NewRequestWithContext(t.Context(), method, r.AdminURL+"/admin/v1/keys"+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := who.RoundTrip(q)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil || resp.Status[:3] != want {
			t.Errorf("%s %s: %s, want %s: %s", method, path, resp.Status, want, text)
		}
		found := map[string]bool{}
		secretscan.New(c.Secrets).Search(text, found)
		if len(found) > 0 {
			t.Errorf("%s %s: the answer has %v", method, path, found)
		}
		return string(text)
	}
	as := func(key ed25519.PrivateKey, token string) http.RoundTripper {
		who, err := account.New(account.Config{Domain: "localhost", Key: key, HTTP: r.HTTP.Transport})
		if err != nil {
			t.Fatal(err)
		}
		who.Use(wire.Session{CloudToken: token, RefreshToken: "none", ExpiresIn: 300})
		return who.KeyService("localhost", r.HTTP.Transport)
	}
	ada := admin.Account.KeyService("localhost", r.HTTP.Transport)
	space := "/resources/" + c.Space.ID.String()
	for path, part := range map[string]string{"": `"keys":`, "/resources": c.Space.String(), space: c.Key.String()} {
		if text := ask(ada, "GET", path, "200"); !strings.Contains(text, part) {
			t.Errorf("%s: no %s in %s", path, part, text)
		}
	}
	if text := ask(ada, "POST", space+"/rotate", "200"); !strings.Contains(text, "kms://localhost/keys/") || strings.Contains(text, c.Key.String()) {
		t.Errorf("a new key: %s", text)
	}
	ask(ada, "POST", "/rotate", "200")
	ask(ada, "GET", "/resources/nothing", "404")
	ask(ada, "GET", "/resources?limit=0", "400")
	ask(ada, "DELETE", space, "404")

	alice := ed25519.NewKeyFromSeed(c.Secrets["device key of alice"])
	ask(as(alice, c.Cloud), "GET", "", "403") // a member
	ask(as(alice, c.Cloud), "POST", space+"/rotate", "403")
	session, err := admin.Account.Session(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ask(as(alice, session.CloudToken), "GET", "", "401")                 // an administrator's token without its device key
	ask(as(admin.DeviceKey, session.KMSToken), "GET", "", "401")         // a token for another audience
	ask(bearer{r.ReadAdminToken(t), r.HTTP.Transport}, "GET", "", "401") // the appliance's own administrator

	must.WaitFor(t, "the audit records", func() bool {
		s, err := store.Inspect(t.Context(), store.Config{Database: filepath.Join(datadir.KMS(r.DataDir), "kms.db"), Domains: keyring.Domains()})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		var rows []audit.Row
		if err := s.View(t.Context(), func(tx *store.Tx) (err error) {
			rows, err = audit.Last(tx, "localhost", 1<<62, 1000)
			return err
		}); err != nil {
			t.Fatal(err)
		}
		seen := map[string]int{}
		for _, row := range rows {
			if row.Actor == admin.Session.User.ID+"@localhost" || row.Outcome == audit.Refused {
				seen[row.Event+" "+string(row.Outcome)]++
			}
		}
		return seen["resources.look done"] == 1 && seen["resource.look done"] == 1 && seen["key.rotate done"] == 1 && seen["kek.rotate done"] == 1 && seen["keys.administer refused"] == 5
	})
}

// bearer sends requests with a bearer token.
type bearer struct {
	token string
	way   http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+b.token)
	return b.way.RoundTrip(r)
}

// searchAppliance looks for the users' secrets in the appliance's memory, files and log.
func (c usersReport) searchAppliance(t *testing.T, r *appliancelab.Appliance, appliance, clients int) {
	secrets := maps.Clone(c.Secrets)
	// The seal key and the token seed are on this machine, but the appliance must not read them.
	for what, file := range map[string]string{"seal key": datadir.KMSSealKey(datadir.KMS(r.DataDir)), "seed of tokens": filepath.Join(datadir.Identity(r.DataDir), "seed")} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		secrets[what] = []byte(strings.TrimSpace(string(text)))
	}
	secrets["meeting"] = []byte(c.Meeting) // no secret: it shows that the search finds what is there
	all := secretscan.New(secrets)
	customers := []string{datadir.KMS(r.DataDir), filepath.Dir(datadir.KMSSealKey(datadir.KMS(r.DataDir))), datadir.Identity(r.DataDir), datadir.IdentitySockets(datadir.Identity(r.DataDir))}
	inLog := map[string]bool{}
	all.Search([]byte(r.Log()), inLog)
	accounts := all.SearchFiles(t, datadir.Identity(r.DataDir))
	delete(accounts, "seed of tokens") // its own file
	for where, found := range map[string]map[string]bool{
		"files": all.SearchFiles(t, r.DataDir, customers...), "log": inLog, "folder of the key service": all.SearchFiles(t, datadir.KMS(r.DataDir)), "folder of the identity service": accounts,
	} {
		delete(found, "meeting")
		for what := range found {
			t.Errorf("%s: %s", where, what)
		}
	}
	core := all.SearchMemory(t, appliance)
	if !core["meeting"] {
		t.Error("the search does not find in the appliance what it knows")
	}
	delete(core, "meeting")
	for what := range core {
		t.Errorf("memory: %s", what)
	}
	for who, pid := range map[string]int{"the key service": r.AwaitChild(t, "kms"), "their clients": clients} {
		if !all.SearchMemory(t, pid)["content key"] {
			t.Errorf("the search does not find the key at %s", who)
		}
	}
}

// start runs Alice and Bob in a child process, and returns their report.
func (s usersTask) start(t *testing.T) (report usersReport, pid int) {
	t.Helper()
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("/proc/self/exe")
	cmd.Env = append(os.Environ(), usersVariable+"="+string(text))
	cmd.Stderr = os.Stderr
	stay, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = stay.Close()
		if err := cmd.Wait(); err != nil {
			t.Errorf("Alice and Bob: %v", err)
		}
	})
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil || json.Unmarshal([]byte(line), &report) != nil {
		t.Fatalf("they say %q, %v", line, err)
	}
	return report, cmd.Process.Pid
}

// The appliance's database role cannot read the database of the KMS, which holds only wrapped keys
// (rows TD7, AR2).
func TestDatabasePassword(t *testing.T) {
	suite.Require(t, suite.Keys)
	t.Parallel()
	if testing.Short() {
		t.Skip("starts PostgreSQL")
	}
	storetest.Need(t)
	server, err := storetest.StartServer()
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := server.Close(); err != nil {
			t.Error(err)
		}
	}()
	for _, name := range []string{"sotto_core", "sotto_kms"} { // as docs/operate/storage.md says
		for _, q := range []string{"CREATE ROLE " + name + " LOGIN", "CREATE DATABASE " + name + " OWNER " + name + " ENCODING 'UTF8'", "REVOKE CONNECT ON DATABASE " + name + " FROM PUBLIC"} {
			if _, err := server.Query(t.Context(), "postgres", q); err != nil {
				t.Fatal(err)
			}
		}
	}
	as := func(role, database string) string {
		return strings.Replace(server.DSN(database), "user=postgres", "user="+role, 1)
	}
	l := newKMSLab(t)
	l.flags = []string{"-database", as("sotto_kms", "sotto_kms")}
	l.start()
	defer l.stop()
	alice := l.newClient("u_alice", l.dialSocket)
	l.awaitReady(alice)
	space, err := appliancelab.RetryUnavailable(t.Context(), func() (kmswire.Resource, error) {
		return alice.CreateResource(t.Context(), kmswire.NewResource{Count: 1})
	})
	if err != nil {
		t.Fatal(err)
	}
	made, err := fetchKey(t, alice, space.Current)
	if err != nil {
		t.Fatal(err)
	}
	dump := func(role string) (string, error) {
		cmd, err := storetest.Command("pg_dump", as(role, "sotto_kms"))
		if err != nil {
			t.Fatal(err)
		}
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	if out, err := dump("sotto_core"); err == nil || !strings.Contains(out, "permission denied") {
		t.Errorf("the core reads the database of the key service: %v, %.200s", err, out)
	}
	out, err := dump("sotto_kms")
	if err != nil || !strings.Contains(out, space.Current.ID.String()) {
		t.Fatalf("%v, %.200s", err, out)
	}
	found := map[string]bool{}
	secretscan.New(map[string][]byte{"key": made.Material.Expose()}).Search([]byte(out), found)
	if len(found) > 0 {
		t.Error("the key is in the database of the key service")
	}
}
