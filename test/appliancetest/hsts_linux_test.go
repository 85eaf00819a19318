package appliancetest

import (
	"fmt"
	"net/http"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestHSTSFollowsTheCertificate(t *testing.T) {
	t.Parallel()
	https := lab.ReserveAddress(t)
	site := fmt.Sprintf("https://%s:%d", acmeName, portOf(https))
	ca := acmetest.Start(t, acmetest.Config{TLSPort: portOf(https)})
	ca.Unavailable.Store(true)
	config := fmt.Sprintf("[server]\nlisten = %q\nurl = %q\nhttp_listen = 'off'\n", https, site) + ca.TOML() + "challenges = ['tls-alpn-01']\n"
	s := appliancelab.Start(t, lab.Config{TOML: config, Env: []string{"SSL_CERT_FILE=" + ca.RootFile}})
	expectHeader := func(when, want string) {
		t.Helper()
		request := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, site, nil))(t)
		response := must.Get(appliancelab.NewClient(dialAddress(https)).HTTP.Do(request))(t)
		defer response.Body.Close()
		if got := response.Header.Get("Strict-Transport-Security"); got != want {
			t.Errorf("%s: Strict-Transport-Security is %q, want %q", when, got, want)
		}
	}
	restart := func() {
		must.Succeed(t, s.Stop())
		must.Succeed(t, s.Node.Start(t.Context()))
	}
	expectHeader("self-signed", "")

	ca.Unavailable.Store(false)
	must.Succeed(t, s.Signal(syscall.SIGHUP))
	awaitIssued(t, ca, https)
	expectHeader("from a trusted CA", "max-age=31536000")

	must.Succeed(t, s.Configure("server.hsts = false"))
	restart()
	expectHeader("turned off", "")
}
