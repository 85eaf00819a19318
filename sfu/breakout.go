package sfu

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/speaker"
)

// speakerHold is the least time between two changes of the most recent speaker, and so of last-N.
const speakerHold = 2 * time.Second

// breakoutGroup is the participants of a conference who receive only one another. It has speakers of its
// own; transports, publications, slots and the recording continue when someone changes groups.
// Everyone starts in the group without a name.
type breakoutGroup struct {
	name     string
	members  int
	detector speaker.Detector

	loudest  []*publisher // who speaks now, in the detector's order
	recent   []*publisher // who has been the active speaker, the latest first
	recentAt mono.Time    // when that last changed

	// limited has, by kind, those who subscribe to more tracks than they are sent. No other
	// endpoint's selection depends on the speakers.
	limited [Video + 1]map[*endpoint]bool
}

// SetCircle moves the participant to a breakout group. Its subscriptions end, and so do those of others
// to its tracks. It then subscribes to the new group's tracks, which use the slots that it has.
func (e *Endpoint) SetCircle(ctx context.Context, name string) error {
	return e.do(ctx, func(e *endpoint) error {
		if e.group.name == name {
			return nil
		}
		for _, p := range e.conf.tracks {
			e.setSubscribed(p, false)
		}
		e.group.removeLimited(e)
		affected := e.changeGroup(name)
		if e.data != nil {
			e.data.SetCircle(name)
		}
		e.conf.updateSubscribers(e.shard, append(affected, e)...)
		return nil
	})
}

// changeGroup ends the subscriptions to the participant's tracks, and returns those who had any.
func (o *publisher) changeGroup(name string) []*endpoint {
	affected := map[*endpoint]bool{}
	for _, p := range o.publications {
		for _, e := range p.listSubscribers() {
			e.setSubscribed(p, false)
			affected[e] = true
		}
	}
	o.leaveGroup()
	o.joinGroup(name)
	for _, p := range o.publications {
		o.conf.tap(p) // a recorded track belongs to one group
	}
	return slices.Collect(maps.Keys(affected))
}

func (o *publisher) joinGroup(name string) {
	c := o.conf
	if c.groups[name] == nil {
		c.groups[name] = &breakoutGroup{name: name, limited: [...]map[*endpoint]bool{Audio: {}, Video: {}}}
	}
	o.group, c.speakers[o.speakerID] = c.groups[name], o
	o.group.members++
}

func (o *publisher) leaveGroup() {
	g := o.group
	g.detector.Remove(o.speakerID)
	g.loudest, g.recent = deleteValue(g.loudest, o), deleteValue(g.recent, o)
	if g.members--; g.members == 0 {
		delete(o.conf.groups, g.name)
	}
}

// updateLimited records whether the speakers decide which tracks of a kind e gets.
func (g *breakoutGroup) updateLimited(e *endpoint, k Kind) {
	if e.subscription.available[k] > e.getLimit(k) {
		g.limited[k][e] = true
	} else {
		delete(g.limited[k], e)
	}
}

func (g *breakoutGroup) removeLimited(e *endpoint) {
	delete(g.limited[Audio], e)
	delete(g.limited[Video], e)
}

// updateLoudest takes the detector's ranking, and reports whether it has changed.
func (g *breakoutGroup) updateLoudest(speakers map[uint64]*publisher) bool {
	ids := g.detector.Heard(make([]uint64, 0, 32))
	if slices.EqualFunc(ids, g.loudest, func(id uint64, o *publisher) bool { return o.speakerID == id }) {
		return false
	}
	g.loudest = g.loudest[:0]
	for _, id := range ids {
		g.loudest = append(g.loudest, speakers[id])
	}
	return true
}

// updateRecent puts the active speaker, who may be nil, first. It reports whether the order has changed.
func (g *breakoutGroup) updateRecent(active *publisher, now mono.Time) bool {
	if active == nil || len(g.recent) > 0 && (g.recent[0] == active || now.Sub(g.recentAt) < speakerHold) {
		return false
	}
	g.recent, g.recentAt = slices.Insert(deleteValue(g.recent, active), 0, active), now
	return true
}
