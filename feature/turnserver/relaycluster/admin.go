package relaycluster

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/turnserver/standby"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// DescribeRedundancy implements admin.RelayCluster.
func (c *Cluster) DescribeRedundancy() admin.RelayRedundancy {
	status := c.replicator.Assess()
	if failure := c.failure.Load(); c.isRemoved() {
		status.Problems = []admin.RelayProblem{{
			Code: standby.Removed, Found: "this relay was removed from its cluster",
			Remedy: "run `sotto-turn setup undo`, or `ssh OTHER-RELAY sotto-turn setup invite | sotto-turn setup join`",
		}}
	} else if failure != nil {
		status.Problems = []admin.RelayProblem{{
			Code: standby.Unreachable, Found: "this relay cannot take part in its cluster: " + oneline.Format(*failure), Remedy: "correct that, and restart the relay",
		}}
	}
	for i, p := range status.Problems {
		status.Problems[i].Remedy = c.cfg.Edition.RenameCommands(p.Remedy)
	}
	for i, a := range status.Addresses {
		status.Addresses[i].Delay.Remedy = c.cfg.Edition.RenameCommands(a.Delay.Remedy)
	}
	return status
}

// ListHandovers implements admin.RelayCluster.
func (c *Cluster) ListHandovers() []admin.RelayHandover {
	handovers := c.replicator.ListHandovers()
	for i, h := range handovers {
		handovers[i].Delay.Remedy = c.cfg.Edition.RenameCommands(h.Delay.Remedy)
	}
	return handovers
}

// listFaults leaves out the problems that the operator has chosen, such as having no standby.
func (c *Cluster) listFaults(context.Context) []health.Fault {
	var found, remedies []string
	grace := faultGrace
	for _, p := range c.DescribeRedundancy().Problems {
		switch p.Code {
		case standby.NoFloatingAddress, standby.NoStandby, standby.FixedAddress, standby.LocalPeer:
			continue
		case standby.OtherCredentials, standby.OtherRules:
			grace = 0 // only the operator can end this, and has just reloaded
		}
		if found = append(found, p.Found); !slices.Contains(remedies, p.Remedy) {
			remedies = append(remedies, p.Remedy)
		}
	}
	if len(found) == 0 {
		return nil
	}
	return []health.Fault{{Kind: health.StandbyUnavailable, Subject: Subject, Found: strings.Join(found, "; "), Remedy: strings.Join(remedies, "; "), Grace: grace}}
}

// Subject names the fault of a cluster, and its line in doctor.
const Subject = "standby"

// CheckHold implements admin.RelayCluster. A removed relay gives up its addresses, because no member would take
// one from it, and its secrets and rules no longer follow the cluster's.
func (c *Cluster) CheckHold(local netip.Addr) error {
	if c.isRemoved() {
		return gossip.ErrRemoved
	}
	return c.replicator.CheckHold(local)
}

// CheckReadiness implements admin.RelayCluster.
func (c *Cluster) CheckReadiness(local netip.Addr) error {
	if c.isRemoved() {
		return gossip.ErrRemoved
	}
	return c.replicator.CheckReadiness(local)
}

// CheckPreference implements admin.RelayCluster.
func (c *Cluster) CheckPreference(local netip.Addr) error {
	if c.isRemoved() {
		return gossip.ErrRemoved
	}
	settings := c.cfg.Settings.TURN
	if settings.FloatingAddress == "" || !settings.ListFloating()[0].HasLocal(local) {
		return fmt.Errorf("%s is not this relay's turn.floating_address", local)
	}
	return c.replicator.CheckPreference(local)
}

// The results of Rank, which the manual lists.
const (
	rankRefusing = iota
	rankLastResort
	rankReady
	rankHolding
	rankFailingBack
)

// Rank implements admin.RelayCluster. Only a failback outranks a holder that may keep the address, so a
// partition between the relays moves nothing.
func (c *Cluster) Rank(local netip.Addr) int {
	holdErr, readinessErr := c.CheckHold(local), c.CheckReadiness(local) // both keep state, and need every call
	switch {
	case holdErr != nil:
		return rankRefusing
	case c.hasAddress(local):
		return rankHolding
	case c.CheckPreference(local) == nil:
		return rankFailingBack
	case readinessErr == nil:
		return rankReady
	}
	return rankLastResort
}

func (c *Cluster) hasAddress(local netip.Addr) bool {
	return slices.Contains(hostaddr.ListLocal(c.cfg.Relay.Describe().Floating), local)
}

// IssueToken implements admin.RelayCluster.
func (c *Cluster) IssueToken() (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.cfg.Settings.TURN.ListFloating()) == 0 {
		return "", errors.New("this relay has no floating address: run `sotto-turn setup HOST --floating-address ADDRESS` first")
	}
	if failure := c.failure.Load(); failure != nil {
		return "", *failure
	}
	if !c.isOpen {
		if err := c.createCluster(); err != nil {
			return "", err
		}
	}
	n := c.node.Load()
	t, err := join.Issue(c.dir, n.Members.Self().Link, n.Identity.Authority().Pin(), time.Now().Add(tokenLifetime), grant.Lineage{})
	if err != nil {
		return "", err
	}
	return t.Expose(), nil
}

func (c *Cluster) createCluster() error {
	settings := c.cfg.Settings
	candidate, key, err := membership.NewCandidate(settings.Cluster, nil, hostaddr.ListLocal(settings.TURN.ListFloating()))
	if err == nil {
		_, err = membership.Create(c.dir, candidate, key)
	}
	var n *membership.Node
	if err == nil {
		n, err = membership.Load(c.dir)
	}
	if err == nil {
		err = c.serve(n)
	}
	if err != nil {
		return errors.Join(err, membership.Delete(c.dir))
	}
	c.node.Store(n)
	return nil
}

// RemoveRelay implements admin.RelayCluster.
func (c *Cluster) RemoveRelay(ctx context.Context, name string) (unreached []string, _ error) {
	n := c.node.Load()
	switch failure := c.failure.Load(); {
	case failure != nil:
		return nil, *failure
	case n != nil && node.ID(name) == n.Identity.Name():
		return nil, errors.New("that is this relay: run the command on another one")
	case !slices.Contains(c.listPeers(), name):
		return nil, admin.ErrNotFound
	}
	ids, err := n.Members.Remove(ctx, node.ID(name))
	for _, id := range ids {
		unreached = append(unreached, string(id))
	}
	return unreached, err
}
