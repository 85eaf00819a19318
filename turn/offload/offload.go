// Package offload selects and opens the engines that relay TURN channels outside the TURN server.
package offload

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"slices"

	"github.com/sotto-edge/sotto/internal/system/capability"
	"github.com/sotto-edge/sotto/turn/relay"
)

// Config configures Select.
type Config struct {
	// LoadKernel is relay.NewTCX or relay.NewXDP; nil selects the batch engine alone.
	LoadKernel func(flows int) (*relay.Kernel, error)
	// RequireKernel makes Select fail, instead of falling back, if the kernel engine is unavailable.
	RequireKernel bool
	// Allocations is the maximum number of allocations, which sizes the kernel's flow table.
	Allocations int
	// Addresses are the local addresses that receive UDP from clients and peers.
	Addresses []netip.Addr
	// AwaitsAddress says that the machine has no address yet, so that any Ethernet interface may get one.
	AwaitsAddress bool
}

// Selection is the result of Select. Closing Engine closes Kernel and Batch.
type Selection struct {
	Engine     relay.Engine  // nil: no engine is available
	Kernel     *relay.Kernel // nil: nothing is relayed in the kernel
	Batch      *relay.Batch  // nil: the server reads its sockets itself
	Interfaces []string      // interfaces that Kernel is attached to
	// Degraded says why the kernel does not relay, not on every interface, or not in the driver.
	Degraded error
}

// Size of the kernel's flow table. Each flow has a 32-byte packet counter.
const (
	flowsPerAllocation = 4
	maxKernelFlows     = 1 << 18
)

// Select opens the best available engines: the kernel engine stacked on the batch engine, or
// either of them alone.
func Select(cfg Config) (Selection, error) {
	var s Selection
	if cfg.LoadKernel != nil {
		s.openKernel(cfg)
		if cfg.RequireKernel && s.Kernel == nil {
			return Selection{}, s.Degraded
		}
	}
	var err error
	if s.Batch, err = relay.NewBatch(relay.BatchConfig{Shards: runtime.NumCPU() / 2, Below: s.Kernel != nil, Sockets: cfg.Allocations}); err != nil {
		s.Batch, s.Degraded = nil, errors.Join(s.Degraded, err)
	}
	switch {
	case s.Kernel != nil && s.Batch != nil:
		s.Kernel.SetFallback(s.Batch)
		s.Engine = relay.NewStack(s.Kernel, s.Batch)
	case s.Kernel != nil:
		s.Engine = s.Kernel
	case s.Batch != nil:
		s.Engine = s.Batch
	}
	return s, nil
}

func (s *Selection) openKernel(cfg Config) {
	k, err := cfg.LoadKernel(min(flowsPerAllocation*cfg.Allocations, maxKernelFlows))
	if err != nil {
		s.Degraded = capability.ExplainEBPFError(err)
		return
	}
	if s.Interfaces, s.Degraded = attachByAddress(k, cfg); len(s.Interfaces) > 0 {
		s.Kernel = k
		return
	}
	s.Degraded = errors.Join(s.Degraded, k.Close())
}

// attachByAddress attaches the kernel engine to the interfaces that have one of the addresses. It
// returns their names, and the errors of those that failed.
func attachByAddress(k *relay.Kernel, cfg Config) (attached []string, err error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, fmt.Errorf("relay: list network interfaces: %w", err)
	}
	var errs []error
	slices.SortStableFunc(all, func(a, b net.Interface) int { return int(a.Flags&net.FlagLoopback) - int(b.Flags&net.FlagLoopback) })
	for _, i := range all {
		addrs, err := i.Addrs()
		awaited := cfg.AwaitsAddress && len(i.HardwareAddr) == 6
		if err != nil || !awaited && !slices.ContainsFunc(addrs, func(a net.Addr) bool {
			p, err := netip.ParsePrefix(a.String())
			return err == nil && slices.Contains(cfg.Addresses, p.Addr().Unmap())
		}) {
			continue
		}
		if i.Flags&net.FlagLoopback != 0 && len(attached) > 0 {
			continue // loopback is used only if there is no other interface
		}
		if err := k.Attach(i.Index); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", i.Name, err))
			if !errors.Is(err, relay.ErrDriver) {
				continue
			}
		}
		attached = append(attached, i.Name)
	}
	return attached, errors.Join(errs...)
}
