package keyring_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// instances is one KMS on PostgreSQL with a key file.
type instances struct {
	*testing.T
	database, keyFile string
}

func newInstances(t *testing.T) instances {
	kms := instances{t, storetest.Postgres.Fresh(t), filepath.Join(t.TempDir(), "key")}
	keeper, err := seal.NewFile(kms.keyFile, "/proc")
	if err == nil {
		err = errors.Join(seal.New(time.Now).Init(t.Context(), storetest.Open(t, kms.database, keyring.Domains()...), keeper), keeper.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return kms
}

func (kms instances) openKeyFile() seal.Keeper {
	keeper, err := seal.OpenFile(kms.keyFile, "/proc")
	if err != nil {
		kms.Fatal(err)
	}
	return keeper
}

func (kms instances) start(hooks *keyring.Instances) *rig {
	r := &rig{T: kms.T, store: storetest.Open(kms.T, kms.database, keyring.Domains()...), barrier: seal.New(time.Now), clock: &clock{}}
	var err error
	if r.Keyring, err = keyring.Open(keyring.Config{
		Host: host, Store: r.store, Barrier: r.barrier, Spool: filepath.Join(kms.TempDir(), "spool"), Now: r.clock.Now, Hurry: 30 * time.Second, Instances: hooks,
	}); err != nil {
		kms.Fatal(err)
	}
	kms.Cleanup(func() { _ = errors.Join(r.Close(), r.barrier.Seal()) })
	if err := r.Unseal(kms.Context(), kms.openKeyFile()); err != nil {
		kms.Fatal(err)
	}
	return r
}

func receive[T any](t *testing.T, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(time.Minute):
		t.Fatal("the other instance did not follow")
	}
	return value
}

// Concurrent writers on two instances leave one unbroken audit chain, also across key rotations.
func TestInstancesShareKeysAndAuditChain(t *testing.T) {
	kms := newInstances(t)
	rigs := []*rig{kms.start(&keyring.Instances{}), kms.start(&keyring.Instances{})}
	var writers sync.WaitGroup
	for i := range 4 {
		writers.Go(func() {
			here, there := rigs[i%2], rigs[1-i%2]
			for range 5 {
				resource, err := here.CreateResource(t.Context(), user("alice"), wire.NewResource{})
				if err == nil {
					_, err = there.Key(t.Context(), user("alice"), resource.Current)
				}
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	if _, err := rigs[0].RotateRoot(t.Context(), "olga"); err != nil {
		t.Error(err)
	}
	if _, err := rigs[1].RotateKEK(t.Context(), "olga"); err != nil {
		t.Error(err)
	}
	writers.Wait()
	if n := rigs[0].count("key.release", audit.Done, ""); n < 20 {
		t.Errorf("%d releases in the audit log, want 20 or more", n)
	}
	rigs[1].whole(t.Context())
}

func TestRefilledTablesDoNotSeal(t *testing.T) {
	kms := newInstances(t)
	r, conn := kms.start(&keyring.Instances{}), must.Get(pgx.Connect(t.Context(), kms.database))(t)
	defer conn.Close(t.Context())
	space := r.space(user("alice"), wire.NewResource{})
	for _, table := range []string{"seal_root", "audit_head"} {
		r.key(user("alice"), space.Current)
		<-time.After(time.Second) // for the instance to see the full table
		must.Get(conn.Exec(t.Context(), fmt.Sprintf("SET session_replication_role = replica; CREATE TABLE dump AS TABLE %s; DELETE FROM %[1]s", table)))(t)
		must.Eventually(t, func() error {
			if r.Cached(user("alice"), space.Current) {
				return errors.New("the key is still cached")
			}
			return nil
		})
		must.Get(conn.Exec(t.Context(), fmt.Sprintf("INSERT INTO %s TABLE dump; DROP TABLE dump", table)))(t)
	}
	r.key(user("alice"), space.Current)
}

// Revocations on one instance reach the cache and the sessions of another.
func TestInstancesFollowRevocations(t *testing.T) {
	kms := newInstances(t)
	removed := make(chan string, 1)
	a, b := kms.start(&keyring.Instances{}), kms.start(&keyring.Instances{ServiceRemoved: func(name string) { removed <- name }})
	a.consent(keyring.Index)
	if err := a.AddAccount(t.Context(), keyring.Account{Name: "search", Type: keyring.Index, Key: make([]byte, 32), Officer: "olga"}); err != nil {
		t.Fatal(err)
	}
	left, kept := a.space(user("alice"), wire.NewResource{}), a.space(user("alice"), wire.NewResource{})
	members, err := a.Authorize(t.Context(), user("alice"), left.URI, []string{"bob"}, wire.Participant)
	if err != nil {
		t.Fatal(err)
	}
	b.key(user("bob"), left.Current)
	b.key(user("alice"), kept.Current)
	b.key(service(keyring.Index), kept.Current)

	_, _, err = a.Deauthorize(t.Context(), user("alice"), members[0].URI)
	if err := errors.Join(err, a.TakeConsent(t.Context(), "olga", keyring.Index), a.RemoveAccount(t.Context(), "olga", "search")); err != nil {
		t.Fatal(err)
	}
	if name := receive(t, removed); name != "search" {
		t.Errorf("removed service %q", name)
	}
	if b.Cached(user("bob"), left.Current) || b.Cached(service(keyring.Index), kept.Current) {
		t.Error("a revoked caller's key is still cached")
	}
	if !b.Cached(user("alice"), kept.Current) {
		t.Error("an unrelated key was dropped")
	}
}

// Sealing and resharing seal every instance. Each is unsealed separately, and stays unsealed.
func TestInstancesFollowSeal(t *testing.T) {
	kms := newInstances(t)
	sealed, removed := make(chan struct{}, 1), make(chan string, 1)
	a := kms.start(&keyring.Instances{ServiceRemoved: func(name string) { removed <- name }})
	b := kms.start(&keyring.Instances{Sealed: func() { sealed <- struct{}{} }})
	resource := a.space(user("alice"), wire.NewResource{})

	if err := errors.Join(a.Seal(t.Context(), "olga"), a.Unseal(t.Context(), kms.openKeyFile())); err != nil {
		t.Fatal(err)
	}
	receive(t, sealed)
	b.refused(wire.StatusUnavailable, user("alice"), resource.Current)
	// The removal shows that a has passed its own seal record.
	account := keyring.Account{Name: "search", Type: keyring.Index, Key: make([]byte, 32), Officer: "olga"}
	if err := errors.Join(a.AddAccount(t.Context(), account), a.RemoveAccount(t.Context(), "olga", "search")); err != nil {
		t.Fatal(err)
	}
	receive(t, removed)
	a.key(user("alice"), resource.Current)
	if err := b.Unseal(t.Context(), kms.openKeyFile()); err != nil {
		t.Fatal(err)
	}

	command := kms.start(nil) // like `sotto kms reshare`
	kms.keyFile += ".new"
	keeper, err := seal.NewFile(kms.keyFile, "/proc")
	if err == nil {
		err = command.Reshare(t.Context(), "olga", keeper)
	}
	if err != nil {
		t.Fatal(err)
	}
	receive(t, sealed)
	if err := b.Unseal(t.Context(), kms.openKeyFile()); err != nil {
		t.Fatal(err)
	}
	b.key(user("alice"), resource.Current)
}
