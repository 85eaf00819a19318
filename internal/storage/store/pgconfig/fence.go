package pgconfig

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// FenceVariable passes a Fence to another process.
const FenceVariable = "SOTTO_DATABASE_FENCE"

// The number of a promotion is in the comment of the appliance's database. That is replicated, only
// its owner can change it, and it is visible in every database of the server, and so to every trust
// domain. The comments of other databases do not count.
const (
	PromotionLabel   = "Sotto site promotion "
	PromotionPattern = PromotionLabel + "([0-9]{1,9})"
)

// surveyTimeout bounds the delay that a lost host adds to the first connection of a process.
const surveyTimeout = time.Second

// ErrSuperseded means that a server lacks a promotion that this process knows of.
var ErrSuperseded = errors.New("the server is a former primary that `sotto ctl site promote` has replaced")

// Fence is a fencing token: the number of site promotions in the history of an installation.
// The timeline cannot serve as one, because a former primary's own failovers advance it too.
type Fence struct {
	System    string // system identifier; "0" if the server does not disclose it
	Database  string // OID of the appliance's database; a copy has another
	Promotion int
}

var fenceSyntax = lazyregexp.New(`^(-?[0-9]{1,20})/([0-9]{1,10})/([0-9]{1,9})\n?$`)

// ParseFence is the inverse of [Fence.String].
func ParseFence(text string) (Fence, bool) {
	match := fenceSyntax().FindStringSubmatch(text)
	if match == nil {
		return Fence{}, false
	}
	promotion, err := strconv.Atoi(match[3])
	return Fence{match[1], match[2], promotion}, err == nil
}

// String returns SYSTEM/DATABASE/PROMOTION.
func (f Fence) String() string { return f.formatScope() + "/" + strconv.Itoa(f.Promotion) }

// FormatEnv returns the variable that passes f to another process, or nothing before the first promotion.
func (f Fence) FormatEnv() []string {
	if f.Promotion == 0 {
		return nil
	}
	return []string{FenceVariable + "=" + f.String()}
}

func (f Fence) formatScope() string { return f.System + "/" + f.Database }

// Supersedes reports whether f is a later promotion of the same database.
func (f Fence) Supersedes(other Fence) bool {
	return f.formatScope() == other.formatScope() && f.Promotion > other.Promotion
}

// fences is shared by all pools of the process, so that they cannot disagree about the primary.
var fences struct {
	sync.Mutex
	highest  map[string]int // by system and database
	accepted Fence
	changed  run.Bell // of accepted
	surveys  sync.Map // *sync.Once by connection string
}

// RaiseFence makes this process refuse the servers that precede f, and reports whether f is current.
func RaiseFence(f Fence) bool {
	fences.Lock()
	defer fences.Unlock()
	if fences.highest == nil {
		inherited, _ := ParseFence(os.Getenv(FenceVariable))
		fences.highest = map[string]int{inherited.formatScope(): inherited.Promotion}
	}
	scope := f.formatScope()
	fences.highest[scope] = max(fences.highest[scope], f.Promotion)
	return f.Promotion == fences.highest[scope]
}

// GetAcceptedFence returns the fence of the server that this process has last connected to.
func GetAcceptedFence() Fence {
	fences.Lock()
	defer fences.Unlock()
	return fences.accepted
}

// WatchAcceptedFence returns a channel that is closed when the result of [GetAcceptedFence] next changes.
func WatchAcceptedFence() <-chan struct{} { return fences.changed.Wait() }

// ReadFence returns the fence of a primary or a standby. The appliance's database is the first that
// exists of these: that of FenceVariable, the one with the given name, and that of the connection.
func ReadFence(ctx context.Context, conn *pgconn.PgConn, name string) (f Fence, err error) {
	if f.System, err = readSystemIdentifier(ctx, conn); err != nil {
		return f, err
	}
	oid := "0"
	if inherited, _ := ParseFence(os.Getenv(FenceVariable)); inherited.System == f.System && f.System != "0" {
		oid = inherited.Database
	}
	result := conn.ExecParams(ctx, `SELECT oid, coalesce(substring(shobj_description(oid, 'pg_database') FROM '`+PromotionPattern+`'), '0')
		FROM pg_database ORDER BY oid::text = $1 DESC, datname = $2 DESC, datname = current_database() DESC LIMIT 1`,
		[][]byte{[]byte(oid), []byte(name)}, nil, nil, nil).Read()
	if result.Err != nil {
		return f, result.Err
	}
	f.Database = string(result.Rows[0][0])
	f.Promotion, err = strconv.Atoi(string(result.Rows[0][1]))
	return f, err
}

