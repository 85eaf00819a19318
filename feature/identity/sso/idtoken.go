package sso

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/sotto-edge/sotto/feature/identity/presets"
)

var signatureAlgorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// verifySignature returns the claims of a JWT. The library's verifier of ID tokens is not used,
// because it has a fixed clock tolerance and refuses optional claims of an unexpected type.
func (d *discovery) verifySignature(ctx context.Context, raw string) (ClaimSet, error) {
	const hint = "the provider must sign ID tokens with a published RSA, ECDSA or EdDSA key"
	if strings.Count(raw, ".") == 4 {
		return nil, newError(Malformed, "turn off the encryption of tokens at the provider", "the token is encrypted")
	}
	if _, err := jose.ParseSignedCompact(raw, signatureAlgorithms); err != nil {
		return nil, newError(Signature, hint, "%v", err)
	}
	payload, err := d.keys.VerifySignature(ctx, raw)
	if err != nil && strings.Contains(err.Error(), "fetching keys") { // the library exports no sentinel for it
		return nil, newError(Unavailable, "check that the identity service can reach "+d.JWKS, "%v", err)
	} else if err != nil {
		return nil, newError(Signature, hint, "%v", err)
	}
	return parseClaims(payload)
}

// checkIDToken follows OpenID Connect Core §3.1.3.7.
func (p *relyingParty) checkIDToken(ctx context.Context, d *discovery, r Request, raw string) (ClaimSet, error) {
	if raw == "" {
		return nil, newError(Malformed, "permit the scope openid at the provider", "the token response has no ID token")
	}
	claims, err := d.verifySignature(ctx, raw)
	if err != nil {
		return nil, err
	}
	issuer, audience, party, expires := strings.Join(claims["iss"], " "), claims["aud"], claims.lookUp("azp"), claims.readTime("exp")
	if "https://"+issuer == presets.GoogleIssuer { // Google documents both forms
		issuer = presets.GoogleIssuer
	}
	switch {
	case issuer != d.Issuer:
		return nil, newError(Issuer, "", "the ID token is from %q", claims["iss"])
	case !slices.Contains(audience, p.cfg.ClientID), (party != "" || len(audience) > 1) && party != p.cfg.ClientID:
		return nil, newError(Audience, "check the client ID", "the ID token is for %q (azp %q)", audience, party)
	case !slices.Equal(claims["nonce"], []string{r.Nonce}):
		return nil, newError(Unsolicited, "", "the nonce differs from that of the request")
	case expires.IsZero():
		return nil, newError(Malformed, "", "the ID token has no expiration time")
	}
	return claims, validityCheck{p.cfg.Now(), p.cfg.ClockTolerance}.checkPeriod("the ID token", claims.readTime("nbf"), expires)
}

// readTime returns a NumericDate (RFC 7519 §2), or the zero time.
func (c ClaimSet) readTime(name string) time.Time {
	if seconds, err := strconv.ParseFloat(c.lookUp(name), 64); err == nil && seconds >= 0 {
		return time.Unix(int64(min(seconds, 1<<50)), 0)
	}
	return time.Time{}
}
