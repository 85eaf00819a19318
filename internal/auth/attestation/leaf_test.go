package attestation

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"os"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

// golden is testdata/proof.json, which the web client's tests verify too.
type golden struct {
	IssuerKey ed25519.PublicKey
	Leaf      Leaf
	Proof     json.RawMessage
	Claims    Claims
}

var deviceKey = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{2}, ed25519.SeedSize))

func readGolden(t testing.TB) (g golden, v *token.Verifier) {
	t.Helper()
	text, err := os.ReadFile("testdata/proof.json")
	if err == nil {
		err = json.Unmarshal(text, &g)
	}
	if err != nil {
		t.Fatal(err)
	}
	return g, token.NewVerifier(g.IssuerKey)
}

func TestGoldenProof(t *testing.T) {
	g, v := readGolden(t)
	if got, err := g.Leaf.Verify(v, g.Proof); err != nil || got != g.Claims {
		t.Errorf("Verify = %+v, %v; want %+v", got, err, g.Claims)
	}
	var want Proof
	if err := json.Unmarshal(g.Proof, &want); err != nil {
		t.Fatal(err)
	}
	if got, err := g.Leaf.Prove(deviceKey, want.Attestation); err != nil || *got != want {
		t.Errorf("Prove = %+v, %v; want %+v", got, err, want)
	}
}

func TestProofIsBoundToLeafAndDevice(t *testing.T) {
	g, v := readGolden(t)
	for name, leaf := range map[string]Leaf{
		"room":        {"other", g.Leaf.Participant, g.Leaf.SignatureKey},
		"participant": {g.Leaf.Room, "other", g.Leaf.SignatureKey},
		"leaf key":    {g.Leaf.Room, g.Leaf.Participant, make([]byte, 32)},
	} {
		if _, err := leaf.Verify(v, g.Proof); err == nil {
			t.Errorf("the proof is valid for another %s", name)
		}
	}
	otherKey := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	if _, err := g.Leaf.Verify(token.NewVerifier(otherKey.Public().(ed25519.PublicKey)), g.Proof); err == nil {
		t.Error("the proof is valid under another issuer")
	}
	var original Proof
	if err := json.Unmarshal(g.Proof, &original); err != nil {
		t.Fatal(err)
	}
	stolen, err := g.Leaf.Prove(otherKey, original.Attestation)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(stolen)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := g.Leaf.Verify(v, text); err == nil {
		t.Error("the attestation is valid for another device key")
	}
}

func FuzzVerifyProof(f *testing.F) {
	g, v := readGolden(f)
	f.Add([]byte(g.Proof))
	f.Add([]byte("null"))
	f.Fuzz(func(t *testing.T, proof []byte) {
		if got, err := g.Leaf.Verify(v, proof); err == nil && got != g.Claims {
			t.Errorf("claims = %+v, which the issuer never signed", got)
		}
	})
}
