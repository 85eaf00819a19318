package keyring_test

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// TestWithdrawals: the KMS of another domain hears within a second that somebody of its domain has lost a resource, and nothing of others.
func TestWithdrawals(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		space := r.space(user("alice"), wire.NewResource{AuthIDs: []string{"bob@b.example", "carol@c.example", "dan"}})
		out := func(name string) {
			t.Helper()
			for _, a := range space.Authorizations {
				if a.AuthID == name {
					if _, _, err := r.Deauthorize(t.Context(), user("alice"), a.URI); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
		b := peer("")
		none, first, err := r.Withdrawals(t.Context(), b, 0)
		if err != nil || len(none) != 0 || first < 1 {
			t.Fatalf("%v, %d, %v", none, first, err)
		}
		type heard struct {
			lost []wire.URI
			last int
			err  error
		}
		hears := make(chan heard, 1)
		go func() {
			lost, last, err := r.Withdrawals(t.Context(), b, first)
			hears <- heard{lost, last, err}
		}()
		out("dan")
		out("carol@c.example")
		select {
		case h := <-hears:
			t.Fatalf("it hears of others: %+v", h)
		default:
		}
		out("bob@b.example")
		h := <-hears
		if h.err != nil || len(h.lost) != 1 || h.lost[0] != space.URI || h.last <= first {
			t.Errorf("%+v", h)
		}
		r.clock.advance(time.Hour)
		if err := r.Tidy(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, last, err := r.Withdrawals(t.Context(), b, 0); err != nil || last != 1 {
			t.Errorf("after an hour it still keeps number %d, %v", last, err)
		}
	})
}
