package supervisor

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/internal/net/unixsock"
)

var errNotResponding = errors.New("not responding")

// Probe checks the readiness of a service. It keeps its connection open between checks, because a
// new connection per second would be most of the work of an idle appliance.
type Probe struct{ transport *http.Transport }

// NewProbe returns a probe of the service's ReadySocket.
func NewProbe(s Service) *Probe { return &Probe{unixsock.Transport(s.ReadySocket)} }

// Check returns nil if the service is ready, and the reason otherwise.
func (p *Probe) Check(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://service/readyz", nil)
	if err != nil {
		return err
	}
	resp, err := p.transport.RoundTrip(request)
	if err != nil {
		if dial := (*net.OpError)(nil); errors.As(err, &dial) {
			return errNotResponding
		}
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, 4<<10))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = errors.New(strings.TrimSpace(string(text)))
	}
	return err
}

// Close closes the probe's connection.
func (p *Probe) Close() { p.transport.CloseIdleConnections() }
