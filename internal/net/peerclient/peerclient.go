// Package peerclient connects to the appliances of other installations. Call [NewTransport].
package peerclient

import (
	"crypto/tls"
	"net"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

// NewTransport returns an outbound transport that trusts the system's CAs and those of PEM files. Its
// timeouts are short, because a user may be waiting for the peer.
func NewTransport(rootsFiles ...string) (*http.Transport, error) {
	roots, err := certfile.ExtendSystemPool(rootsFiles...)
	if err != nil {
		return nil, err
	}
	transport := egress.NewTransport(&tls.Config{RootCAs: roots})
	transport.DialContext = (&net.Dialer{Timeout: 5 * time.Second}).DialContext
	transport.TLSHandshakeTimeout, transport.ResponseHeaderTimeout = 5*time.Second, 20*time.Second
	transport.DisableCompression = true
	return transport, nil
}
