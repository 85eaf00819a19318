package operationstest

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/recording/bucket"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// awaitText waits until /readyz?strict matches a pattern, or no longer does.
func awaitText(t *testing.T, n *lab.Node, pattern string, present bool) {
	t.Helper()
	awaitReadiness(t, n, func(_ int, body string) bool { return regexp.MustCompile(pattern).MatchString(body) == present })
}

func runCommand(t *testing.T, n *lab.Node, args ...string) string {
	t.Helper()
	return must.Get(n.Run(must.Context(t), append(args, "--config", n.ConfigFile)...))(t)
}

// startSwitchable serves a handler, or status 500 to the requests that fail selects.
func startSwitchable(t *testing.T, fail func(*http.Request) bool, handler http.HandlerFunc) (_ *httptest.Server, rootsFile string) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fail(r) {
			w.WriteHeader(http.StatusInternalServerError)
		} else {
			handler(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server, lab.WriteFile(t, "roots", encodeChain(server.Certificate()))
}

func encodeChain(chain ...*x509.Certificate) (text string) {
	for _, c := range chain {
		text += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}
	return text
}

// issueChain returns a root, and one certificate for each further name, issued by the one before. They
// share a key, except the last.
func issueChain(t *testing.T, lifetime time.Duration, names ...string) (chain []*x509.Certificate, leafKey string) {
	caKey, key := must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t), must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	for i, name := range names {
		c := &x509.Certificate{
			Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(lifetime),
			IsCA: i < len(names)-1, BasicConstraintsValid: true, IPAddresses: []net.IP{{127, 0, 0, 1}},
		}
		issuer, public := c, key.Public()
		if i > 0 {
			issuer = chain[i-1]
		}
		if c.IsCA {
			public = caKey.Public()
		}
		chain = append(chain, must.Get(x509.ParseCertificate(must.Get(x509.CreateCertificate(rand.Reader, c, issuer, public, caKey))(t)))(t))
	}
	return chain, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must.Get(x509.MarshalPKCS8PrivateKey(key))(t)}))
}

func TestDirectoriesAndProvidersAreFindings(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	l := messaginglab.Start(t, "")
	addAndReadID := func(args ...string) string {
		var added struct{ ID string }
		must.Succeed(t, json.Unmarshal([]byte(must.Get(l.Node.Ctl(must.Context(t), append(args, "--json")...))(t)), &added))
		return added.ID
	}
	directory := addAndReadID("directories", "add", "ldap", "corp", "--ldap-url", "ldaps://"+lab.ReserveAddress(t), "--base-dn", "dc=example",
		"--bind-dn", "cn=reader", "--bind-password-file", lab.WriteFile(t, "password", "hunter2"), "--interval", "5s")
	chain, _ := issueChain(t, 72*time.Hour, "CA", "signing")
	saml := addAndReadID("sso", "add", "Campus", "--enabled", "--mail-domain", "campus.example", "--metadata", lab.WriteFile(t, "metadata", fmt.Sprintf(
		`<EntityDescriptor entityID="urn:campus"><IDPSSODescriptor><KeyDescriptor><KeyInfo><X509Data><X509Certificate>%s</X509Certificate></X509Data></KeyInfo></KeyDescriptor>
		<SingleSignOnService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect" Location="https://localhost:1/sso"/></IDPSSODescriptor></EntityDescriptor>`,
		base64.StdEncoding.EncodeToString(chain[1].Raw))))
	var works atomic.Bool
	issuer, roots := startSwitchable(t, func(*http.Request) bool { return !works.Load() }, func(w http.ResponseWriter, r *http.Request) {
		if base := "https://" + r.Host; r.URL.Path == "/token" {
			http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
		} else { // both the discovery document and the key set
			fmt.Fprintf(w, `{"issuer":%q,"authorization_endpoint":%[1]q,"jwks_uri":%[1]q,"token_endpoint":%q,"keys":[{"kty":"OKP","crv":"Ed25519","x":%q}]}`,
				base, base+"/token", "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo") // RFC 8037 §A.2
		}
	})
	oidc := addAndReadID("sso", "add", "Office", "--enabled", "--mail-domain", "office.example", "--issuer", issuer.URL, "--private-network", "--ca-file", roots, "--client-id", "sotto")

	awaitText(t, l.Node, "advice dependency_warning: SAML metadata of Campus .* expires on", true)
	if f := awaitFinding(t, l.Node, health.DependencyFailing, "directory corp ("+directory+")"); !strings.Contains(f.Found, "leavers keep their access") {
		t.Errorf("finding: %s", f)
	}
	awaitFinding(t, l.Node, health.DependencyFailing, "identity provider Office ("+oidc+")")
	works.Store(true)
	must.Get(l.Node.Ctl(must.Context(t), "directories", "delete", "corp"))(t)
	must.Get(l.Node.Ctl(must.Context(t), "sso", "set", saml, "--no-enabled"))(t)
	awaitText(t, l.Node, "dependency_", false)
	if _, metrics := readAdminPath(t, l.Node, "/metrics"); !strings.Contains(metrics, `{dependency="identity provider Office (`+oidc+`)"} 1.`) {
		t.Error("the last success of the provider is not a metric")
	}
}

