package faults

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// A site is a cluster of three nodes, or two independent servers as the baseline.
type site struct {
	lab       *lab.Lab
	clustered bool
	victim    *lab.Node      // serves all meetings until the fault
	reconnect netip.AddrPort // that clients connect to after the fault
}

func startSite(ctx context.Context, c *Command, clustered bool) (*site, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	cfg := lab.Config{Binary: c.Server, Nodes: 3, Cluster: clustered, SharedURL: true, Namespaces: netns.Inside(), TOML: fmt.Sprintf(`
server.max_connections_per_source = 0
media.max_sessions = %d
media.loudest = %d
`, max(2000, 4*c.Sessions), min(c.Participants, maxParticipants))}
	cfg.Env = []string{"SOTTO_MEDIA_SHED_LOAD=false"} // reduced video would count as a gap
	if clustered {
		cfg.TOML += `cluster.placement = "entry"`
	} else {
		cfg.Nodes, cfg.Manual = 2, true
	}
	cluster, err := lab.Launch(ctx, cfg)
	if err != nil {
		return nil, err
	}
	s := &site{lab: cluster, clustered: clustered, victim: cluster.Nodes[0], reconnect: cluster.Front}
	if clustered {
		err = s.waitUntilWhole(ctx)
	} else {
		err = s.startWithSpare(ctx, cluster.Nodes[1])
	}
	if err != nil {
		return nil, errors.Join(err, cluster.Close())
	}
	return s, nil
}

// startWithSpare starts the victim and a spare with the same seed, which accepts its links and
// tokens. Clients go straight to the spare, as with a load balancer that knows of the fault at once.
func (s *site) startWithSpare(ctx context.Context, spare *lab.Node) error {
	s.reconnect = spare.HTTPS()
	if err := s.victim.Start(ctx); err != nil {
		return err
	}
	seed, err := os.ReadFile(filepath.Join(s.victim.DataDir, "seed"))
	err = errors.Join(err, os.Mkdir(spare.DataDir, 0o700), os.WriteFile(filepath.Join(spare.DataDir, "seed"), seed, 0o600))
	if err != nil {
		return err
	}
	return spare.Start(ctx)
}

// inject applies the fault. Without a cluster, planned maintenance means stopping the server.
func (s *site) inject(ctx context.Context, fault string) error {
	switch {
	case fault == "kill":
		return s.victim.Kill()
	case fault == "cut":
		return s.victim.Cut()
	case fault == "stop":
		return s.victim.Suspend()
	case !s.clustered:
		return s.victim.Stop()
	}
	_, err := s.victim.Ctl(ctx, "node", fault)
	return err
}

// restore returns the victim to service.
func (s *site) restore(ctx context.Context, fault string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if fault == "cut" {
		// Dials from before have to time out, or the first offers would lack a standby.
		err = errors.Join(s.victim.Heal(), runner.Sleep(ctx, settleTime))
	}
	if !s.clustered { // it would still hold the sessions of the last round
		return errors.Join(err, s.victim.Kill(), s.victim.Start(ctx))
	}
	switch fault {
	case "kill":
		err = s.victim.Start(ctx)
	case "drain":
		_, err = s.victim.Ctl(ctx, "node", "drain", "--cancel")
	}
	if err != nil {
		return err
	}
	return s.waitUntilWhole(ctx)
}

// waitUntilWhole waits until every node reaches the others and the database.
func (s *site) waitUntilWhole(ctx context.Context) error {
	nodes := float64(len(s.lab.Nodes))
	for name, want := range map[string]float64{"sotto_store_available": nodes, "sotto_cluster_directory_peers": nodes * (nodes - 1)} {
		err := must.Poll(ctx, func() error {
			got, err := s.lab.SumMetric(ctx, name)
			if err == nil && got != want {
				err = fmt.Errorf("%s is %v in total, want %v", name, got, want)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return s.lab.WaitForMembers(ctx, s.lab.Nodes...)
}

// close removes the site. If *err is an error, it adds the end of each node's log.
func (s *site) close(ctx context.Context, err *error) {
	if *err != nil && ctx.Err() == nil {
		for _, n := range s.lab.Nodes {
			log := n.Log()
			*err = fmt.Errorf("%w\nlog of %s:\n%s", *err, n.Name, log[max(0, len(log)-2048):])
		}
	}
	*err = errors.Join(*err, s.lab.Close())
}
