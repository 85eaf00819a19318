package ssotest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	portalDir  = "/usr/share/lemonldap-ng/portal"
	mailDomain = "badwolf.org" // of the package's demonstration accounts, whose passwords are their names
)

type object = map[string]any

// portal is LemonLDAP::NG with the package's configuration, behind a TLS proxy.
type portal struct {
	url, caFile  string
	dir, address string
	settings     object
	process      *lab.Process
}

func newPortal(t *testing.T) *portal {
	key := must.Get(rsa.GenerateKey(rand.Reader, 2048))(t)
	template := &x509.Certificate{DNSNames: []string{"localhost"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0)}
	template.Subject.CommonName = "localhost"
	der := must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t)
	encode := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	private, certificate := encode("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)), encode("CERTIFICATE", der)

	p := &portal{dir: t.TempDir(), address: lab.ReserveAddress(t), caFile: lab.WriteFile(t, "ca.pem", certificate)}
	proxy := httptest.NewUnstartedServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: p.address}))
	proxy.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	proxy.StartTLS()
	t.Cleanup(proxy.Close)
	p.url = strings.Replace(proxy.URL, "127.0.0.1", "localhost", 1)

	for _, name := range []string{"sessions/lock", "psessions/lock", "notifications", "cache"} {
		must.Succeed(t, os.MkdirAll(filepath.Join(p.dir, name), 0o700))
	}
	packaged := string(must.Get(os.ReadFile("/var/lib/lemonldap-ng/conf/lmConf-1.json"))(t))
	must.Succeed(t, json.Unmarshal([]byte(strings.ReplaceAll(packaged, "/var/lib/lemonldap-ng", p.dir)), &p.settings))
	maps.Copy(p.settings, object{
		"portal": p.url + "/", "domain": "localhost", "https": 1, "key": rand.Text(),
		"issuerDBOpenIDConnectActivation": 1, "oidcServicePrivateKeySig": private, "oidcServicePublicKeySig": certificate, "oidcServiceKeyIdSig": "1",
		"issuerDBSAMLActivation": 1, "samlServicePrivateKeySig": private, "samlServicePublicKeySig": certificate,
	})
	return p
}

// start starts or restarts the portal with further settings.
func (p *portal) start(t *testing.T, settings object) {
	if p.process != nil {
		p.process.Kill()
	}
	maps.Copy(p.settings, settings)
	must.Succeed(t, os.WriteFile(filepath.Join(p.dir, "lmConf-1.json"), must.Get(json.Marshal(p.settings))(t), 0o600))
	ini := fmt.Sprintf("[all]\nlogLevel = warn\nlogger = Lemonldap::NG::Common::Logger::Std\n[configuration]\ntype = File\ndirName = %s\n"+
		"[portal]\nstaticPrefix = /static\ntemplateDir = %s/templates\nlanguages = en\n", p.dir, portalDir)
	command := exec.Command("plackup", "--listen", p.address, portalDir+"/htdocs/index.psgi")
	command.Env = append(os.Environ(), "LLNG_DEFAULTCONFFILE="+lab.WriteFile(t, "lemonldap-ng.ini", ini))
	p.process = lab.StartProcess(t, nil, command)
	p.process.AwaitOutput(t, "Accepting connections")
}

var (
	formAction  = regexp.MustCompile(`<form[^>]* action="([^"]*)"`)
	hiddenInput = regexp.MustCompile(`<input[^>]*type="hidden"[^>]*name="([^"]*)"[^>]*value="([^"]*)"`)
	refresh     = regexp.MustCompile(`content="0;url=([^"]*/sign-in/callback[^"]*)"`)
)

// signInAs submits forms as a browser would, and passes the provider's response to the program as the
// callback page does. web/e2e/identity/presets.test.mjs tests that page.
func signInAs(t *testing.T, user, target string) {
	t.Helper()
	browser := &http.Client{Jar: must.Get(cookiejar.New(nil))(t), Transport: &http.Transport{TLSClientConfig: appliancelab.InsecureTLS(), DisableKeepAlives: true}}
	response, page := must.Get(browser.Get(target))(t), ""
	for range 6 {
		page = string(must.Get(io.ReadAll(response.Body))(t))
		must.Succeed(t, response.Body.Close())
		at := response.Request.URL
		if match := refresh.FindStringSubmatch(page); match != nil {
			at = must.Get(at.Parse(html.UnescapeString(match[1])))(t)
		}
		if at.Path == "/sign-in/callback" {
			fields := must.Get(url.ParseQuery(at.RawQuery + "&" + at.EscapedFragment()))(t)
			_, port, _ := strings.Cut(fields.Get("state")+fields.Get("RelayState"), ".loopback-")
			must.Succeed(t, must.Get(browser.PostForm("http://127.0.0.1:"+port, fields))(t).Body.Close())
			return
		}
		action, fields := formAction.FindStringSubmatch(page), url.Values{}
		if action == nil {
			break
		}
		for _, input := range hiddenInput.FindAllStringSubmatch(page, -1) {
			fields.Set(input[1], html.UnescapeString(input[2]))
		}
		if strings.Contains(page, `name="password"`) {
			fields["user"], fields["password"] = []string{user}, []string{user}
		}
		response = must.Get(browser.PostForm(must.Get(at.Parse(html.UnescapeString(action[1])))(t).String(), fields))(t)
	}
	t.Fatalf("the browser did not return from the provider: %s", page)
}
