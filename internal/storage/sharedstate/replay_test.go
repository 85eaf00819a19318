package sharedstate_test

import (
	"crypto/ed25519"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// A proof is accepted by one node only, with and without the database.
func TestReplayAcrossNodes(t *testing.T) {
	db := storetest.Open(t, storetest.Postgres.Fresh(t), sharedstate.Domain)
	a := dpop.NewVerifier(dpop.Config{Shared: sharedstate.NewReplayCache(db, time.Minute)})
	b := dpop.NewVerifier(dpop.Config{Shared: sharedstate.NewReplayCache(db, time.Minute)})
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	request := dpop.Request{Method: "POST", URL: "https://meet.example.org/api/v1/meetings"}
	prove := func(nonce string) string {
		r := request
		r.Nonce = nonce
		proof, err := dpop.Prove(key, r, time.Now().Add(time.Second)) // not before the verifiers started
		if err != nil {
			t.Fatal(err)
		}
		return proof
	}
	expect := func(what string, v *dpop.Verifier, proof string, want error) {
		t.Helper()
		if _, err := v.Verify(proof, request); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", what, err, want)
		}
	}

	proof := prove("")
	expect("first use", a, proof, nil)
	expect("replay on another node", b, proof, dpop.ErrReplayed)

	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	expect("no database, no nonce", a, prove(""), dpop.ErrNonce)
	proof = prove(a.Nonce())
	expect("no database, own nonce", a, proof, nil)
	expect("no database, replay", a, proof, dpop.ErrReplayed)
	expect("no database, replay on another node", b, proof, dpop.ErrNonce)
}
