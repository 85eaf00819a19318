//go:build linux

// Package radicaletest runs the CalDAV server Radicale with its default rights. Call [Start].
package radicaletest

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Password is that of every user.
const Password = "calendar-password-7f3a91"

// Server is Radicale behind a TLS proxy.
type Server struct {
	URL, RootsFile string // of the proxy
	// Intercept, if set, sees each request to the proxy first. A status other than 0 is the response.
	Intercept atomic.Pointer[func(*http.Request) (status int)]

	t       *testing.T
	backend string
}

// Start gives each user the calendar /USER/work/.
func Start(t *testing.T, users ...string) *Server {
	address := lab.ReserveAddress(t)
	passwords := lab.WriteFile(t, "htpasswd", strings.Join(append(users, ""), ":"+Password+"\n"))
	lab.StartProcess(t, nil, exec.Command(suite.RequireTool(t, "radicale"), "--config", "", "--server-hosts", address, "--logging-level", "warning",
		"--storage-filesystem-folder", lab.TempDir(t), "--auth-type", "htpasswd", "--auth-htpasswd-filename", passwords, "--auth-htpasswd-encryption", "plain"))
	s := &Server{t: t, backend: "http://" + address}
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if intercept := s.Intercept.Load(); intercept != nil {
			if status := (*intercept)(r); status != 0 {
				w.WriteHeader(status)
				return
			}
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	s.URL = proxy.URL
	s.RootsFile = lab.WriteFile(t, "radicale.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw})))
	must.Eventually(t, func() error {
		response, err := http.Get(s.backend)
		if err != nil {
			return err
		}
		return response.Body.Close()
	})
	for _, user := range users {
		s.Send("MKCALENDAR", "/"+user+"/work/", "")
	}
	return s
}

// Send makes a request as the owner of the path, and returns the body of the response. It bypasses the proxy.
func (s *Server) Send(method, path, body string) string {
	s.t.Helper()
	request := must.Get(http.NewRequest(method, s.backend+path, strings.NewReader(body)))(s.t)
	request.SetBasicAuth(strings.Split(path, "/")[1], Password)
	response := must.Get(http.DefaultClient.Do(request))(s.t)
	defer response.Body.Close()
	text := string(must.Get(io.ReadAll(response.Body))(s.t))
	if response.StatusCode/100 != 2 {
		s.t.Fatalf("%s %s: %s %s", method, path, response.Status, text)
	}
	return text
}
