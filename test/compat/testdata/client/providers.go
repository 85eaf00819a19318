//go:build since812db1cf

package main

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	neturl "net/url"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
)

func init() { actions["write-providers"], actions["check-providers"] = writeProviders, checkProviders }

// The OIDC provider has a fixed loopback address, because accounts are linked to its issuer URL. The
// port is below the ephemeral range.
const (
	providerHost    = "127.8.1.2"
	providerAddress = providerHost + ":18443"
	issuer          = "https://" + providerAddress
	clientSecret    = "the client secret"
)

// providersRecord names the account that the OIDC provider has created, and holds the keys with
// which the provider is trusted.
type providersRecord struct {
	UserID      string
	Key         ed25519.PrivateKey
	Certificate []byte
}

// writeProviders adds an OIDC and a SAML provider, and signs in through the first. Its argument is
// the address of an administrator.
func writeProviders(ctx context.Context, url string, args []string) {
	admin, _ := connectIdentity(url)
	must(admin.SignIn(ctx, wire.SignIn{Email: args[0], Password: password}))
	r := providersRecord{Key: generateKey()}
	r.Certificate = createCertificate(r.Key)
	for _, settings := range []wire.ProviderSettings{
		{
			Name: "OIDC", MailDomains: []string{"oidc.example"}, PrivateNetwork: true,
			CACertificates: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: r.Certificate})),
			OIDC:           &wire.OIDCSettings{Issuer: issuer, ClientID: "sotto", ClientSecret: clientSecret},
		},
		{
			Name: "SAML", MailDomains: []string{"saml.example"},
			SAML: &wire.SAMLSettings{EntityID: "urn:example:idp", SSOURL: issuer + "/saml", Certificates: [][]byte{createCertificate(generateP256())}},
		},
	} {
		settings.Enabled, settings.CreateAccounts, settings.Origins = true, true, []string{webOrigin}
		check(admin.Do(ctx, http.MethodPost, "/v1/providers", settings, nil))
	}
	r.UserID = r.signInWithOIDC(url)
	beginSAML(url) // creates the key that signs requests
	printRecord(r)
}

// checkProviders signs in to the linked account, which needs the stored client secret.
func checkProviders(_ context.Context, url string, args []string) {
	r := parseRecord[providersRecord](args[0])
	expect("linked user", r.signInWithOIDC(url), r.UserID)
	beginSAML(url)
}

func generateP256() *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

func createCertificate(key crypto.Signer) []byte {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), IPAddresses: []net.IP{net.ParseIP(providerHost)},
		NotBefore: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC), NotAfter: time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC),
	}
	return must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))
}

func beginSAML(url string) {
	_, query := beginFlow(dialIdentity(url), generateKey(), "erin@saml.example")
	expect("SAML request is signed", query.Get("SAMLRequest") != "" && query.Get("Signature") != "", true)
}

// beginFlow returns a sign-in, and the parameters with which the browser would visit the provider.
func beginFlow(channel *identity.Sealed, device ed25519.PrivateKey, email string) (flow wire.SSOFlow, query neturl.Values) {
	postWithProof(channel, device, "/v1/sso/flows", wire.SSOStart{Email: email, Origin: webOrigin}, &flow)
	return flow, must(neturl.Parse(flow.URL)).Query()
}

// signInWithOIDC acts as both the browser and the provider, and returns the user's ID.
func (r providersRecord) signInWithOIDC(url string) string {
	const email = "frank@oidc.example"
	signingKey, routes := generateP256(), http.NewServeMux()
	routes.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"issuer": "%s", "authorization_endpoint": "%[1]s/authorize", "token_endpoint": "%[1]s/token", "jwks_uri": "%[1]s/keys",
			"id_token_signing_alg_values_supported": ["ES256"]}`, issuer)
	})
	keyID := rand.Text()
	routes.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		check(json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: signingKey.Public(), KeyID: keyID}}}))
	})
	routes.HandleFunc("POST /token", func(w http.ResponseWriter, request *http.Request) {
		_, secret, _ := request.BasicAuth()
		expect("client secret", must(neturl.QueryUnescape(secret)), clientSecret)
		fmt.Fprintf(w, `{"id_token": %q}`, signJWT(jose.ES256, jose.JSONWebKey{Key: signingKey, KeyID: keyID}, nil, map[string]any{
			"iss": issuer, "aud": "sotto", "exp": time.Now().Add(time.Minute).Unix(), "sub": "frank-1", "email": email, "name": "Frank",
			"nonce": request.PostFormValue("code"),
		}))
	})
	var listener net.Listener
	retry(func() (err error) { // a concurrent test may hold the address
		listener, err = tls.Listen("tcp", providerAddress, &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{r.Certificate}, PrivateKey: r.Key}}})
		return err
	})
	provider := &http.Server{Handler: routes}
	go provider.Serve(listener)
	defer provider.Close()

	channel, device := dialIdentity(url), generateKey()
	flow, query := beginFlow(channel, device, email)
	response := neturl.Values{"code": {query.Get("nonce")}, "state": {flow.State}} // the code carries the nonce to /token
	var result wire.SSOResult
	postWithProof(channel, device, "/v1/sso/responses", wire.SSOResponse{Flow: flow.Flow, Response: response.Encode()}, &result)
	return result.Session.User.ID
}

// postWithProof sends a request of a device that has no session, for which the SDK has no method.
func postWithProof(channel *identity.Sealed, device ed25519.PrivateKey, path string, in, out any) {
	request := must(http.NewRequest(http.MethodPost, "http://"+channel.Domain+path, bytes.NewReader(must(json.Marshal(in)))))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("DPoP", signJWT(jose.EdDSA, device, (&jose.SignerOptions{EmbedJWK: true}).WithType("dpop+jwt"), map[string]any{
		"jti": rand.Text(), "htm": http.MethodPost, "htu": "identity://" + channel.Domain + path, "iat": time.Now().Unix(),
	}))
	decodeResponse(must(channel.RoundTrip(request)), out)
}

func decodeResponse(response *http.Response, out any) {
	defer response.Body.Close()
	body := must(io.ReadAll(response.Body))
	if response.StatusCode >= http.StatusMultipleChoices {
		log.Panicf("status %d: %s", response.StatusCode, body)
	}
	check(json.Unmarshal(body, out))
}

func signJWT(algorithm jose.SignatureAlgorithm, key any, options *jose.SignerOptions, claims map[string]any) string {
	signer := must(jose.NewSigner(jose.SigningKey{Algorithm: algorithm, Key: key}, options))
	return must(must(signer.Sign(must(json.Marshal(claims)))).CompactSerialize())
}
