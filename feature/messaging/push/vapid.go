package push

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"math/big"
	"net/url"
	"strings"
	"time"
)

const (
	// tokenLifetime is half of what RFC 8292 §2 allows, which tolerates a wrong clock in both directions.
	tokenLifetime = 12 * time.Hour
	// tokenPeriod is how long a token is reused. Apple asks for at most one new token an hour.
	tokenPeriod = 2 * time.Hour
)

var encodeBase64 = base64.RawURLEncoding.EncodeToString

// vapid identifies the appliance to push services (RFC 8292).
type vapid struct {
	key       *ecdsa.PrivateKey
	publicKey string // base64url
	contact   string
}

// deriveVAPID returns the same key for the same secret. Subscriptions are bound to that key.
func deriveVAPID(secret [32]byte, contact string) (vapid, error) {
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), secret[:])
	for attempt := 0; err != nil && attempt < 8; attempt++ { // one secret in 2^32 exceeds the group order
		secret = sha256.Sum256(secret[:])
		key, err = ecdsa.ParseRawPrivateKey(elliptic.P256(), secret[:])
	}
	if err != nil {
		return vapid{}, err
	}
	publicKey, err := key.PublicKey.Bytes()
	return vapid{key, encodeBase64(publicKey), contact}, err
}

// authorize returns the Authorization header of a request to an endpoint. The signature is
// deterministic (RFC 6979), so all nodes send a push service the same token during a period.
func (v vapid) authorize(endpoint *url.URL, now time.Time) (string, error) {
	claims, err := json.Marshal(struct {
		Audience string `json:"aud"`
		Expires  int64  `json:"exp"`
		Subject  string `json:"sub,omitempty"`
	}{"https://" + strings.TrimSuffix(strings.ToLower(endpoint.Host), ":443"), now.Truncate(tokenPeriod).Add(tokenLifetime).Unix(), v.contact})
	if err != nil {
		return "", err
	}
	signed := encodeBase64([]byte(`{"typ":"JWT","alg":"ES256"}`)) + "." + encodeBase64(claims)
	digest := sha256.Sum256([]byte(signed))
	der, err := v.key.Sign(nil, digest[:], crypto.SHA256)
	if err != nil {
		return "", err
	}
	var parsed struct{ R, S *big.Int }
	if _, err := asn1.Unmarshal(der, &parsed); err != nil {
		return "", err
	}
	signature := append(parsed.R.FillBytes(make([]byte, 32)), parsed.S.FillBytes(make([]byte, 32))...)
	return "vapid t=" + signed + "." + encodeBase64(signature) + ", k=" + v.publicKey, nil
}
