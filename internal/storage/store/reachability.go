package store

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// CheckReachable returns an error if no host of a PostgreSQL database answers as its primary within the
// connection timeout. It leaves the errors that waiting does not cure, such as a wrong password, to [Open].
func CheckReachable(ctx context.Context, database string) error {
	cfg, err := pgconfig.Parse(database, "sotto")
	if err != nil || !Remote(database) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, cfg.ConnectTimeout) // which by itself does not bound name resolution
	defer cancel()
	_, err = findServer(ctx, cfg, tryHost)
	return err
}

// findServer tries all hosts at once, and returns the index of the first that succeeds.
func findServer(ctx context.Context, cfg *pgconfig.Config, try func(context.Context, *pgx.ConnConfig) error) (int, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	hosts := cfg.SplitHosts()
	found, errs := make(chan int, len(hosts)), make([]error, len(hosts))
	var trying sync.WaitGroup
	for i, host := range hosts {
		trying.Go(func() {
			if errs[i] = try(ctx, host); errs[i] == nil {
				found <- i
				cancel()
			}
		})
	}
	if trying.Wait(); len(found) == 0 {
		return 0, errors.Join(errs...)
	}
	return <-found, nil
}

// tryHost returns nil if a host accepts a connection, or refuses it for good.
func tryHost(ctx context.Context, host *pgx.ConnConfig) error {
	conn, err := pgconn.ConnectConfig(ctx, &host.Config)
	if err == nil {
		_ = conn.Close(ctx) // the socket is closed in any case
	} else if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && new(postgresEngine).verdict(refusal) == final {
		return nil
	}
	return err
}

// awaitHost repeats tryHost until it succeeds or the context ends.
func awaitHost(ctx context.Context, host *pgx.ConnConfig) error {
	for {
		awaitRoute(ctx, host)
		if err := tryHost(ctx, host); err == nil || !run.Sleep(ctx, probeInterval) {
			return err
		}
	}
}

// awaitRoute returns once a host accepts TCP connections. Its attempts overlap, because the backoff of TCP
// (RFC 6298 §5.5) and of the resolver would hide the return of a link for seconds.
func awaitRoute(ctx context.Context, host *pgx.ConnConfig) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var dialing sync.WaitGroup
	for waiting := true; waiting; waiting = run.Sleep(ctx, probeInterval) {
		dialing.Go(func() {
			target := host.Host
			if slices.Contains(pgconfig.BuiltinNames[:], target) {
				addrs, err := host.LookupFunc(ctx, target)
				if err != nil {
					return
				}
				target = addrs[0]
			}
			network, address := pgconn.NetworkAddress(target, host.Port)
			// A shared resolver would join the lookup of an earlier attempt.
			dialer := net.Dialer{Timeout: max(host.ConnectTimeout, recoveryTimeout), Resolver: new(net.Resolver)}
			if conn, err := dialer.DialContext(ctx, network, address); err == nil {
				_ = conn.Close() // nothing was sent
				cancel()
			}
		})
	}
	dialing.Wait()
}
