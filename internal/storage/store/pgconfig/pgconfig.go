// Package pgconfig applies Sotto's defaults and timeouts to a PostgreSQL connection string. Start
// with [Parse].
package pgconfig

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Names of server settings.
const (
	IdleTimeout = "idle_in_transaction_session_timeout"
	LockTimeout = "lock_timeout"
	UserTimeout = "tcp_user_timeout"
)

// tcpDefaults make the server close the connection of a lost host after about 11 seconds.
var tcpDefaults = map[string]string{
	"tcp_keepalives_idle": "5", "tcp_keepalives_interval": "2", "tcp_keepalives_count": "3", UserTimeout: "10s",
}

func listSettings() []string {
	return append(slices.Collect(maps.Keys(tcpDefaults)), IdleTimeout, LockTimeout)
}

// Config is a parsed connection string with the operator's timeouts.
type Config struct {
	*pgx.ConnConfig
	fromURL, fromRole map[string]string
}

// Parse parses a connection string. It removes the timeouts from the startup parameters, where
// PgBouncer would refuse them; the Format methods return the statements that set them.
func Parse(database, application string) (*Config, error) {
	cfg, err := pgx.ParseConfig(database)
	if err != nil {
		return nil, err // pgx redacts the password
	}
	if err := readPassword(cfg, database); err != nil {
		return nil, err
	}
	c := &Config{ConnConfig: cfg, fromURL: map[string]string{}, fromRole: map[string]string{}}
	for _, name := range listSettings() {
		c.fromURL[name] = cfg.RuntimeParams[name]
		delete(cfg.RuntimeParams, name)
	}
	if cfg.ValidateConnect == nil {
		cfg.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	}
	cfg.ConnectTimeout = cmp.Or(cfg.ConnectTimeout, 3*time.Second) // for each host
	cfg.RuntimeParams["application_name"] = cmp.Or(cfg.RuntimeParams["application_name"], application)
	userTimeout, err := parseDuration(cmp.Or(c.fromURL[UserTimeout], tcpDefaults[UserTimeout]))
	if err != nil {
		return nil, fmt.Errorf("%s is %q: want milliseconds, or a duration such as 30s", UserTimeout, c.fromURL[UserTimeout])
	}
	// Keep-alives detect a lost server only while no data is unacknowledged.
	cfg.DialFunc = (&net.Dialer{
		Timeout: cfg.ConnectTimeout, Control: setUserTimeout(userTimeout),
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 2 * time.Second, Count: 3},
	}).DialContext
	cfg.LookupFunc = func(ctx context.Context, host string) ([]string, error) {
		return lookUpHost(ctx, BuiltinHostsFile, host)
	}
	c.installFence()
	return c, nil
}

// parseDuration accepts PostgreSQL's units of time. The default is milliseconds.
func parseDuration(text string) (time.Duration, error) {
	text = strings.ReplaceAll(text, " ", "")
	if days, ok := strings.CutSuffix(text, "d"); ok {
		d, err := time.ParseDuration(days + "h")
		return 24 * d, err
	}
	if d, err := time.ParseDuration(strings.Replace(text, "min", "m", 1)); err == nil {
		return d, nil
	}
	return time.ParseDuration(text + "ms")
}

// ReadOverrides reads the timeouts that are set in the parameter "options", or for the role or the
// database. Server-wide values do not count, because managed services preset them to hours.
func (c *Config) ReadOverrides(ctx context.Context, conn *pgx.Conn) error {
	rows, err := conn.Query(ctx, `SELECT name, reset_val, source = 'client' FROM pg_settings
		WHERE name = ANY (string_to_array($1, ',')) AND source IN ('client', 'user', 'database', 'database user')`,
		pgx.QueryExecModeSimpleProtocol, strings.Join(listSettings(), ","))
	if err != nil {
		return err
	}
	var name, value string
	var fromClient bool
	_, err = pgx.ForEachRow(rows, []any{&name, &value, &fromClient}, func() error {
		if fromClient {
			c.fromURL[name] = cmp.Or(c.fromURL[name], value)
		} else {
			c.fromRole[name] = value
		}
		return nil
	})
	return err
}

// FormatSession returns the statements that set the server's TCP timeouts on a direct connection.
func (c *Config) FormatSession() (statements string) {
	for name, value := range tcpDefaults {
		statements += formatSet("SESSION", name, cmp.Or(c.fromURL[name], c.fromRole[name], value))
	}
	return statements
}

// FormatLocal returns the statement that sets a timeout for one transaction: to the value of the
// connection string, of the role or database, or else to the given one.
func (c *Config) FormatLocal(name, value string) string {
	return c.FormatExemption(name, cmp.Or(c.fromRole[name], value))
}

// FormatExemption is FormatLocal for long work, which only the connection string limits further.
func (c *Config) FormatExemption(name, value string) string {
	return formatSet("LOCAL", name, cmp.Or(c.fromURL[name], value))
}

var literalEscaper = strings.NewReplacer(`'`, `''`, `\`, `\\`)

func formatSet(scope, name, value string) string {
	return "SET " + scope + " " + name + " = E'" + literalEscaper.Replace(value) + "';"
}