func TestFailingDLPProviderAndWebhookAreFindings(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	var works atomic.Bool
	provider, roots := startSwitchable(t, func(*http.Request) bool { return !works.Load() }, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"action":"allow"}`) })
	receiver := httptest.NewServer(provider.Config.Handler)
	defer receiver.Close()
	l := messaginglab.Start(t, fmt.Sprintf("[webhooks]\nurls = [%q]\n", receiver.URL+"/hunter2"))
	runCommand(t, l.Node, "content", "dlp", "set", "scanner", provider.URL+"/hunter2", "--roots", roots)
	must.Succeed(t, l.EnableService(must.Context(t), "dlp"))
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{Title: "Plans"}))(t)
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "forbidden"}))(t)

	awaitFinding(t, l.Node, health.DependencyFailing, "DLP provider scanner")
	awaitText(t, l.Node, `fault dependency_failing: DLP provider scanner: the oldest unchecked change has waited at least 1 min; .*status 500`, true)
	awaitText(t, l.Node, `fault dependency_failing: webhook .*500`, true)
	if strings.Contains(l.Node.Log(), "hunter2") {
		t.Error("the log has the path of a URL")
	}
	must.Succeed(t, l.Stop(), l.Restart(must.Context(t)))
	restarted := time.Now()
	if awaitText(t, l.Node, "DLP provider scanner", true); time.Since(restarted) > 29*time.Second {
		t.Error("the failure has not outlasted the restart")
	}
	works.Store(true)
	awaitText(t, l.Node, "DLP provider", false)
}

func TestBrokenAndHalfFilledBucketsAreFindings(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	s3, l := s3test.Start(t), messaginglab.Start(t, "")
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{Title: "Plans"}))(t)
	for range 2 {
		file := messaging.NewFile("plan", 4)
		must.Succeed(t, space.Upload(must.Context(t), &file, bytes.NewReader([]byte("plan")), nil))
		must.Get(space.Send(must.Context(t), messaging.Draft{Files: []messaging.File{file}}))(t)
	}
	dir, target := datadir.Files(l.DataDir), must.Get(bucket.Open(s3.URL+"/files", s3test.Credentials))(t)
	paths := must.Get(fs.Glob(os.DirFS(dir), "*/*/*"))(t)
	copyBlob := func(path string) { must.Succeed(t, target.Put(t.Context(), "", path, filepath.Join(dir, path))) }
	copyBlob(paths[0])

	var readOnly atomic.Bool
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: must.Get(url.Parse(s3.URL))(t).Host})
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if readOnly.Load() && r.Method == http.MethodPut {
			w.WriteHeader(http.StatusForbidden)
		} else {
			proxy.ServeHTTP(w, r)
		}
	}))
	defer front.Close()
	must.Succeed(t, l.Stop(), l.Configure(fmt.Sprintf("[messaging]\nfiles_bucket = %q\nfiles_credentials = %q\n[recording]\nbucket = %q\nbucket_credentials = %[2]q\n",
		front.URL+"/sotto/files", s3test.Credentials, front.URL+"/missing")), l.Restart(must.Context(t)))
	if f := awaitFinding(t, l.Node, health.DependencyFailing, "files in the bucket"); !strings.Contains(f.Found, "1 of 2") {
		t.Errorf("finding: %s", f)
	}
	if code, out, errs := lab.Run(t, "ctl", "--config", l.ConfigFile, "messaging", "check-files"); code != 1 || !strings.Contains(out, paths[1]) {
		t.Errorf("check-files exits with %d: %s%s", code, out, errs)
	}
	awaitText(t, l.Node, ": files directory:", false)
	copyBlob(paths[1])
	must.Get(l.Node.Ctl(must.Context(t), "messaging", "check-files"))(t)
	awaitText(t, l.Node, "advice dependency_warning: files directory", true)
	must.Succeed(t, os.RemoveAll(dir))
	awaitText(t, l.Node, "files directory|files in the bucket", false)

	readOnly.Store(true)
	must.Succeed(t, l.Stop(), l.Restart(must.Context(t)))
	awaitText(t, l.Node, "fault dependency_failing: messaging.files_bucket: write an object", true)
	awaitText(t, l.Node, "fault dependency_failing: recording.bucket", true)
	readOnly.Store(false)
	awaitText(t, l.Node, "messaging.files_bucket", false)
}

func TestUnreachableSyslogServerIsFinding(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	address := lab.ReserveAddress(t)
	r := appliancelab.Start(t, lab.Config{Services: true, TOML: fmt.Sprintf("[kms]\nsyslog = %q\n", address)})
	awaitFinding(t, r.Node, health.DependencyFailing, "syslog server "+address)
}

func TestNewSealKeyOutdatesRecoveryKit(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	key, keyFile := appliancelab.NewBackupKey(t)
	l := messaginglab.Start(t, fmt.Sprintf("[backup]\nto = [%q]\nkeys = [%q]\n", lab.TempDir(t), key.Recipient()))
	kms, record := datadir.KMS(l.DataDir), filepath.Join(l.DataDir, "kit-record.json")
	for _, isOfEarlierRelease := range []bool{false, true} {
		runCommand(t, l.Node, "recovery-kit", "--key-file", keyFile)
		if isOfEarlierRelease {
			must.Succeed(t, os.WriteFile(record, regexp.MustCompile(`"seal":"[^"]+",`).ReplaceAll(must.Get(os.ReadFile(record))(t), nil), 0o600))
		}
		awaitText(t, l.Node, "recovery_kit_outdated", false)
		must.Succeed(t, l.Stop())
		file := datadir.KMSSealKey(kms)
		code, out, errs := lab.Run(t, "kms", "reshare", "--data", kms, "--domain", "localhost", "--new-seal-key", file)
		if code != 0 || !strings.Contains(out, "sotto recovery-kit") || !strings.Contains(out, "Older backups still need the old kit") {
			t.Fatalf("reshare exits with %d: %s%s", code, out, errs)
		}
		must.Succeed(t, l.Restart(must.Context(t)))
		awaitFinding(t, l.Node, health.RecoveryKitOutdated, "seal key in the kit")
	}
}

