package lobby

import (
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/signaling/internal/coding"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// AuthenticatedPrefix starts the knock ID of an authenticated telephone, and so marks it in a checkpoint.
const AuthenticatedPrefix = "a"

// Code writes the queue to a checkpoint, or reads it into an empty Queue.
func (q *Queue) Code(c *plain.Coder) {
	seen := map[string]bool{}
	plain.List(c, &q.entries, func(c *plain.Coder, e *Entry) {
		plain.Text(c, &e.Knock)
		plain.Text(c, &e.Name)
		plain.Int(c, &e.Since)
		coding.Prefix(c, &e.Source)
		coding.Digest(c, &e.Resume)
		plain.Text(c, &e.Role)
		plain.Text(c, &e.Holder)
		plain.Text(c, &e.PassID)
		c.Bool(&e.Telephone)
		if !c.Reading() {
			return
		}
		if strings.HasPrefix(e.Knock, IngestPrefix) {
			e.Connector = wire.ConnectorStreaming
		}
		e.Authenticated = strings.HasPrefix(e.Knock, AuthenticatedPrefix)
		if seen[e.Knock] {
			c.Fail()
		}
		seen[e.Knock] = true
		q.shares.Acquire(e.Source)
	})
}

// Code writes the decisions to a checkpoint, or reads them.
func (d *Decisions) Code(c *plain.Coder, now time.Time) {
	plain.List(c, &d.list, func(c *plain.Coder, e *Decision) {
		plain.Text(c, &e.Knock)
		coding.Digest(c, &e.Resume)
		plain.Text(c, &e.Holder)
		plain.Text(c, &e.State)
		plain.Text(c, &e.Pass)
		coding.Offset(c, &e.Expires, now)
		plain.Text(c, &e.Sponsor)
	})
}
