//go:build !linux

package sendqueue

import "net"

// socket is never found on this system, so a goroutine does all writing.
type socket struct{}

func findSocket(net.Conn) *socket { return nil }

func (*socket) tryWrite([]byte) int { return 0 }

func (*socket) limitUnsent(int) {}

func (*socket) measureBacklog() backlog { return backlog{} }
