package pgconfig

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// FenceVariable passes a Fence to another process.
const FenceVariable = "SOTTO_DATABASE_FENCE"

// The number of a promotion is in the comment of a database. That is replicated, needs no privilege
// but ownership, and is visible in every database of the server, and so to every trust domain.
const (
	PromotionLabel   = "Sotto site promotion "
	PromotionPattern = PromotionLabel + "([0-9]{1,9})"
)

// surveyTimeout bounds the delay that a lost host adds to the first connection of a process.
const surveyTimeout = time.Second

// ErrSuperseded means that a server lacks a promotion that this process knows of.
var ErrSuperseded = errors.New("the server is a former primary that `sotto ctl site promote` has replaced")

// Fence is a fencing token: the number of site promotions in the history of a PostgreSQL cluster.
// The timeline cannot serve as one, because a former primary's own failovers advance it too.
type Fence struct {
	System    string // system identifier; "0" if the server does not disclose it
	Promotion int
}

var fenceSyntax = regexp.MustCompile(`^(-?[0-9]{1,20})/([0-9]{1,9})\n?$`)

// ParseFence is the inverse of [Fence.String].
func ParseFence(text string) (Fence, bool) {
	match := fenceSyntax.FindStringSubmatch(text)
	if match == nil {
		return Fence{}, false
	}
	promotion, err := strconv.Atoi(match[2])
	return Fence{match[1], promotion}, err == nil
}

// String returns SYSTEM/PROMOTION.
func (f Fence) String() string { return f.System + "/" + strconv.Itoa(f.Promotion) }

// fences is shared by all pools of the process, so that they cannot disagree about the primary.
var fences struct {
	sync.Mutex
	highest  map[string]int // by system
	accepted Fence
	surveys  sync.Map // *sync.Once by connection string
}

// RaiseFence makes this process refuse the servers that precede f, and reports whether f is current.
func RaiseFence(f Fence) bool {
	fences.Lock()
	defer fences.Unlock()
	if fences.highest == nil {
		inherited, _ := ParseFence(os.Getenv(FenceVariable))
		fences.highest = map[string]int{inherited.System: inherited.Promotion}
	}
	fences.highest[f.System] = max(fences.highest[f.System], f.Promotion)
	return f.Promotion == fences.highest[f.System]
}

// GetAcceptedFence returns the fence of the server that this process has last connected to.
func GetAcceptedFence() Fence {
	fences.Lock()
	defer fences.Unlock()
	return fences.accepted
}

// ReadFence returns the fence of a primary or a standby.
func ReadFence(ctx context.Context, conn *pgconn.PgConn) (Fence, error) {
	results, err := conn.Exec(ctx, `SELECT coalesce(max(substring(description FROM '`+PromotionPattern+`')::int), 0),
		has_function_privilege('pg_control_system()', 'EXECUTE') FROM pg_shdescription`).ReadAll()
	if err != nil {
		return Fence{}, err
	}
	f, row := Fence{System: "0"}, results[0].Rows[0]
	if f.Promotion, err = strconv.Atoi(string(row[0])); err != nil || string(row[1]) != "t" {
		return f, err
	}
	results, err = conn.Exec(ctx, `SELECT system_identifier FROM pg_control_system()`).ReadAll()
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.SeverityUnlocalized == "ERROR" {
		return f, nil // a managed service may lack the function
	} else if err == nil {
		f.System = string(results[0].Rows[0][0])
	}
	return f, err
}

// SplitHosts returns one configuration for each host of the connection string, in its order.
func (c *Config) SplitHosts() []*pgx.ConnConfig {
	first := c.Copy()
	first.Fallbacks = nil
	hosts := []*pgx.ConnConfig{first}
	for _, f := range c.Fallbacks {
		if last := hosts[len(hosts)-1]; last.Host == f.Host && last.Port == f.Port { // with or without TLS
			last.Fallbacks = append(last.Fallbacks, f)
			continue
		}
		host := c.Copy()
		host.Host, host.Port, host.TLSConfig, host.Fallbacks = f.Host, f.Port, f.TLSConfig, nil
		hosts = append(hosts, host)
	}
	return hosts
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
	survey, _ := fences.surveys.LoadOrStore(c.ConnString(), new(sync.Once))
	c.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		if err := validate(ctx, conn); err != nil {
			return err
		}
		f, err := ReadFence(ctx, conn)
		if err != nil {
			return fmt.Errorf("read the number of site promotions: %w", err)
		}
		survey.(*sync.Once).Do(func() { surveyHosts(hosts) })
		if !RaiseFence(f) {
			return ErrSuperseded
		}
		fences.Lock()
		defer fences.Unlock()
		fences.accepted = f
		return nil
	}
}

// surveyHosts learns of promotions from all hosts that answer, for a process that was given no fence.
func surveyHosts(hosts []*pgx.ConnConfig) {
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
			if f, err := ReadFence(ctx, conn); err == nil {
				RaiseFence(f)
			}
		})
	}
	asking.Wait()
}
