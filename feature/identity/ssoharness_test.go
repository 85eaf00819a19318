package identity_test

import (
	"bytes"
	"compress/flate"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/beevik/etree"
	"github.com/go-jose/go-jose/v4"
	dsig "github.com/russellhaering/goxmldsig"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/samlpost"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
)

const ssoOrigin = "https://meet.example.org"

// idpKey is a signing key with a self-signed certificate.
type idpKey struct {
	*rsa.PrivateKey
	certificate []byte
}

func createIDPKey() idpKey {
	key, _ := rsa.GenerateKey(rand.Reader, 2048)
	template := &x509.Certificate{NotBefore: begin.Add(-time.Hour), NotAfter: begin.AddDate(1, 0, 0)}
	certificate, _ := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	return idpKey{key, certificate}
}

var trustedIDPKey, otherIDPKey = sync.OnceValue(createIDPKey), sync.OnceValue(createIDPKey)

type idClaims = map[string]any

// scriptedIDP is an identity provider that issues whatever a test asks for. The tests against
// independent providers are in web/e2e/identity/sso.test.mjs.
type scriptedIDP struct {
	*rig
	wire.Provider
	server *httptest.Server
	tokens sync.Map // code to its PKCE challenge and ID token
	files  sync.Map // path to content, or to an http.HandlerFunc
}

func startIDP(r *rig) (*scriptedIDP, wire.ProviderSettings) {
	p := &scriptedIDP{rig: r}
	p.server = httptest.NewTLSServer(http.HandlerFunc(p.serve))
	r.Cleanup(p.server.Close)
	return p, wire.ProviderSettings{
		Name: "Example ID", Enabled: true, CreateAccounts: true, PrivateNetwork: true, MailDomains: []string{domain}, Origins: []string{ssoOrigin},
		CACertificates: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.server.Certificate().Raw})),
	}
}

func (p *scriptedIDP) serve(w http.ResponseWriter, r *http.Request) {
	if content, ok := p.files.Load(r.URL.Path); ok {
		if handler, ok := content.(http.HandlerFunc); ok {
			handler(w, r)
		} else {
			fmt.Fprint(w, content)
		}
		return
	}
	p.redeemCode(w, r)
}

func (p *scriptedIDP) redeemCode(w http.ResponseWriter, r *http.Request) {
	stored, _ := p.tokens.LoadAndDelete(r.PostFormValue("code"))
	grant, _ := stored.([2]string)
	challenge := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
	if _, secret, _ := r.BasicAuth(); secret != "client-secret" || grant[0] != base64.RawURLEncoding.EncodeToString(challenge[:]) {
		http.Error(w, `{"error": "invalid_grant"}`, http.StatusBadRequest)
		return
	}
	fmt.Fprintf(w, `{"id_token": %q}`, grant[1])
}

func startOIDC(r *rig, admin device) *scriptedIDP {
	p, settings := startIDP(r)
	keys, _ := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: trustedIDPKey().Public()}}})
	p.files.Store("/keys", string(keys))
	p.files.Store("/.well-known/openid-configuration", fmt.Sprintf(
		`{"issuer": "%s", "authorization_endpoint": "%[1]s/authorize", "token_endpoint": "%[1]s/token", "jwks_uri": "%[1]s/keys"}`, p.server.URL))
	settings.OIDC = &wire.OIDCSettings{Issuer: p.server.URL, ClientID: "sotto", ClientSecret: "client-secret"}
	r.do(admin, http.MethodPost, "/v1/providers", settings, &p.Provider)
	return p
}

func startSAML(r *rig, admin device) *scriptedIDP {
	p, settings := startIDP(r)
	p.publishMetadata(trustedIDPKey())
	settings.SAML = &wire.SAMLSettings{MetadataURL: p.server.URL + "/metadata"}
	r.do(admin, http.MethodPost, "/v1/providers", settings, &p.Provider)
	return p
}

