package httpserver

import (
	"crypto/tls"
	"strings"
)

// AddName presents another certificate to the clients that ask for a host name. Call it before Serve.
func (s *Server) AddName(name string, cert Certificate) {
	named, other := cert.TLSConfig().GetCertificate, s.http.TLSConfig.GetCertificate
	s.http.TLSConfig.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if strings.EqualFold(hello.ServerName, name) {
			return named(hello)
		}
		return other(hello)
	}
}
