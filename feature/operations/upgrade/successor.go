package upgrade

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	process "github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/feature/cluster/cascade"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/system/gcdefer"
	"github.com/sotto-edge/sotto/signaling"
)

// Names in the inheritance of a successor. They must stay the same across releases.
const (
	inheritedLock        = "lock"
	inheritedVersion     = "version"
	inheritedTURNPort    = "port turn.listen"
	inheritedTURNTLSPort = "port turn.tls_listen"
	inheritedNodeDrain   = "node drain"
	inheritedTURNDrain   = "turn drain"
)

// activationHeadStart is how long arriving media waits for the meetings to be activated. Packets of
// a meeting that takes longer are dropped, so that it does not delay the others.
const activationHeadStart = 20 * time.Millisecond

// listFixedSettings returns the configuration keys that an upgrade cannot change, with their values.
// The TURN ports are among them, because the successor can open those only when the upgrade cannot be undone.
func listFixedSettings(cfg config.Config) map[string]string {
	settings := map[string]string{}
	for key, value := range map[string]any{
		"server.listen": cfg.Server.Listen, "server.admin_listen": cfg.Server.AdminListen, "media.bind_address": cfg.Media.BindAddress,
		"media.port": cfg.Media.Port, "media.shards": cfg.Media.Shards, "store.database": cfg.Store.Database,
		"turn.enabled": cfg.TURN.Enabled, "turn.listen": cfg.TURN.Listen, "turn.tls_listen": cfg.TURN.TLSListen,
		"turn.additional_listen": cfg.TURN.AdditionalListen, "turn.additional_tls_listen": cfg.TURN.AdditionalTLSListen,
		"turn.nat_discovery_port": cfg.TURN.NATDiscoveryPort, "turn.disable_transports": cfg.TURN.DisableTransports,
		"kms.sealed": cfg.KMS.Sealed, "cluster.listen": cfg.Cluster.Listen, "cluster.witness_only": cfg.Cluster.WitnessOnly,
	} {
		settings[key] = fmt.Sprint(value)
	}
	return settings
}

func describeInheritance(cfg *Config) process.Inheritance {
	in := process.Inheritance{Descriptors: cfg.Media.ListSockets(), Settings: listFixedSettings(cfg.Settings)}
	in.Descriptors[inheritedLock] = []int{cfg.Lock.Descriptor()}
	in.Settings[inheritedVersion] = cfg.Version
	if cfg.Cluster != nil {
		in.Conns = cfg.Cluster.ListSockets()
	}
	plain, secure := cfg.Relay.Ports()
	in.Settings[inheritedTURNPort], in.Settings[inheritedTURNTLSPort] = fmt.Sprint(plain), fmt.Sprint(secure)
	in.DescribeState = func() map[string]string {
		return map[string]string{
			inheritedNodeDrain: strconv.FormatBool(cfg.Cluster != nil && cfg.Cluster.IsDraining()),
			inheritedTURNDrain: strconv.FormatBool(cfg.Relay.IsDraining()),
		}
	}
	return in
}

// LockDataDir locks the data directory. A successor shares its predecessor's lock, provided that
// its configuration allows an upgrade.
func LockDataDir(p *process.Process, cfg config.Config, dir string) (*dirlock.DirLock, error) {
	predecessor := p.Predecessor()
	if predecessor == nil {
		return dirlock.Lock(dir)
	}
	settings := listFixedSettings(cfg)
	changed := slices.DeleteFunc(slices.Sorted(maps.Keys(settings)), func(key string) bool {
		before, known := predecessor.Settings[key]
		return !known || before == settings[key]
	})
	if len(changed) > 0 {
		return nil, fmt.Errorf("changing %s needs a restart", strings.Join(changed, ", "))
	}
	files := p.Sockets.Take(inheritedLock)
	if len(files) != 1 {
		return nil, errors.New("the lock of the data directory was not inherited")
	}
	return dirlock.InheritLock(dir, files[0])
}

