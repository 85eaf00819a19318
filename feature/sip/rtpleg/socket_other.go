//go:build !linux

package rtpleg

import (
	"errors"
	"net/netip"
)

// The gateway's media runs only on Linux. Elsewhere the package compiles, and NewLeg fails.
type (
	socket       struct{}
	receiveBatch struct{}
	sendBatch    struct{}
)

func openSocket(netip.AddrPort) (*socket, error)         { return nil, errors.ErrUnsupported }
func (*socket) send([]byte, netip.AddrPort) bool         { return false }
func (*socket) receive(*receiveBatch) ([]datagram, bool) { return nil, false }
func (*socket) configureForVideo()                       {}
func (*socket) close()                                   {}

func (*sendBatch) open()                                     {}
func (*sendBatch) send(*socket, []byte, netip.AddrPort) bool { return false }
func (*sendBatch) flush() int                                { return 0 }
func (*sendBatch) close()                                    {}
