package keyring_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/leaktest"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestFailover: the primary is killed and its standby takes over. Who reads keys notices nothing, writes go on by themselves, and no key that was
// acknowledged is lost (row AV5).
func TestFailover(t *testing.T) {
	if testing.Short() {
		t.Skip("two servers: not in the quick part")
	}
	primary, standby := storetest.Pair(t)
	failover(t, primary.DSN("postgres", standby), func() error { return errors.Join(primary.Kill(), standby.Promote()) })
}

// TestSoakPatroni is the same with three nodes under Patroni, which find the new leader themselves.
// Row AV5.
func TestSoakPatroni(t *testing.T) {
	suite.Require(t, suite.Soak)
	leaktest.CheckAtEnd(t)
	suite.RequireTool(t, "patroni")
	const script = "../../deploy/postgres-lab.sh"
	lab := func(args ...string) (string, error) {
		c := exec.Command(script, args...)
		c.Env = append(os.Environ(), "SOTTO_LAB=/tmp/sotto-keyring-lab", "SOTTO_LAB_PORT=25790")
		c.Stderr = os.Stderr
		out, err := c.Output()
		return strings.TrimSpace(string(out)), err
	}
	dsn, err := lab("start")
	defer func() {
		if _, err := lab("stop"); err != nil {
			t.Error(err)
		}
	}()
	if err != nil {
		t.Fatal(err)
	}
	failover(t, dsn, func() error {
		killed, err := lab("kill-leader")
		t.Log(killed)
		return err
	})
}

// failover has keys read and made while kill takes the database away.
func failover(t *testing.T, database string, kill func() error) {
	r := start(t, database, func(c *keyring.Config) { c.Hurry, c.Window, c.Now = time.Second, time.Hour, time.Now })
	space := r.space(user("alice"), wire.NewResource{Count: 3, AuthIDs: []string{"bob", "carol"}})
	ctx, stop := context.WithTimeout(t.Context(), 3*time.Minute)
	defer stop()
	var working sync.WaitGroup
	var mu sync.Mutex
	reads, longest := 0, time.Duration(0)
	for _, uri := range space.Keys {
		r.remembered(uri, user("alice"), user("bob"), user("carol"))
	}
	for _, name := range []string{"alice", "bob", "carol"} {
		working.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				begin := time.Now()
				k, err := r.Key(t.Context(), user(name), space.Keys[n%len(space.Keys)])
				if err != nil {
					t.Errorf("%s reads no more: %v", name, err)
					return
				}
				k.Wipe()
				mu.Lock()
				reads, longest = reads+1, max(longest, time.Since(begin))
				mu.Unlock()
				select { // as somebody who opens messages
				case <-time.After(20 * time.Millisecond):
				case <-ctx.Done():
				}
			}
		})
	}
	made := map[wire.URI]string{}
	write := func(count int) {
		t.Helper()
		for range count {
			request := wire.NewID().String()
			for { // who gets no answer asks again under the same id
				keys, err := r.CreateKeys(ctx, with(user("alice"), request), 1, space.URI)
				if err == nil {
					made[keys[0].URI] = digest(keys[0])
					break
				}
				if ctx.Err() != nil {
					t.Fatalf("writes do not go on: %v", err)
				}
			}
		}
	}
	write(20)
	killed := time.Now()
	if err := kill(); err != nil {
		t.Fatal(err)
	}
	write(1)
	resumed := time.Since(killed)
	write(20)
	stop()
	working.Wait()
	keys, err := r.ResourceKeys(t.Context(), user("alice"), space.URI, wire.Range{Count: wire.MaxKeys}) // however long the database takes
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range keys {
		if want, ok := made[k.URI]; ok && digest(k) != want {
			t.Errorf("%s is another key", k.URI)
		}
		delete(made, k.URI)
	}
	if len(made) > 0 {
		t.Errorf("lost: %v", made)
	}
	ready(t, r)
	r.whole(t.Context())
	t.Logf("%d reads, the longest %v; writes went on %v after the kill", reads, longest.Round(time.Millisecond), resumed.Round(time.Millisecond))
}
