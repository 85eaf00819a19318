// Package pionturn holds the adapters that the TURN server needs only to drive pion/turn.
//
// The server authenticates requests itself. A [Signer] re-signs them with a credential that only
// pion/turn knows, so pion/turn accepts nothing that the server has not checked.
package pionturn

import "time"

// NoDeadlines supplies the deadline methods of net.PacketConn, which pion/turn never calls.
type NoDeadlines struct{}

// SetDeadline does nothing.
func (NoDeadlines) SetDeadline(time.Time) error { return nil }

// SetReadDeadline does nothing.
func (NoDeadlines) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline does nothing.
func (NoDeadlines) SetWriteDeadline(time.Time) error { return nil }
