package appliance

import (
	"errors"
	"os"

	"github.com/sotto-edge/sotto/bpf"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/internal/udp"
	"github.com/sotto-edge/sotto/sfu"
)

// Values of the label "by" of sotto_sfu_steering.
const (
	steeredByProgram = "ebpf"
	steeredByFilter  = "socket filter"
)

// steering directs each media packet to the shard that owns its session: with an eBPF program where
// permitted, otherwise with a socket filter.
type steering struct {
	sessions int
	name     string // empty: there is only one shard
	fallback error  // why eBPF is not used
	program  *bpf.Steering
}

// open installs steering on the SFU's SO_REUSEPORT group.
func (s *steering) open(group []*udp.Socket) sfu.Steering {
	if s.program, s.fallback = bpf.NewSteering(group, addressesPerSession*s.sessions); s.fallback != nil {
		if errors.Is(s.fallback, os.ErrPermission) {
			s.fallback = errors.New("this process is not permitted to use eBPF")
		}
		s.name = steeredByFilter
		return group[0]
	}
	s.name = steeredByProgram
	return s.program
}

func (s *steering) expose(metrics *obs.Metrics) {
	if s.name != "" {
		metrics.GaugeFunc("sotto_sfu_steering", "Constant 1, labelled with the mechanism that steers media packets to shards.", func() float64 { return 1 },
			obs.Label{Name: "by", Value: s.name})
	}
}

// close must be called after the SFU has closed.
func (s *steering) close() error {
	if s.program == nil {
		return nil
	}
	return s.program.Close()
}
