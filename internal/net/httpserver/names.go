package httpserver

import (
	"crypto/tls"
	"strings"
)

// AddName presents another certificate to the clients that ask for a host name. Call it before Serve,
// on the result of [OnListener].
func (s *Server) AddName(name string, cert Certificate) {
	named, other := cert.TLSConfig().GetCertificate, s.tls.GetCertificate
	s.tls.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if strings.EqualFold(hello.ServerName, name) {
			return named(hello)
		}
		return other(hello)
	}
}
