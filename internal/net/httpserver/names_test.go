package httpserver

import (
	"crypto/tls"
	"errors"
	"net/http"
	"testing"
)

// refusingCertificate tells by its error that it was asked.
type refusingCertificate string

func (c refusingCertificate) TLSConfig() *tls.Config {
	return &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return nil, errors.New(string(c)) }}
}

func TestAddNameSelectsTheCertificate(t *testing.T) {
	server := OnListener(make(pipeListener), refusingCertificate("own"), http.NotFoundHandler(), nil, discard)
	server.AddName("admin.example", refusingCertificate("named"))
	for name, want := range map[string]string{"Admin.example": "named", "other.example": "own", "": "own"} {
		if _, err := server.tls.GetCertificate(&tls.ClientHelloInfo{ServerName: name}); err == nil || err.Error() != want {
			t.Errorf("%q: got %v, want %s", name, err, want)
		}
	}
}