func TestBrokenChainAndProxyAreFindings(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	chain, key := issueChain(t, 90*24*time.Hour, "Root", "Intermediate", "Server")
	reversed := encodeChain(chain...)
	slices.Reverse(chain)
	file := lab.WriteFile(t, "chain", encodeChain(chain...))
	r := appliancelab.Start(t, lab.Config{TOML: fmt.Sprintf("server.trusted_proxies = [\"127.0.0.1/32\"]\n[tls]\ncert_file = %q\nkey_file = %q\n", file, lab.WriteFile(t, "key", key))})
	for text, want := range map[string]string{encodeChain(chain[0]): `lacks the certificate "CN=Intermediate"`, reversed: `"CN=Server" is number 3`} {
		must.Succeed(t, os.WriteFile(file, []byte(text), 0o600))
		awaitText(t, r.Node, "advice certificate_warning: .*"+want, true)
		if out, _ := lab.RunCombined(t, "doctor", "--config", r.ConfigFile); !strings.Contains(out, want) {
			t.Errorf("doctor does not say %s:\n%s", want, out)
		}
		must.Succeed(t, os.WriteFile(file, []byte(encodeChain(chain...)), 0o600))
		awaitText(t, r.Node, "certificate_warning", false)
	}

	roots := x509.NewCertPool()
	roots.AddCert(chain[2])
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "127.0.0.1"}, DisableKeepAlives: true}
	sendHandshake := func(header http.Header) {
		request := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, r.Node.URL+"/ws", nil))(t)
		request.Header = header
		request.Header.Set("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==")
		must.Succeed(t, must.Get(transport.RoundTrip(request))(t).Body.Close())
	}
	sendHandshake(http.Header{})
	awaitFinding(t, r.Node, health.DependencyWarning, "reverse proxy")
	if !strings.Contains(r.Log(), "a proxy drops WebSocket upgrades") {
		t.Error("the log does not name the proxy")
	}
	sendHandshake(http.Header{"Upgrade": {"websocket"}, "Connection": {"Upgrade"}})
	awaitText(t, r.Node, "reverse proxy", false)
}
