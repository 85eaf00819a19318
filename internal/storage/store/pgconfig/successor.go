package pgconfig

import (
	"net"
	"strconv"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

var successor atomic.Value // HOST:PORT

// RecordSuccessor notes the host to which this process has moved from a deposed primary.
func RecordSuccessor(host *pgx.ConnConfig) { successor.Store(FormatAddress(host)) }

// PreferSuccessor makes connections try the host of [RecordSuccessor] first, if the connection string has it.
func (c *Config) PreferSuccessor() {
	var first, others []*pgconn.FallbackConfig
	for _, a := range listAttempts(&c.Config) {
		if net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port))) == successor.Load() {
			first = append(first, a)
		} else {
			others = append(others, a)
		}
	}
	setAttempts(&c.Config, append(first, others...))
}