func (p *scriptedIDP) publishMetadata(key idpKey) {
	p.files.Store("/metadata", fmt.Sprintf(`<EntityDescriptor entityID="urn:idp"><IDPSSODescriptor>
		<KeyDescriptor><KeyInfo><X509Data><X509Certificate>%s</X509Certificate></X509Data></KeyInfo></KeyDescriptor>
		<SingleSignOnService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect" Location="%s/sso"/>
		</IDPSSODescriptor></EntityDescriptor>`, base64.StdEncoding.EncodeToString(key.certificate), p.server.URL))
}

func (p *scriptedIDP) configure(by device, change func(*wire.ProviderSettings)) error {
	settings := p.Settings
	change(&settings)
	var out wire.Provider
	err := by.Do(p.Context(), http.MethodPut, "/v1/providers/"+p.ID, settings, &out)
	if err == nil {
		p.Provider = out
	}
	return err
}

func (p *scriptedIDP) mustConfigure(by device, change func(*wire.ProviderSettings)) {
	p.Helper()
	if err := p.configure(by, change); err != nil {
		p.Fatal(err)
	}
}

// ssoVisit is a device that has begun a flow.
type ssoVisit struct {
	*scriptedIDP
	wire.SSOFlow
	browser device
}

func (p *scriptedIDP) visit() ssoVisit {
	p.Helper()
	v := ssoVisit{scriptedIDP: p, browser: p.device()}
	if err := p.postUnauthenticated(v.browser, "/v1/sso/flows", wire.SSOStart{Email: "anyone@" + domain, Origin: ssoOrigin}, &v.SSOFlow); err != nil {
		p.Fatal(err)
	}
	return v
}

func (v ssoVisit) parameter(name string) string {
	u, _ := url.Parse(v.URL)
	return u.Query().Get(name)
}

func (v ssoVisit) submit(response string) (out wire.SSOResult, err error) {
	err = v.postUnauthenticated(v.browser, "/v1/sso/responses", wire.SSOResponse{Flow: v.Flow, Response: response}, &out)
	return out, err
}

// issueCode returns an authorization response for Bob, with some claims replaced.
func (v ssoVisit) issueCode(key jose.SigningKey, replaced idClaims) string {
	claims := idClaims{
		"iss": v.server.URL, "aud": "sotto", "exp": v.clock.Now().Add(time.Minute).Unix(), "nonce": v.parameter("nonce"),
		"sub": "bob-1", "email": "bob@" + domain, "name": "Bob",
	}
	maps.Copy(claims, replaced)
	payload, _ := json.Marshal(claims)
	signer, _ := jose.NewSigner(key, nil)
	signed, _ := signer.Sign(payload)
	token, _ := signed.CompactSerialize()
	code := rand.Text()
	v.tokens.Store(code, [2]string{v.parameter("code_challenge"), token})
	return url.Values{"code": {code}, "state": {v.State}}.Encode()
}

func signWith(key idpKey) jose.SigningKey {
	return jose.SigningKey{Algorithm: jose.RS256, Key: key.PrivateKey}
}

func (p *scriptedIDP) signInOIDC(replaced idClaims) (wire.SSOResult, error) {
	v := p.visit()
	return v.submit(v.issueCode(signWith(trustedIDPKey()), replaced))
}

func (p *scriptedIDP) mustSignIn(replaced idClaims) wire.Person {
	p.Helper()
	out, err := p.signInOIDC(replaced)
	if err != nil {
		p.Fatalf("%v: %+v", err, p.last())
	}
	return out.Session.User
}

func (v ssoVisit) requestID() string {
	compressed, _ := base64.StdEncoding.DecodeString(v.parameter("SAMLRequest"))
	request, _ := io.ReadAll(flate.NewReader(bytes.NewReader(compressed)))
	return parseXML(string(request)).SelectAttrValue("ID", "")
}

func parseXML(text string) *etree.Element {
	document := etree.NewDocument()
	_ = document.ReadFromString(text)
	return document.Root()
}

