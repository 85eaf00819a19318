package relaysetup

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/bpf/tc"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

var engineMetric = lazyregexp.New(`(?m)^sotto_turn_engine\{engine="([^"]+)"`)

// selectEngine gives a new configuration the kernel engine where "auto" does not select it. An existing
// or imported one may rely on the host's firewall, so it stays as it is.
func (p *plan) selectEngine(context.Context) error {
	cfg := p.relay
	cfg.TURN.Engine = config.EngineTCX
	if p.isNew && p.file.Get("turn.engine") == nil && tc.NeedsClsact() && p.CanStartEngine(cfg) {
		p.setValue("turn.engine", config.EngineTCX)
	}
	return nil
}

// reportImportedEngine says whether the firewall rules that have restricted coturn will still apply.
func (p *plan) reportImportedEngine() {
	switch engine := cmp.Or(p.Set["turn.engine"], config.EngineAuto); {
	case engine == config.EngineBatch || engine == config.EngineOff:
	case engine == config.EngineAuto && tc.NeedsClsact():
		p.report("", "the relay will forward in user space; --set turn.engine=tcx is faster, but bypasses this machine's firewall")
	default:
		p.report("", "packets that the kernel relays will bypass this machine's firewall; --set turn.engine=batch prevents that")
	}
}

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
	return "it forwards in the kernel (" + m[1] + "), where packets bypass this machine's firewall"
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
