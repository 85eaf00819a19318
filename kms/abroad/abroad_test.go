package abroad

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/kms/wire"
)

// holder is the KMS of a.example.
type holder struct {
	Holder
	mu      sync.Mutex
	in      map[string]bool
	key     wire.Key
	asked   int
	down    bool // does not answer
	mute    bool // is not heard about withdrawals
	lost    []wire.URI
	changed chan struct{}
	during  func() // while a key is on its way
	users   []wire.Authorization
}

var errDown = errors.New("down")

func newHolder() *holder {
	m := wire.RandomMaterial()
	return &holder{in: map[string]bool{"u_bob": true}, changed: make(chan struct{}, 10), key: wire.Key{
		URI: wire.NewURI("a.example", wire.Keys), Resource: wire.NewURI("a.example", wire.Resources), Material: m,
	}}
}

func (h *holder) KeyFor(_ context.Context, user string, _ wire.URI) (wire.Key, error) {
	h.mu.Lock()
	h.asked++
	down, in, during := h.down, h.in[user], h.during
	h.mu.Unlock()
	if during != nil {
		during()
	}
	if down {
		return wire.Key{}, errDown
	}
	if !in {
		return wire.Key{}, wire.Refuse(wire.StatusForbidden, "no")
	}
	key := h.key
	key.Material, _ = wire.NewMaterial(h.key.Material.Expose())
	return key, nil
}

func (h *holder) ResourceKeysFor(ctx context.Context, user string, _ wire.URI, _ wire.Range) ([]wire.Key, error) {
	k, err := h.KeyFor(ctx, user, h.key.URI)
	if err != nil {
		return nil, err
	}
	return []wire.Key{k}, nil
}

// ResourceFor names two users in an answer.
func (h *holder) ResourceFor(ctx context.Context, user string, resource, beyond wire.URI) (wire.Resource, error) {
	_, err := h.KeyFor(ctx, user, h.key.URI)
	rest := h.users[1+slices.IndexFunc(h.users, func(a wire.Authorization) bool { return a.URI == beyond }):]
	return wire.Resource{URI: resource, Authorizations: rest[:min(2, len(rest))], More: len(rest) > 2}, err
}

func (h *holder) Withdrawals(ctx context.Context, after int) ([]wire.URI, int, error) {
	for {
		h.mu.Lock()
		lost, mute := h.lost, h.mute
		h.mu.Unlock()
		switch {
		case mute:
			return nil, 0, errDown
		case after == 0:
			return nil, len(lost) + 1, nil
		case len(lost)+1 > after:
			return lost[after-1:], len(lost) + 1, nil
		}
		select {
		case <-h.changed:
		case <-time.After(20 * time.Second):
			return nil, after, nil
		case <-ctx.Done():
			return nil, 0, ctx.Err()
		}
	}
}

func (h *holder) remove(user string) {
	h.mu.Lock()
	delete(h.in, user)
	h.lost = append(h.lost, h.key.Resource)
	h.mu.Unlock()
	h.changed <- struct{}{}
}

