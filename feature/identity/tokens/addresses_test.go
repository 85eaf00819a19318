package tokens

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/x509sign"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOnlyTheKMSLooksUpAddresses(t *testing.T) {
	now := time.Now()
	signRequest := func(certified string) issuer.AddressRequest {
		chain, signer, err := channel.SelfSigned(certified, now.Add(-time.Hour), now.Add(time.Hour))
		must.Succeed(t, err)
		r := issuer.AddressRequest{Address: issuer.Address{Organization: "example.org", ID: "u_alice"}, Time: now.Unix(), Chain: chain}
		r.Signature = must.Get(x509sign.Sign(signer, r.EncodeStatement()))(t)
		return r
	}
	genuine, foreign := signRequest("example.org"), signRequest("example.net")
	if !isSignedByKMS(genuine, genuine.Chain, now) {
		t.Error("the KMS is refused")
	}
	altered := genuine
	altered.ID = "u_bob"
	for name, accepted := range map[string]bool{
		"another key":          isSignedByKMS(signRequest("example.org"), genuine.Chain, now),
		"another organization": isSignedByKMS(foreign, foreign.Chain, now),
		"another account":      isSignedByKMS(altered, genuine.Chain, now),
		"no roots":             isSignedByKMS(genuine, nil, now),
		"an old time":          isSignedByKMS(genuine, genuine.Chain, now.Add(2*maxKMSClockSkew)),
	} {
		if accepted {
			t.Errorf("a request with %s is accepted", name)
		}
	}
}
