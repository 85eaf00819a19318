package budget

import (
	"log/slog"
	"net"
	"net/netip"
	"sync"

	"github.com/sotto-edge/sotto/internal/system/memquota"
)

// GetBacklog returns the process's budget for clients that have shown a credential, and do not read,
// acknowledge or finish what the process holds for them. It is an eighth of the process's memory.
var GetBacklog = sync.OnceValue(func() *Budget { return New(memquota.Share(8), slog.New(slog.DiscardHandler)) })

// BacklogStats describes the result of GetBacklog.
type BacklogStats struct {
	Bytes   int    `metric:"bytes" help:"Memory held for participants that have not read, acknowledged or finished their messages."`
	Limit   int    `metric:"limit_bytes" help:"Limit of the memory for such messages."`
	Evicted uint64 `metric:"evicted_total" help:"Connections closed, and resume buffers shortened, because the memory for such messages was full."`
}

// GetBacklogStats returns the current figures of GetBacklog.
func GetBacklogStats() BacklogStats {
	s := GetBacklog().Stats()
	return BacklogStats{s.Bytes, s.Limit, s.Evicted}
}

// Excess is what a holder has beyond an allowance. It has an account only while that is positive, so
// that ordinary clients cost no lock and are never evicted. The zero value is ready to use. It is not
// safe for concurrent use.
type Excess struct {
	account *Account
	bytes   int
}

// Equals reports whether Set would change nothing.
func (e *Excess) Equals(bytes int) bool { return max(bytes, 0) == e.bytes }

// Set changes the excess. If that opens an account, the other arguments are as for [Budget.Open].
func (e *Excess) Set(bytes int, in *Budget, from netip.Prefix, evict func()) {
	if bytes <= 0 {
		e.Release()
		return
	}
	if e.account == nil {
		e.account = in.Open(from, evict)
	}
	e.account.Charge(bytes - e.bytes)
	e.bytes = bytes
}

// Release sets the excess to zero.
func (e *Excess) Release() {
	e.account.Release()
	*e = Excess{}
}

// NoteProgress is [Account.NoteProgress].
func (e *Excess) NoteProgress() { e.account.NoteProgress() }

// Abort closes a connection without blocking. One that a Budget has admitted is reset.
func Abort(c net.Conn) {
	if admitted := Find(c); admitted != nil {
		admitted.Reset()
		return
	}
	go func() { _ = c.Close() }() // TLS may wait to send its alert
}

// LimitUnsent keeps the kernel from queuing megabytes for a client that does not read.
func (c *Conn) LimitUnsent() {
	if c != nil {
		limitUnsent(c.socket)
	}
}
