package identity_test

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/feature/identity/password"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) {
	if database := os.Getenv("SOTTO_IDENTITY_CHILD"); database != "" {
		os.Exit(child(database))
	}
	storetest.Main(m)
}

const (
	domain = "example.org"
	secret = "lamp violin thursday gravel"
)

// quick is a cost that tests can pay.
var quick = password.Config{Cost: password.Cost{Memory: 64, Time: 1, Threads: 1}}

// clock is set by tests.
type clock struct{ offset, asked atomic.Int64 }

var begin = time.Date(2026, 12, 18, 9, 0, 0, 0, time.UTC)

func (c *clock) Now() time.Time {
	c.asked.Add(1)
	return begin.Add(time.Duration(c.offset.Load()))
}

func (c *clock) advance(d time.Duration) { c.offset.Add(int64(d)) }

// rig is a service with the ways into it.
type rig struct {
	*testing.T
	*identity.Service
	store  *store.Store
	clock  *clock
	seed   token.Seed
	shared bool // with other nodes

	password password.Config
	oauth    http.Handler // set by eachWithOAuth

	publicConsole bool
	peers         identity.Peers
}

func start(t *testing.T, database string) *rig {
	t.Helper()
	r := &rig{T: t, store: storetest.Open(t, database, identity.Domain, sharedstate.Domain), clock: &clock{}, seed: token.NewSeed(), password: quick}
	r.open()
	return r
}

func (r *rig) open() {
	r.Helper()
	s, err := identity.Open(r.Context(), identity.Config{
		Name: domain, Store: r.store, Shared: r.shared, Seed: r.seed, Password: r.password, Now: r.clock.Now, PublicConsole: r.publicConsole, Peers: r.peers, KeyService: func(string) [][]byte { return [][]byte{[]byte("a certificate")} },
	})
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() {
		if err := s.Close(); err != nil {
			r.Error(err)
		}
	})
	r.Service = s
}

// each runs a test on both engines.
func each(t *testing.T, f func(r *rig)) {
	t.Helper()
	storetest.Each(t, func(t *testing.T, e storetest.Engine) { f(start(t, newDatabase(t, e))) })
}

// way takes requests to a handler without a network.
type way struct{ http.Handler }

func (w way) RoundTrip(r *http.Request) (*http.Response, error) {
	rec := httptest.NewRecorder()
	in := r.Clone(r.Context())
	if in.Body == nil {
		in.Body = http.NoBody
	}
	w.ServeHTTP(rec, in)
	out := rec.Result()
	out.Request = r
	return out, nil
}

// device is a client with a key of its own.
type device struct {
	*client.Client
	key ed25519.PrivateKey
}

func newKey(t testing.TB) ed25519.PrivateKey {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func keyOf(seed [32]byte) ed25519.PrivateKey { return ed25519.NewKeyFromSeed(seed[:]) }

func (r *rig) device() device { return r.with(newKey(r)) }

func (r *rig) with(key ed25519.PrivateKey) device {
	r.Helper()
	c, err := client.New(client.Config{Domain: domain, Key: key, HTTP: way{r.Service}, Now: r.clock.Now})
	if err != nil {
		r.Fatal(err)
	}
	return device{c, key}
}

// first makes the first account, that of alice.
func (r *rig) first() device {
	r.Helper()
	claim, err := r.Claim(r.Context())
	if err != nil {
		r.Fatal(err)
	}
	d := r.device()
	if _, err := d.SignUp(r.Context(), wire.SignUp{Email: "alice@" + domain, Name: "Alice", Password: secret, Code: claim, DeviceName: "laptop"}); err != nil {
		r.Fatal(err)
	}
	return d
}

// join makes an account for somebody whom an administrator has invited.
func (r *rig) join(by device, name string, roles ...string) (device, wire.Session) {
	r.Helper()
	var i wire.Invitation
	email := name + "@" + domain
	r.do(by, http.MethodPost, "/v1/invitations", wire.Invite{Email: email, Roles: roles}, &i)
	d := r.device()
	s, err := d.SignUp(r.Context(), wire.SignUp{Email: email, Name: strings.ToUpper(name[:1]) + name[1:], Password: secret, Code: i.Code})
	if err != nil {
		r.Fatal(err)
	}
	return d, s
}

func (r *rig) do(d device, method, path string, in, out any) {
	r.Helper()
	if err := d.Do(r.Context(), method, path, in, out); err != nil {
		r.Fatalf("%s %s: %v", method, path, err)
	}
}

// refused wants a request to be refused with a status and code.
func (r *rig) refused(err error, status int, code string) {
	r.Helper()
	var e *client.Error
	if !errors.As(err, &e) || e.Status != status || e.Code != code {
		r.Errorf("%+v, want %d %s", err, status, code)
	}
}

// operator sends a request by the operator's way.
func (r *rig) operator(method, path, body string, headers ...string) *httptest.ResponseRecorder {
	r.Helper()
	w := httptest.NewRecorder()
	q := httptest.NewRequest(method, path, strings.NewReader(body))
	q.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		q.Header.Set(headers[i], headers[i+1])
	}
	r.Operator().ServeHTTP(w, q)
	return w
}

// rows returns the audit.
func (r *rig) rows() []wire.Record {
	r.Helper()
	var out wire.Records
	w := r.operator(http.MethodGet, "/v1/audit?limit=1000", "")
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil || w.Code != http.StatusOK {
		r.Fatalf("%d %s", w.Code, w.Body)
	}
	return out.Rows
}

// last returns the newest row of the audit.
func (r *rig) last() wire.Record {
	r.Helper()
	rows := r.rows()
	return rows[len(rows)-1]
}

// dump returns everything that is in the database, as text.
func (r *rig) dump() string {
	r.Helper()
	var b strings.Builder
	if err := r.store.Dump(r.Context(), func(_ store.Table, values []any) error {
		for _, v := range values {
			if text, ok := v.([]byte); ok {
				v = string(text)
			}
			fmt.Fprintln(&b, v)
		}
		return nil
	}); err != nil {
		r.Fatal(err)
	}
	return b.String()
}