// succession is the new process's side of an in-place upgrade. It implements process.Handler.
type succession struct {
	cfg *Config

	mu       sync.Mutex
	standbys []*signaling.Standby
	edges    []*cascade.EdgeStandby
}

// Load implements process.Handler.
func (s *succession) Load(ctx context.Context, step process.Step, checkpoint []byte) error {
	gcdefer.Begin()
	if s.cfg.Plane.Cascade != nil && cascade.IsEdgeCheckpoint(checkpoint) {
		edge, err := s.cfg.Plane.Cascade.ImportEdge(ctx, checkpoint)
		if err == nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.edges = append(s.edges, edge)
		}
		return err
	}
	standby, err := signaling.NewHandovers(s.cfg.Plane.Service).Import(ctx, signaling.NewCheckpoint(checkpoint))
	if err != nil {
		return fmt.Errorf("read the checkpoint of a meeting: %w", err)
	}
	if step == process.Check {
		return standby.Close()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.standbys = append(s.standbys, standby)
	return nil
}

// Perform implements process.Handler.
func (s *succession) Perform(ctx context.Context, step process.Step) (warnings []string, err error) {
	switch step {
	case process.Check, process.Import:
	case process.Activate:
		return s.activate(ctx), nil
	case process.Serve:
		s.continueDrains()
		// The meetings are here, so nothing is worth exiting for.
		for _, err := range []error{s.openTURN(), s.cfg.Announce()} {
			if err != nil {
				warnings = append(warnings, oneline.Format(err))
			}
		}
		s.cfg.Process.Sockets.Resume()
		if s.cfg.Cluster != nil {
			s.cfg.Cluster.Start()
		}
	case process.Finish:
		s.cfg.Media.TakeSteering(ctx)
		s.cfg.StartExclusive() // which also gives up the capabilities to load eBPF programs
	default:
		err = fmt.Errorf("unknown upgrade step %q", step)
	}
	return warnings, err
}

// activate continues the imported meetings, and returns a warning for each that is lost.
func (s *succession) activate(ctx context.Context) (warnings []string) {
	resume := sync.OnceFunc(s.cfg.Media.StartReading)
	defer resume()
	defer time.AfterFunc(activationHeadStart, resume).Stop()
	var activations errgroup.Group
	activations.SetLimit(process.Concurrency)
	start := func(activate func() error) {
		activations.Go(func() error {
			if err := activate(); err != nil {
				s.mu.Lock()
				defer s.mu.Unlock()
				warnings = append(warnings, "the participants of a meeting must join again: "+oneline.Format(err))
			}
			return nil
		})
	}
	for _, standby := range s.standbys {
		start(func() error {
			_, err := standby.Activate(ctx)
			return errors.Join(err, standby.Close())
		})
	}
	for _, edge := range s.edges {
		start(func() error { return edge.Activate(ctx) })
	}
	_ = activations.Wait() // they return no error
	return warnings
}

// continueDrains restores the predecessor's drains, before this process accepts anything. The relay's
// comes last, because an operator can start and cancel it separately.
func (s *succession) continueDrains() {
	state := s.cfg.Process.Predecessor().State
	if s.cfg.Cluster != nil && state[inheritedNodeDrain] == "true" {
		s.cfg.Cluster.StartDrain()
	}
	s.cfg.Relay.SetDraining(state[inheritedTURNDrain] == "true")
}

// openTURN opens the TURN server on the predecessor's ports.
func (s *succession) openTURN() error {
	if !s.cfg.Settings.TURN.Enabled {
		return nil
	}
	getPort := func(name string) uint16 {
		port, _ := strconv.ParseUint(s.cfg.Process.Predecessor().Settings[name], 10, 16) // 0: any port
		return uint16(port)
	}
	if err := s.cfg.StartRelay(getPort(inheritedTURNPort), getPort(inheritedTURNTLSPort)); err != nil {
		return fmt.Errorf("TURN is unavailable until the next upgrade or restart: %w", err)
	}
	return nil
}