// writeAssertion returns an unsigned assertion for Bob, with pairs of strings replaced.
func (v ssoVisit) writeAssertion(replaced ...string) string {
	now := v.clock.Now()
	return strings.NewReplacer(replaced...).Replace(fmt.Sprintf(`<Assertion xmlns="urn:oasis:names:tc:SAML:2.0:assertion" ID="_assertion" Version="2.0" IssueInstant="%[1]s"><Issuer>urn:idp</Issuer>
<Subject><NameID Format="urn:oasis:names:tc:SAML:2.0:nameid-format:persistent">bob-1</NameID><SubjectConfirmation Method="urn:oasis:names:tc:SAML:2.0:cm:bearer">
<SubjectConfirmationData InResponseTo="%[3]s" NotOnOrAfter="%[2]s" Recipient="%[4]s/sign-in/saml"/></SubjectConfirmation></Subject>
<Conditions NotBefore="%[1]s" NotOnOrAfter="%[2]s"><AudienceRestriction><Audience>urn:sotto:example.org</Audience></AudienceRestriction></Conditions>
<AuthnStatement AuthnInstant="%[1]s"><AuthnContext/></AuthnStatement>
<AttributeStatement><Attribute Name="mail"><AttributeValue>bob@example.org</AttributeValue></Attribute></AttributeStatement></Assertion>`,
		now.Format(time.RFC3339), now.Add(time.Minute).Format(time.RFC3339), v.requestID(), ssoOrigin))
}

func signXML(key idpKey, hash crypto.Hash, element string) string {
	signer, _ := dsig.NewSigningContext(key.PrivateKey, [][]byte{key.certificate})
	signer.Hash, signer.Canonicalizer = hash, dsig.MakeC14N10ExclusiveCanonicalizerWithPrefixList("")
	signed, _ := signer.SignEnveloped(parseXML(element))
	text, _ := etree.NewDocumentWithRoot(signed).WriteToString()
	return text
}

func (v ssoVisit) signAssertion(replaced ...string) string {
	return signXML(trustedIDPKey(), crypto.SHA256, v.writeAssertion(replaced...))
}

// wrapInResponse returns the callback parameters of an unsigned response.
func (v ssoVisit) wrapInResponse(content string) string {
	return "SAMLResponse=" + samlpost.Encode(fmt.Appendf(nil, `<p:Response xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol" ID="_response" Version="2.0" IssueInstant="%s" InResponseTo="%s">
<p:Status><p:StatusCode Value="urn:oasis:names:tc:SAML:2.0:status:Success"/></p:Status>%s</p:Response>`, v.clock.Now().Format(time.RFC3339), v.requestID(), content))
}

// expectRefusal checks the response and the audit record of a refusal.
func (p *scriptedIDP) expectRefusal(name string, err error, status int, code, reason string) {
	p.Helper()
	p.refused(err, status, code)
	if last := p.last(); last.Outcome != "refused" || !strings.Contains(last.Reason, reason) {
		p.Errorf("%s: audited %+v, want a refusal with %q", name, last, reason)
	}
}

// postUnauthenticated sends a request with only a proof of the device key.
func (r *rig) postUnauthenticated(d device, path string, in, out any) error {
	encoded, _ := json.Marshal(in)
	request, response := httptest.NewRequest(http.MethodPost, path, bytes.NewReader(encoded)), httptest.NewRecorder()
	proof, _ := dpop.Prove(d.key, dpop.Request{Method: http.MethodPost, URL: "identity://" + domain + path}, r.clock.Now())
	request.Header.Set(dpop.Header, proof)
	request.Header.Set("Content-Type", "application/json")
	r.ServeHTTP(response, request)
	if response.Code >= 400 {
		refusal := new(client.Error)
		_ = json.Unmarshal(response.Body.Bytes(), refusal)
		return refusal
	} else if out == nil {
		return nil
	}
	return json.Unmarshal(response.Body.Bytes(), out)
}