func readSystemIdentifier(ctx context.Context, conn *pgconn.PgConn) (string, error) {
	results, err := conn.Exec(ctx, `SELECT has_function_privilege('pg_control_system()', 'EXECUTE')`).ReadAll()
	if err != nil || string(results[0].Rows[0][0]) != "t" {
		return "0", err
	}
	results, err = conn.Exec(ctx, `SELECT system_identifier FROM pg_control_system()`).ReadAll()
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.SeverityUnlocalized == "ERROR" {
		return "0", nil // a managed service may lack the function
	} else if err != nil {
		return "0", err
	}
	return string(results[0].Rows[0][0]), nil
}

// SplitHosts returns one configuration for each host of the connection string, in its order.
func (c *Config) SplitHosts() []*pgx.ConnConfig {
	var hosts []*pgx.ConnConfig
	for _, attempt := range listAttempts(&c.Config) {
		if !slices.ContainsFunc(hosts, func(host *pgx.ConnConfig) bool { return host.Host == attempt.Host && host.Port == attempt.Port }) {
			host := c.Copy()
			setAttempts(&host.Config, slices.DeleteFunc(listAttempts(&host.Config), func(a *pgconn.FallbackConfig) bool {
				return a.Host != attempt.Host || a.Port != attempt.Port
			}))
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// listAttempts returns the ways in which pgx tries to connect: to each host, with or without TLS.
func listAttempts(c *pgconn.Config) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}}, c.Fallbacks...)
}

// setAttempts takes only attempts of c itself, because pgx finds the client certificate by the address of
// a TLS configuration.
func setAttempts(c *pgconn.Config, attempts []*pgconn.FallbackConfig) {
	c.Host, c.Port, c.TLSConfig, c.Fallbacks = attempts[0].Host, attempts[0].Port, attempts[0].TLSConfig, attempts[1:]
}

// ListAddresses returns the HOST:PORT of each host of the connection string, sorted.
func (c *Config) ListAddresses() []string {
	addresses := map[string]bool{}
	for _, host := range c.SplitHosts() {
		addresses[FormatAddress(host)] = true
	}
	return slices.Sorted(maps.Keys(addresses))
}

// FormatAddress returns the HOST:PORT of a configuration's first host.
func FormatAddress(host *pgx.ConnConfig) string {
	return net.JoinHostPort(host.Host, strconv.Itoa(int(host.Port)))
}

// installFence makes connections skip a former primary, if there are several hosts to choose from.
func (c *Config) installFence() {
	hosts, validate := c.SplitHosts(), c.ValidateConnect
	if len(hosts) == 1 {
		return
	}
	name := c.findApplianceDatabase()
	survey, _ := fences.surveys.LoadOrStore(c.ConnString(), new(sync.Once))
	c.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		if err := validate(ctx, conn); err != nil {
			return err
		}
		f, err := ReadFence(ctx, conn, name)
		if err != nil {
			return fmt.Errorf("read the number of site promotions: %w", err)
		}
		survey.(*sync.Once).Do(func() { surveyHosts(hosts, name) })
		if !RaiseFence(f) {
			return ErrSuperseded
		}
		fences.Lock()
		defer fences.Unlock()
		if f != fences.accepted && !fences.accepted.Supersedes(f) {
			fences.accepted = f
			fences.changed.Ring()
		}
		return nil
	}
}

// surveyHosts learns of promotions from all hosts that answer, for a process that was given no fence.
func surveyHosts(hosts []*pgx.ConnConfig, name string) {
	ctx, cancel := context.WithTimeout(context.Background(), surveyTimeout)
	defer cancel()
	var asking sync.WaitGroup
	for _, host := range hosts {
		asking.Go(func() {
			host.ValidateConnect = nil
			conn, err := pgconn.ConnectConfig(ctx, &host.Config)
			if err != nil {
				return
			}
			defer conn.Close(ctx)
			if f, err := ReadFence(ctx, conn, name); err == nil {
				RaiseFence(f)
			}
		})
	}
	asking.Wait()
}
