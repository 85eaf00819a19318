//go:build !linux

package fanout

import (
	"errors"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

// Engine exists only on Linux.
type Engine struct{}

// Open always fails.
func Open([]*udp.Socket) (*Engine, error) { return nil, errors.New("fanout: eBPF needs Linux") }

// ListDevices returns no device.
func (*Engine) ListDevices() ([]string, error) { return nil, nil }

// Count returns 0.
func (*Engine) Count(udp.Outcome) uint64 { return 0 }

// Close does nothing.
func (*Engine) Close() error { return nil }
