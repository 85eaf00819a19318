package pgconfig

import (
	"slices"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

var successor atomic.Value // HOST:PORT

// RecordSuccessor notes the host to which this process has moved from a deposed primary.
func RecordSuccessor(host *pgx.ConnConfig) { successor.Store(FormatAddress(host)) }

// PreferSuccessor makes connections try the host of [RecordSuccessor] first, if the connection string has it.
func (c *Config) PreferSuccessor() {
	for _, host := range c.SplitHosts()[1:] {
		if FormatAddress(host) == successor.Load() {
			first := &pgconn.FallbackConfig{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}
			others := slices.DeleteFunc(append([]*pgconn.FallbackConfig{first}, c.Fallbacks...), func(f *pgconn.FallbackConfig) bool {
				return f.Host == host.Host && f.Port == host.Port
			})
			c.Host, c.Port, c.TLSConfig, c.Fallbacks = host.Host, host.Port, host.TLSConfig, append(host.Fallbacks, others...)
			return
		}
	}
}
