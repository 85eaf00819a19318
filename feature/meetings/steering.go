package meetings

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/bpf"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu"
)

// Values of the label "by" of sotto_sfu_steering.
const (
	steeredByProgram = "ebpf"
	steeredByFilter  = "socket filter"
)

// addressesPerSession is the number of remote addresses that one media session may use.
const addressesPerSession = 4

// steering directs each media packet to the shard that owns its session: with an eBPF program where
// permitted, otherwise with a socket filter.
type steering struct {
	sessions int
	name     string // empty: there is only one shard
	fallback error  // why eBPF is not used
	program  *bpf.Steering
	group    []*udp.Socket

	mu        sync.Mutex
	target    sfu.Steering
	rows      []udp.Steered // the latest
	suspended bool          // another process that shares the sockets steers them
}

// The kernel frees a predecessor's socket map some milliseconds after its program is replaced, and a
// socket can be in only one such map.
const (
	socketMapRetryInterval = 20 * time.Millisecond
	socketMapTimeout       = 3 * time.Second
)

// open installs steering on the SFU's SO_REUSEPORT group, unless it is suspended.
func (s *steering) open(group []*udp.Socket) sfu.Steering {
	if s.group = group; !s.suspended {
		s.install()
	}
	return s
}

func (s *steering) install() {
	if s.program, s.fallback = bpf.NewSteering(s.group, addressesPerSession*s.sessions); s.fallback != nil {
		if errors.Is(s.fallback, os.ErrPermission) {
			s.fallback = errors.New("this process is not permitted to use eBPF")
		}
		s.name, s.target = steeredByFilter, s.group[0]
		return
	}
	s.name, s.target = steeredByProgram, s.program
}

// reinstall replaces the steering of a predecessor that has closed its own.
func (s *steering) reinstall(ctx context.Context) {
	if s.group == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, socketMapTimeout)
	defer cancel()
	s.mu.Lock()
	_, _ = s.group[0].Steer(s.rows) // steering only saves work
	s.mu.Unlock()
	for s.install(); errors.Is(s.fallback, syscall.EBUSY) && ctx.Err() == nil; s.install() {
		<-time.After(socketMapRetryInterval)
	}
	s.setSuspended(false)
}

func (s *steering) setSuspended(suspended bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.suspended = suspended; !suspended && s.target != nil {
		_, _ = s.target.Steer(s.rows) // the SFU reports the failure of its next update
	}
}

// Steer implements sfu.Steering.
func (s *steering) Steer(rows []udp.Steered) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.rows = rows; s.suspended {
		return 0, nil
	}
	return s.target.Steer(rows)
}

func (s *steering) describe() doctor.Steering {
	out := doctor.Steering{Name: s.name}
	if s.fallback != nil {
		out.Why = oneline.Format(s.fallback)
	}
	return out
}

func (s *steering) expose(metrics *obs.Metrics) {
	if s.name != "" {
		metrics.GaugeFunc("sotto_sfu_steering", "Constant 1, labeled with the mechanism that steers media packets to shards.", func() float64 { return 1 },
			obs.Label{Name: "by", Value: s.name})
	}
}

// close must be called after the SFU has closed, or while steering is suspended.
func (s *steering) close() error {
	if s.program == nil {
		return nil
	}
	return s.program.Close()
}

// ExamineSteering sets up the steering that serve would choose, and closes it again.
func ExamineSteering(cfg config.Media) (out doctor.Steering) {
	group, err := udp.ListenGroup(udp.Config{Listen: netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), 0)}, sfu.Config{Shards: cfg.Shards}.Threads())
	if err != nil {
		return out // the check of the media port reports this
	}
	if len(group) > 1 {
		s := steering{sessions: 1}
		s.open(group)
		out = s.describe()
		_ = s.close()
	}
	for _, sock := range group {
		_ = sock.Close()
	}
	return out
}
