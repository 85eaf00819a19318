package meetings

import (
	"errors"
	"log/slog"
	"net/netip"
	"strings"

	"github.com/sotto-edge/sotto/bpf/fanout"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/capability"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

var (
	errFanOutDisabled = errors.New("media.kernel_fan_out is false")
	errFanOutNoDevice = errors.New("no Ethernet interface has an address")
)

// fanOut is the kernel's fan-out engine, or the reason why media leaves through sockets.
type fanOut struct {
	engine   *fanout.Engine
	fallback error
}

func openFanOut(cfg config.Media, group []*udp.Socket) fanOut {
	if !cfg.KernelFanOut {
		return fanOut{fallback: errFanOutDisabled}
	}
	engine, err := fanout.Open(group)
	return fanOut{engine, capability.ExplainEBPFError(err)}
}

// listDevices returns the interfaces on which the kernel sends. Without any, it returns an error.
func (f fanOut) listDevices() (string, error) {
	if f.engine == nil {
		return "", f.fallback
	}
	devices, err := f.engine.ListDevices()
	if len(devices) == 0 && err == nil {
		err = errFanOutNoDevice
	}
	return strings.Join(devices, ", "), err
}

func (f fanOut) describe() doctor.Line {
	line := doctor.Line{Status: doctor.OK, Check: "media fan-out"}
	devices, err := f.listDevices()
	switch {
	case devices == "":
		line.Found = "sockets: " + oneline.Format(err)
	case err != nil:
		line.Found = "kernel on " + devices + "; not on all interfaces: " + oneline.Format(err)
	default:
		line.Found = "kernel on " + devices
	}
	return line
}

func (f fanOut) report(program edition.Edition, log *slog.Logger, metrics *obs.Metrics) {
	if devices, err := f.listDevices(); devices == "" {
		log.Info("media is sent through sockets", "reason", program.RenameCommands(oneline.Format(err)))
	} else {
		log.Info("media is sent through kernel fan-out", "interfaces", devices)
	}
	metrics.GaugeFunc("sotto_sfu_kernel_fan_out", "1 if kernel fan-out is available on an interface, otherwise 0.", func() float64 {
		if devices, _ := f.listDevices(); devices == "" {
			return 0
		}
		return 1
	})
	metrics.CounterFunc("sotto_sfu_kernel_packets_total", "RTP packets sent through kernel fan-out.", f.newCounter(udp.InKernel))
	for outcome := range udp.Outcomes {
		if outcome != udp.InKernel {
			metrics.CounterFunc("sotto_sfu_kernel_fallback_packets_total", "RTP packets that kernel fan-out left to the UDP socket.",
				f.newCounter(outcome), obs.Label{Name: "reason", Value: outcome.String()})
		}
	}
}

func (f fanOut) newCounter(outcome udp.Outcome) func() float64 {
	return func() float64 {
		if f.engine == nil {
			return 0
		}
		return float64(f.engine.Count(outcome))
	}
}

// close must be called after the SFU has closed.
func (f fanOut) close() error {
	if f.engine == nil {
		return nil
	}
	return f.engine.Close()
}

// ExamineFanOut sets up the fan-out that serve would choose, and closes it again.
func ExamineFanOut(cfg config.Media) doctor.Line {
	socket, err := udp.Listen(udp.Config{Listen: netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), 0)})
	if err != nil {
		return fanOut{fallback: err}.describe()
	}
	defer socket.Close()
	f := openFanOut(cfg, []*udp.Socket{socket})
	defer f.close()
	return f.describe()
}
