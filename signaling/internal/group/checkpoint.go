package group

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/signaling/internal/coding"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Code writes the group to a checkpoint, or reads it into a Group from New. Deadlines are coded
// relative to now. A reserved policy is left out: the request that reserved it has no reply yet,
// so its client sends it again.
func (g *Group) Code(c *plain.Coder, now time.Time) {
	plain.Text(c, &g.policy.Level)
	c.Bool(&g.policy.ZeroTrust)
	plain.List(c, &g.members, func(c *plain.Coder, m **member) {
		if c.Reading() {
			*m = &member{}
		}
		(*m).code(c, now)
	})
	plain.List(c, &g.causes, func(c *plain.Coder, e *cause) {
		plain.Text(c, &e.key)
		codeCause(c, &e.FallbackCause)
	})
	g.commits.code(c, now)
	g.transition.code(c, now)
}

func codeCause(c *plain.Coder, e *wire.FallbackCause) {
	plain.Text(c, &e.Kind)
	plain.Text(c, &e.Name)
}

func (m *member) code(c *plain.Coder, now time.Time) {
	c.BeginOwned(plain.Owner{Kind: 'm', ID: m.id})
	defer c.EndOwned()
	plain.Text(c, &m.id)
	coding.LongText(c, &m.keyPackage)
	c.Bool(&m.hasLeaf)
	c.Bool(&m.keyed)
	c.Bool(&m.connected)
	c.Bool(&m.stalled)
	plain.Int(c, &m.demerits)
	plain.Int(c, &m.refusals)
	plain.Int(c, &m.resets)
	coding.Offset(c, &m.addAt, now)
	plain.Int(c, &m.ackedStep)
	plain.Text(c, &m.sponsor)
	c.Bool(&m.telephone)
}

func (s *sequencer) code(c *plain.Coder, now time.Time) {
	c.Bool(&s.paused)
	plain.Int(c, &s.epoch)
	coding.Offset(c, &s.epochAt, now)
	plain.Text(c, &s.committer)
	plain.Int(c, &s.receivers)
	plain.Int(c, &s.rejections)
	plain.List(c, &s.staleLeaves, plain.Text[string])
	coding.Map(c, &s.tasks, func(c *plain.Coder, t *task) {
		plain.Int(c, &t.Task)
		plain.Int(c, &t.Epoch)
		c.Bool(&t.Create)
		plain.List(c, &t.Add, func(c *plain.Coder, a *wire.E2EEAdd) {
			plain.Text(c, &a.Participant)
			coding.LongText(c, &a.KeyPackage)
		})
		plain.List(c, &t.Remove, plain.Text[string])
		plain.List(c, &t.Keep, plain.Text[string])
		coding.LongText(c, &t.commit)
		coding.LongText(c, &t.welcome)
		coding.LongText(c, &t.chatKeys)
	})
	plain.Int(c, &s.lastTask)
	coding.Offset(c, &s.orderedAt, now)
	coding.Offset(c, &s.taskDeadline, now)
	coding.Offset(c, &s.nextAddAt, now)
	coding.Offset(c, &s.regroupUntil, now)
}

func (t *transition) code(c *plain.Coder, now time.Time) {
	plain.Int(c, &t.step)
	plain.Text(c, &t.phase)
	plain.Int(c, &t.epoch)
	plain.List(c, &t.fallback, codeCause)
	coding.Offset(c, &t.deadline, now)
	c.Bool(&t.settled)
	coding.Offset(c, &t.cleanAt, now)
}

// Members returns the participants in the group, connectors included.
func (r *roster) Members() []string { return r.selectIDs(func(*member) bool { return true }) }

// Resume continues a group that was read from a checkpoint. The clients get more time for what is
// outstanding, because they must reconnect first. Causes for which keep reports false are removed.
// The caller then calls Advance.
func Resume(g *Group, out Outbox, extension time.Duration, keep func(cause string) bool) {
	g.out, g.commits.out = out, out
	for _, t := range []*time.Time{&g.commits.orderedAt, &g.commits.taskDeadline, &g.transition.deadline} {
		if !t.IsZero() {
			*t = t.Add(extension)
		}
	}
	g.causes = slices.DeleteFunc(g.causes, func(c cause) bool { return !keep(c.key) })
}

// ResetConnector schedules the removal of the leaf of a connector that has lost its MLS state. The
// connector then offers a new KeyPackage.
func ResetConnector(g *Group, id string) {
	if m := g.find(id); m != nil {
		m.keyPackage = ""
		g.commits.dropLeaf(m)
	}
}