func (h *holder) set(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

type row struct{ user, refused string }

type bench struct {
	*testing.T
	*Abroad
	*holder
	rows []row
	full error
}

func open(t *testing.T) *bench {
	b := &bench{T: t, holder: newHolder()}
	var err error
	b.Abroad, err = New(Config{Holders: map[string]Holder{"a.example": b.holder}, Journal: func(_ context.Context, who wire.Caller, _ wire.URI, refused string) error {
		b.rows = append(b.rows, row{who.User, refused})
		return b.full
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b
}

// fetch returns the status that a user of b.example hears, 0 for a key.
func (b *bench) fetch(user string) int {
	b.Helper()
	key, err := b.Key(b.Context(), wire.Caller{User: user, Domain: "b.example"}, b.holder.key.URI)
	var told *wire.Error
	switch {
	case err == nil && key.Material.Equal(b.holder.key.Material):
		key.Wipe()
		return 0
	case errors.As(err, &told):
		return told.Status
	}
	b.Fatalf("%v, %v", key, err)
	return 0
}

func (b *bench) want(user string, status, asked int) {
	b.Helper()
	if got := b.fetch(user); got != status {
		b.Errorf("%s hears %d, want %d", user, got, status)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.asked != asked {
		b.Errorf("the holder was asked %d times, want %d", b.asked, asked)
	}
}

// TestRemovalsWin: a copy is used for the one whom it was given to, and void at once when the holder takes the key from somebody (F2).
func TestRemovalsWin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := open(t)
		b.want("u_bob", 0, 1) // not kept: nothing is heard yet
		synctest.Wait()
		b.want("u_bob", 0, 2)
		b.want("u_bob", 0, 2)
		b.want("u_mallory", wire.StatusForbidden, 3)
		b.set(func() { b.in["u_carol"] = true })
		b.want("u_carol", 0, 4)
		b.remove("u_bob")
		synctest.Wait()
		b.want("u_bob", wire.StatusForbidden, 5)
		b.want("u_carol", 0, 6) // her copy was of the same resource

		b.set(func() { b.during = func() { b.set(func() { b.during = nil }); b.remove("u_dan"); synctest.Wait() } })
		b.set(func() { b.in["u_dan"] = true })
		b.want("u_dan", 0, 7) // removed while it was on its way
		b.want("u_dan", wire.StatusForbidden, 8)
		if !slices.Contains(b.rows, row{"u_mallory", "refused by a.example"}) || !slices.Contains(b.rows, row{"u_bob", ""}) || len(b.rows) != 9 {
			t.Errorf("the audit has %v", b.rows)
		}
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
}

// TestFiveMinutesAtWorst: with the holder out of reach, what was fetched goes on for five minutes and no longer, also for somebody who was
// removed meanwhile; afterwards the withdrawals that were missed are heard.
func TestFiveMinutesAtWorst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := open(t)
		b.want("u_bob", 0, 1)
		synctest.Wait()
		b.want("u_bob", 0, 2)
		b.set(func() { b.down, b.mute = true, true })
		b.remove("u_bob")
		time.Sleep(5*time.Minute - time.Second)
		b.want("u_bob", 0, 2)
		time.Sleep(2 * time.Second)
		b.want("u_bob", wire.StatusUnavailable, 3)
		b.set(func() { b.down, b.mute = false, false })
		b.want("u_bob", wire.StatusForbidden, 4)
		time.Sleep(6 * time.Minute)
		synctest.Wait()
		if left := b.group.Running(); len(left) > 0 {
			t.Errorf("%v still listen, and nothing is left to take back", left)
		}
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
}

// A holder that answers with another key than was asked for, such as one under the name of somebody else's, is not believed.
func TestAnotherAnswer(t *testing.T) {
	b := open(t)
	who := wire.Caller{User: "u_bob", Domain: "b.example"}
	asked, resource := b.holder.key.URI, b.holder.key.Resource
	unavailable := wire.Refuse(wire.StatusUnavailable, "")
	b.holder.key.URI = wire.NewURI("c.example", wire.Keys)
	if key, err := b.Key(t.Context(), who, asked); !errors.Is(err, unavailable) || key.Material.Expose() != nil {
		t.Errorf("another key: %v, %v", key, err)
	}
	if keys, err := b.ResourceKeys(t.Context(), who, resource, wire.Range{Count: 1}); !errors.Is(err, unavailable) || keys != nil {
		t.Errorf("a key of a third KMS: %v, %v", keys, err)
	}
	b.holder.key.URI, b.holder.key.Resource = asked, wire.NewURI("c.example", wire.Resources)
	if key, err := b.Key(t.Context(), who, asked); !errors.Is(err, unavailable) || key.Material.Expose() != nil {
		t.Errorf("a key for what a third KMS holds: %v, %v", key, err)
	}
	b.holder.key.Resource = resource
	if keys, err := b.ResourceKeys(t.Context(), who, wire.NewURI("a.example", wire.Resources), wire.Range{Count: 1}); !errors.Is(err, unavailable) || keys != nil {
		t.Errorf("a key of another resource: %v, %v", keys, err)
	}
	b.want("u_bob", 0, 5)
}

// A resource with many users costs the holder one request for each part, and they come in its order.
func TestManyUsers(t *testing.T) {
	b := open(t)
	for _, name := range []string{"u_bob", "u_carol", "u_dan", "u_eve", "u_frank"} {
		b.users = append(b.users, wire.Authorization{URI: wire.NewURI("a.example", wire.Authorizations), AuthID: name})
	}
	var found []wire.Authorization
	for more, last := true, (wire.URI{}); more && len(found) < len(b.users); last = found[len(found)-1].URI {
		r, err := b.Resource(t.Context(), wire.Caller{User: "u_bob", Domain: "b.example"}, b.holder.key.Resource, last)
		if err != nil || len(r.Authorizations) == 0 {
			t.Fatalf("%v, %v", r, err)
		}
		found, more = append(found, r.Authorizations...), r.More
	}
	if !slices.Equal(found, b.users) || b.asked != 3 {
		t.Errorf("%d requests for %v, want 3 for %v", b.asked, found, b.users)
	}
}

// A KMS that is sealed keeps no copy: neither one that it had, nor what it fetches and cannot record.
func TestForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := open(t)
		b.want("u_bob", 0, 1)
		synctest.Wait()
		b.want("u_bob", 0, 2)
		b.want("u_bob", 0, 2)
		b.Forget()
		b.full = wire.Refuse(wire.StatusUnavailable, "sealed")
		b.want("u_bob", wire.StatusUnavailable, 3)
		b.full = nil
		b.want("u_bob", 0, 4)
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
}

func TestNothingUnaudited(t *testing.T) {
	b := open(t)
	b.full = wire.Refuse(wire.StatusUnavailable, "no room")
	b.want("u_bob", wire.StatusUnavailable, 1)
	b.want("u_mallory", wire.StatusUnavailable, 2)
	b.full = nil
	who := wire.Caller{User: "u_bob", Domain: "b.example"}
	if keys, err := b.ResourceKeys(t.Context(), who, b.holder.key.Resource, wire.Range{Count: 1}); err != nil || len(keys) != 1 {
		t.Errorf("%v, %v", keys, err)
	}
	if r, err := b.Resource(t.Context(), who, b.holder.key.Resource, wire.URI{}); err != nil || r.URI != b.holder.key.Resource {
		t.Errorf("%v, %v", r, err)
	}
	who.Service = "index"
	if _, err := b.Key(t.Context(), who, b.holder.key.URI); !errors.Is(err, wire.Refuse(wire.StatusForbidden, "")) {
		t.Errorf("a service: %v", err)
	}
	if _, err := b.Key(t.Context(), wire.Caller{User: "u_bob"}, wire.NewURI("c.example", wire.Keys)); !errors.Is(err, wire.Refuse(wire.StatusForbidden, "")) {
		t.Errorf("an unknown KMS: %v", err)
	}
}
