//go:build linux

package messagingtest

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/password"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	signaling "github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// officeTransport gives all requests one client address, because no limit applies to loopback.
type officeTransport struct{ http.RoundTripper }

func (o officeTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("X-Forwarded-For", "198.18.0.7")
	return o.RoundTripper.RoundTrip(r)
}

// setCheapPasswords gives each account without a password a hash that takes microseconds to verify.
func setCheapPasswords(t *testing.T, l *messaginglab.Lab) {
	hasher := password.New(password.Config{Cost: password.Cost{Memory: 64, Time: 1, Threads: 1}})
	db := must.Get(sql.Open("sqlite", "file:"+filepath.Join(datadir.Identity(l.DataDir), "identity.db")+"?_pragma=busy_timeout(60000)"))(t)
	defer db.Close()
	must.Get(db.ExecContext(t.Context(), `INSERT INTO id_password (account, hash, changed) SELECT id, ?, 1 FROM id_account WHERE id NOT IN (SELECT account FROM id_password)`,
		must.Get(hasher.Hash(t.Context(), messaginglab.Password))(t)))(t)
}

func postJSON(ctx context.Context, transport http.RoundTripper, url, body string, out any) (status int, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return 0, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	return response.StatusCode, json.NewDecoder(response.Body).Decode(out)
}

func TestAnOfficeSignsInFromOneAddress(t *testing.T) {
	suite.Require(t, suite.Identity)
	const people = 200
	l := messaginglab.Start(t, "trusted_proxies = ['127.0.0.1', '::1']\n")
	importStaff(t, l, people)
	setCheapPasswords(t, l)
	office := officeTransport{l.Transport}
	host := appliancelab.Site{URL: l.URL, HTTP: &http.Client{Transport: l.Admin.Identity().Appliance(l.Transport)}}
	var valid signaling.CodeReply
	must.Get(postJSON(must.Context(t), office, l.URL+"/api/v1/meetings/"+must.Get(host.CreateMeeting(must.Context(t)))(t).Room+"/code", "{}", &valid))(t)

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	tryCode := func(code string, want int) error {
		if status, err := postJSON(ctx, office, l.URL+"/api/v1/codes", `{"code":"`+code+`"}`, new(any)); status != want {
			return fmt.Errorf("code %q: status %d, want %d (%v)", code, status, want, err)
		}
		return nil
	}
	expired := id.NewCode()
	// Nothing is retried, and all connections stay open until everyone is in.
	signIn := func(email string) error {
		c, err := messaging.Connect(ctx, messaging.Config{URL: l.URL, Transport: office, SignIn: func(ctx context.Context, c *identity.Client) error {
			_, err := c.SignIn(ctx, identitywire.SignIn{Email: email, Password: messaginglab.Password})
			return err
		}})
		if err != nil {
			return fmt.Errorf("sign in: %w", err)
		}
		t.Cleanup(func() { _ = c.Close() })
		if err := c.KMS().Ping(ctx); err != nil {
			return fmt.Errorf("open a KMS session: %w", err)
		}
		w, err := c.Watch(ctx, nil)
		if err != nil {
			return fmt.Errorf("open the messaging socket: %w", err)
		}
		t.Cleanup(w.Close)
		if _, err := c.Spaces(ctx); err != nil {
			return fmt.Errorf("list the spaces: %w", err)
		}
		if err := tryCode(expired, http.StatusNotFound); err != nil {
			return err
		}
		return tryCode(valid.Code, http.StatusOK)
	}
	var group sync.WaitGroup
	for i := range people {
		group.Go(func() {
			if err := signIn(l.Email(fmt.Sprintf("staff%05d", i))); err != nil {
				t.Errorf("person %d: %v", i, err)
			}
		})
	}
	group.Wait()

	// The address is still limited, which also shows that the appliance has seen it.
	for guesses := 0; tryCode(id.NewCode(), http.StatusTooManyRequests) != nil; guesses++ {
		if guesses == 15 {
			t.Fatal("guessing meeting codes is not limited")
		}
	}
}
