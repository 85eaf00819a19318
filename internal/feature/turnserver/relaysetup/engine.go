package relaysetup

import (
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/control/dirlock"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

var engineMetric = lazyregexp.New(`(?m)^sotto_turn_engine\{engine="([^"]+)"`)

// describeEngine asks the running relay, whose privileges differ from those of this process.
func describeEngine(ctx context.Context) string {
	metrics, err := fetchMetrics(ctx)
	m := engineMetric().FindStringSubmatch(string(metrics))
	switch {
	case err != nil || m == nil:
		return "`journalctl -u sotto-turn` names its engine"
	case m[1] == config.EngineBatch || m[1] == config.EngineOff:
		return "it forwards in user space (see `journalctl -u sotto-turn`)"
	}
	return "it forwards in the kernel (" + m[1] + ")"
}

func fetchMetrics(ctx context.Context) ([]byte, error) {
	roots, err := certfile.LoadPool(tlscert.CertFile(datadir.Admin(dataDir)))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	running, _ := dirlock.ReadInstance(dataDir) // without it, the request fails
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, running.Admin+"/metrics", nil)
	if err != nil {
		return nil, err
	}
	transport := egress.NewDirectTransport(&tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13})
	defer transport.CloseIdleConnections()
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(io.LimitReader(response.Body, 1<<20))
}
