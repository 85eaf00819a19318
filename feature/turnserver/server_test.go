package turnserver

import (
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// openOnLoopback returns a server that has not started.
func openOnLoopback(t *testing.T, engine, listen string) *Server {
	text := fmt.Sprintf("[turn]\nengine = %q\nlisten = %q\ntls_listen = ''\nrelay_addresses = ['127.0.0.1']", engine, listen)
	log, dir := slog.New(slog.DiscardHandler), t.TempDir()
	cfg := Config{
		Settings: must.Get(config.Load("sotto.toml", []byte(text)))(t), Seed: must.Get(token.LoadSeed(datadir.Seed(dir)))(t), DataDir: dir,
		Public: hostaddr.ResumePublic(nil, datadir.PublicAddresses(dir), log), Sockets: new(upgrade.Sockets), Budget: budget.New(1<<20, log),
		Log: log, Metrics: obs.NewMetrics("test"),
	}
	cfg.Health = health.NewMonitor(log, cfg.Edition)
	s := must.Get(Open(cfg))(t)
	t.Cleanup(func() {
		must.Succeed(t, s.Close())
		cfg.Public.Close()
	})
	return s
}

func TestFailedStartIsAFault(t *testing.T) {
	other := must.Get(net.ListenPacket("udp", "127.0.0.1:0"))(t)
	defer other.Close()
	s := openOnLoopback(t, config.EngineOff, other.LocalAddr().String())
	go s.health.Run(t.Context())
	if s.Start(Attachment{IsUpgrade: true}) == nil {
		t.Fatal("the server has started on a port that is in use")
	}
	must.WaitFor(t, "the fault", func() bool {
		faults := s.health.Faults()
		return len(faults) == 1 && faults[0].Kind == health.RelayNotRunning && strings.Contains(faults[0].Found, "turn.listen")
	})
}

func TestUpgradeRelaysWithoutItsKernelEngine(t *testing.T) {
	for _, isUpgrade := range []bool{false, true} {
		s := openOnLoopback(t, config.EngineTCX, "127.0.0.1:0")
		s.cfg.Allocations = 0 // no kernel loads an empty table of flows
		cert := must.Get(tlscert.New(tlscert.Config{Dir: t.TempDir()}, s.log))(t)
		if err := s.Start(Attachment{Certificate: cert, IsUpgrade: isUpgrade}); (err == nil) != isUpgrade {
			t.Fatalf("upgrade %t: %v", isUpgrade, err)
		}
		if e := s.DescribeEngine(); isUpgrade && (e.Name == config.EngineTCX || !strings.Contains(e.Why, "turn.engine")) {
			t.Errorf("the engine is %+v", e)
		}
	}
}
