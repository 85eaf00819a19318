package e2ee

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/quantile"
	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/test/lab/crowd"
)

// A largeGroup is a crowd that complete Go clients join.
type largeGroup struct {
	*meeting
	crowd  *crowd.Crowd
	result largeGroupResult
}

func measureLargeGroup(ctx context.Context, c *Command, progress func(string, ...any)) (*largeGroupResult, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(5+c.Rounds)*stepTimeout)
	defer cancel()
	r := &run{Command: &Command{Server: c.Server, Members: c.LargeGroup}}
	g := &largeGroup{result: largeGroupResult{Bench: "e2ee", Machine: proc.Here(), Members: c.LargeGroup}}
	err := r.withMeeting(ctx, client.E2EEPreferred, func(m *meeting) error {
		cfg := target.ClientConfig(m.room)
		g.meeting, g.crowd = m, crowd.New(m.ctx, crowd.Config{URL: cfg.URL, Room: cfg.Room, TLS: cfg.TLS, Padding: crowd.ProofBytes})
		defer g.crowd.Close()
		progress("forming a group of %d", c.LargeGroup)
		if err := g.formGroup(); err != nil {
			return err
		}
		progress("measuring joins and leaves")
		for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(c.LargeGroup - sleepers)[:c.Rounds] {
			if err := g.replaceMember(g.crowd.Members[sleepers+i]); err != nil {
				return err
			}
		}
		for _, member := range g.crowd.Members[:sleepers] {
			member.Sleep()
		}
		start := time.Now()
		err := g.joinWithKeys()
		g.result.SleeperJoinSeconds = time.Since(start).Seconds()
		return cmp.Or(err, g.crowd.Settle())
	})
	g.result.Alarms = r.alarms.Load()
	return &g.result, err
}

func (g *largeGroup) formGroup() error {
	start := time.Now()
	if err := cmp.Or(g.crowd.Grow(sleepers), g.crowd.Grow(g.result.Members-sleepers)); err != nil {
		return err
	}
	g.result.FormSeconds = time.Since(start).Seconds()
	err := g.crowd.Settle()
	_, g.result.FormBytes = g.crowd.TakeTraffic()
	return err
}

func (g *largeGroup) joinWithKeys() error {
	c, err := g.joinClient(false)
	if err != nil {
		return err
	}
	return client.EncryptionOf(c).Wait(g.ctx)
}

// replaceMember measures the join of a Go client, and then the departure of a member of the crowd.
func (g *largeGroup) replaceMember(leaver *crowd.Member) error {
	if err := g.measureChange(&g.result.Joins, &g.result.JoinBytes, g.joinWithKeys); err != nil {
		return err
	}
	epoch := client.EncryptionOf(g.clients[0]).Status().Epoch
	return g.measureChange(&g.result.Leaves, &g.result.LeaveBytes, func() error {
		if err := leaver.Leave(); err != nil {
			return err
		}
		return g.crowd.AwaitEpoch(epoch + 1)
	})
}

// measureChange counts the commits that fill the tree after a change toward its traffic.
func (g *largeGroup) measureChange(seconds, bytes *quantile.Samples, change func() error) error {
	start := time.Now()
	if err := change(); err != nil {
		return err
	}
	*seconds = append(*seconds, time.Since(start).Seconds())
	err := g.crowd.Settle()
	most, _ := g.crowd.TakeTraffic()
	*bytes = append(*bytes, float64(most))
	return err
}
