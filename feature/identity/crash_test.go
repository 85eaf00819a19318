package identity_test

import (
	"bufio"
	"context"
	"encoding/hex"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// child makes accounts and signs half of them out again, until it is killed. It says what was acknowledged.
func child(database string) int {
	if err := work(context.Background(), database); err != nil {
		fmt.Println("error", err)
	}
	return 1
}

func work(ctx context.Context, database string) error {
	s, err := store.Open(ctx, store.Config{Database: database, Domains: []*store.Domain{identity.Domain}})
	if err != nil {
		return err
	}
	seed, err := token.LoadSeed(os.Getenv("SOTTO_IDENTITY_SEED"))
	if err != nil {
		return err
	}
	service, err := identity.Open(ctx, identity.Config{Name: domain, Store: s, Seed: seed, Password: quick})
	if err != nil {
		return err
	}
	for n := 0; ; n++ {
		email := fmt.Sprintf("u%s-%d@%s", os.Getenv("SOTTO_IDENTITY_ROUND"), n, domain)
		key := token.NewSeed().Key()
		d, err := client.New(client.Config{Domain: domain, Key: keyOf(key), HTTP: way{service}})
		if err != nil {
			return err
		}
		session, err := d.SignUp(ctx, wire.SignUp{Email: email, Name: "Somebody", Password: secret})
		if err != nil {
			return err
		}
		fmt.Println("made", email, hex.EncodeToString(key[:]), session.RefreshToken)
		if n%2 == 1 {
			fmt.Println("leaves", email)
			if err := d.Do(ctx, http.MethodDelete, "/v1/session", nil, nil); err != nil {
				return err
			}
			fmt.Println("out", email)
		}
	}
}

// What a killed service has acknowledged is there: accounts, sessions, and that some were ended (row AV5).
func TestKilledAmidWrites(t *testing.T) {
	suite.SkipIfShort(t)
	rounds := 2
	if suite.Selected(suite.Storage) {
		rounds = 5
	}
	storetest.Each(t, func(t *testing.T, e storetest.Engine) { killed(t, e, rounds) })
}

func killed(t *testing.T, e storetest.Engine, rounds int) {
	r := &rig{T: t, clock: &clock{}}
	r.clock.advance(time.Since(begin)) // the child lives by the real clock
	database, file := e.Fresh(t), filepath.Join(t.TempDir(), "seed")
	var err error
	if r.seed, err = token.LoadSeed(file); err != nil {
		t.Fatal(err)
	}
	r.store = storetest.Open(t, database, identity.Domain)
	r.open()
	alice := r.first()
	r.do(alice, http.MethodPut, "/v1/policies/"+domain, map[string]any{"signUp": "open", "guests": true, "meetings": "everybody", "sessionSeconds": 86400 * 300, "idleSeconds": 0}, nil)
	type made struct {
		key, refresh string
		leaves, out  bool
	}
	people := map[string]*made{}
	for round := range rounds {
		cmd := exec.Command(os.Args[0], "-test.run=^$")
		cmd.Env = append(os.Environ(), "SOTTO_IDENTITY_CHILD="+database, "SOTTO_IDENTITY_SEED="+file, fmt.Sprint("SOTTO_IDENTITY_ROUND=", round))
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		for lines, n := bufio.NewScanner(out), 0; lines.Scan(); n++ { // to its end: what was said before the kill counts
			f := strings.Fields(lines.Text())
			switch f[0] {
			case "made":
				people[f[1]] = &made{key: f[2], refresh: f[3]}
			case "leaves":
				people[f[1]].leaves = true
			case "out":
				people[f[1]].out = true
			default:
				t.Error(lines.Text())
			}
			if n == 5+round*3%7 {
				if err := cmd.Process.Kill(); err != nil {
					t.Error(err)
				}
			}
		}
		_ = cmd.Wait() // killed is what it says
	}
	for email, p := range people {
		key, err := hex.DecodeString(p.key)
		if err != nil {
			t.Fatal(err)
		}
		d, err := client.New(client.Config{Domain: domain, Key: keyOf([32]byte(key)), HTTP: way{r.Service}, Now: r.clock.Now})
		if err != nil {
			t.Fatal(err)
		}
		_, err = d.Resume(t.Context(), wire.Session{RefreshToken: p.refresh})
		if p.out {
			r.refused(err, 401, wire.CodeStrange)
		} else if err != nil && !p.leaves { // whether he was still signed out nobody has heard
			t.Errorf("%s was signed in and is no more: %v", email, err)
		}
		if _, err := d.SignIn(t.Context(), wire.SignIn{Email: email, Password: secret}); err != nil {
			t.Errorf("%s was acknowledged and is lost: %v", email, err)
		}
	}
	if len(people) < 2*rounds {
		t.Errorf("%d accounts only", len(people))
	}
	seen := int64(0)
	for _, row := range r.rows() {
		if row.Number != seen+1 {
			t.Fatalf("row %d of the audit follows %d", row.Number, seen)
		}
		seen = row.Number
	}
}
