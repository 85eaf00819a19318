package token

import (
	"crypto/ed25519"
	"testing"
	"time"
)

func TestOnlyEarlierTokensImplyMemberScope(t *testing.T) {
	signer := NewSigner(NewSeed())
	current, err := signer.Sign(Claims{Audience: Application, Expires: time.Unix(200, 0), Scope: ScopeMessagesWrite})
	if err != nil {
		t.Fatal(err)
	}
	signEarlier := func(scope string) string {
		signed := prefix + encoding.EncodeToString([]byte(`{"aud":"app","exp":200,"scope":"`+scope+`"}`))
		return signed + "." + encoding.EncodeToString(ed25519.Sign(signer.key, []byte(signed)))
	}
	for text, want := range map[string]bool{current: false, signEarlier(ScopeMessagesWrite): true, signEarlier(ScopeMessagesRead): false} {
		if claims, err := signer.Verifier().Verify(text, Application, time.Unix(100, 0)); err != nil || claims.Allows(ScopeMembers) != want {
			t.Errorf("scope %q, %v; want member changes: %t", claims.Scope, err, want)
		}
	}
}
