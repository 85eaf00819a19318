package hostpin

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestVerify(t *testing.T) {
	db := must.Get(store.Open(t.Context(), store.Config{Database: storetest.SQLite.Fresh(t), Domains: []*store.Domain{sharedstate.Domain}}))(t)
	defer db.Close()
	signer, start := token.NewSigner(token.NewSeed()), time.Now()
	must.Succeed(t, db.Update(t.Context(), func(tx *store.Tx) error {
		pin := must.Get(Create(tx, signer, "a", credential.Credential{}, start.Add(24*time.Hour)))(t)
		expect := func(room, guess string, after time.Duration, want Verdict) {
			t.Helper()
			if r, got, err := Verify(tx, signer, room, guess, start.Add(after)); err != nil || got != want || (r.Proof != "") != (want == Right) {
				t.Fatalf("verdict %d, want %d; error %v", got, want, err)
			}
		}
		expect("b", pin, 0, Wrong)
		for range guessBurst {
			expect("a", pin, 0, Right) // does not refill the budget
			expect("a", "", 0, Wrong)
		}
		expect("a", pin, guessInterval-time.Second, Limited)
		expect("a", pin, guessInterval, Right)
		expect("a", pin+"0", guessInterval, Wrong)
		expect("a", pin, guessInterval, Limited)
		expect("a", pin, 24*time.Hour, Wrong)
		signer = token.NewSigner(token.NewSeed())
		expect("a", pin, time.Hour, Wrong)
		return nil
	}))
}
