package dbcluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	trackInterval = 5 * time.Second
	// hedgeDelay is how long a host may take to answer before the next one is asked too.
	hedgeDelay = 300 * time.Millisecond
)

// Roles in Patroni's GET /cluster.
const (
	roleLeader      = "leader"
	roleSynchronous = "sync_standby"
)

// topology is the response to Patroni's GET /cluster.
type topology struct {
	Members []patroniMember
	Pause   bool
}

type patroniMember struct {
	Name, Role, State string
	Host              netip.Addr
}

// fetchTopology returns the first answer of any known host.
func (o *Observer) fetchTopology(ctx context.Context) (topology, error) {
	hosts, err := pgconfig.ReadBuiltinHosts(o.hostsFile)
	if err != nil {
		return topology{}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers, errs := make(chan topology, len(hosts)), make([]error, len(hosts))
	var asking sync.WaitGroup
	for i, host := range hosts {
		asking.Go(func() {
			var t topology
			if i > 0 && !run.Sleep(ctx, time.Duration(i)*hedgeDelay) {
				return
			}
			if errs[i] = o.fetch(ctx, host, "/cluster", &t); errs[i] == nil {
				answers <- t
				cancel()
			}
		})
	}
	if asking.Wait(); len(answers) == 0 {
		return topology{}, errors.Join(append([]error{errors.New("no instance of Patroni answers")}, errs...)...)
	}
	return <-answers, nil
}

// TrackHosts keeps the hosts file current until the context ends.
func (o *Observer) TrackHosts(ctx context.Context, log *slog.Logger) {
	for failed := false; ; {
		err := o.UpdateHosts(ctx)
		if err != nil && !failed && ctx.Err() == nil {
			log.Warn("cannot update the addresses of the database servers", "err", err)
		}
		if failed = err != nil; !run.Sleep(ctx, trackInterval) {
			return
		}
	}
}

// UpdateHosts puts the servers that Patroni knows into the hosts file.
func (o *Observer) UpdateHosts(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, trackInterval)
	defer cancel()
	t, err := o.fetchTopology(ctx)
	if err != nil {
		return err
	}
	known, err := pgconfig.ReadBuiltinHosts(o.hostsFile)
	if hosts := mergeHosts(known, t.Members); err == nil && !slices.Equal(hosts, known) {
		return WriteHosts(o.hostsFile, hosts)
	}
	return err
}

// WriteHosts replaces a hosts file.
func WriteHosts(file string, hosts []netip.Addr) error {
	var text []byte
	for _, host := range hosts {
		text = fmt.Appendln(text, host)
	}
	return atomicfile.Put(file, text, 0o644)
}

// mergeHosts keeps each known host in its place, and one that is down until another needs the place.
// While a retired node still runs, there are more servers than places, and those that can be the
// primary go first.
func mergeHosts(known []netip.Addr, members []patroniMember) []netip.Addr {
	var wanted []netip.Addr
	for _, role := range []string{roleLeader, roleSynchronous, ""} {
		for _, m := range members {
			if (role == "" || m.Role == role) && m.Host.IsValid() && len(wanted) < Size && !slices.Contains(wanted, m.Host) {
				wanted = append(wanted, m.Host)
			}
		}
	}
	hosts := slices.Clone(known)
	for _, host := range wanted {
		switch {
		case slices.Contains(hosts, host):
		case len(hosts) < Size:
			hosts = append(hosts, host)
		default:
			hosts[slices.IndexFunc(hosts, func(a netip.Addr) bool { return !slices.Contains(wanted, a) })] = host
		}
	}
	return hosts
}
