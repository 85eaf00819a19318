package cascade

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/replica"
	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
	"github.com/sotto-edge/sotto/sfu"
)

// An edge conference is replicated like a meeting of its own, so it implements replica.Meeting. Its
// output is the control stream: the owner gets no report and no acknowledgment that the standby
// lacks, and can therefore resume the stream there.

func (c *edgeConference) startReplication(ctx context.Context) {
	if c.Movable() {
		c.media.replicate(ctx, c)
	}
}

// Room returns the conference's ID, which is no room's.
func (c *edgeConference) Room() string { return c.id }

// Done is closed when the conference has ended or left this node.
func (c *edgeConference) Done() <-chan struct{} { return c.done }

// Movable reports whether the owner would follow the conference to another node.
func (c *edgeConference) Movable() bool { return c.media.replicate != nil }

// Pending is signalled when a checkpoint is due.
func (c *edgeConference) Pending() <-chan struct{} { return c.pending }

// Hold keeps further output back until a checkpoint that covers it is committed.
func (c *edgeConference) Hold() { c.setHolding(true) }

// Release undoes Hold and lifts the lease.
func (c *edgeConference) Release(ctx context.Context) error {
	return c.useConference(func(conference *sfu.Conference) error {
		c.setHolding(false)
		return conference.Release(ctx)
	})
}

func (c *edgeConference) setHolding(on bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.holding = on
	c.stream.setHolding(on)
}

// useConference calls f unless the conference is done, when its ID may already be another one's.
func (c *edgeConference) useConference(f func(*sfu.Conference) error) error {
	c.lifecycle.Lock()
	defer c.lifecycle.Unlock()
	select {
	case <-c.done:
		return nil
	default:
		return f(c.media.Node.Conference(c.id))
	}
}

// SetStandbys sets the nodes whose candidates are offered.
func (c *edgeConference) SetStandbys(ctx context.Context, nodes []node.Info) error {
	return c.useConference(func(conference *sfu.Conference) error { return conference.SetStandbys(ctx, DescribeStandbys(nodes)) })
}

// DescribeStandbys returns the ICE candidates of the given nodes.
func DescribeStandbys(nodes []node.Info) []sfu.StandbyNode {
	standbys := make([]sfu.StandbyNode, len(nodes))
	for i, n := range nodes {
		standbys[i] = sfu.StandbyNode{ID: string(n.ID), Addrs: n.Media}
	}
	return standbys
}

// RefreshStandby restarts ICE for the participants that could not follow the hot standby.
func (c *edgeConference) RefreshStandby(ctx context.Context, unreached []string) (pending int, err error) {
	err = c.useConference(func(conference *sfu.Conference) (err error) {
		pending, err = conference.RefreshStandby(ctx, convertIDs[sfu.ParticipantID](unreached))
		return err
	})
	return pending, err
}

func convertIDs[To, From ~string](ids []From) (converted []To) {
	for _, id := range ids {
		converted = append(converted, To(id))
	}
	return converted
}

// Abandon drops the conference without telling its clients or the owner.
func (c *edgeConference) Abandon() {
	_ = c.useConference(func(conference *sfu.Conference) error {
		c.dropConference(conference)
		return nil
	})
}

func (c *edgeConference) dropConference(conference *sfu.Conference) {
	c.stream.stop(errConferenceGone)
	conference.Abandon()
	close(c.done)
}

// HandoverModes maps each replica.Mode to the SFU's.
var HandoverModes = [...]sfu.HandoverMode{replica.Copy: sfu.Copy, replica.ICEOnly: sfu.ICEOnly, replica.Freeze: sfu.Freeze}

// Export takes a checkpoint between two commands.
func (c *edgeConference) Export(ctx context.Context, mode replica.Mode) (checkpoint replica.Checkpoint, err error) {
	err = c.useConference(func(conference *sfu.Conference) error {
		c.stream.handling.Lock()
		defer c.stream.handling.Unlock()
		if mode == replica.Freeze {
			defer c.dropConference(conference)
		}
		handover, err := conference.Export(ctx, HandoverModes[mode])
		if err != nil {
			return err
		}
		select {
		case state := <-c.exported:
			line, err := json.Marshal(state)
			if err != nil {
				return err
			}
			checkpoint = &edgeCheckpoint{conference: c, stream: c.stream, state: state, line: line, Handover: handover, leased: mode == replica.Copy}
			return c.stream.failure()
		case <-c.media.ctx.Done():
			return c.media.ctx.Err()
		}
	})
	if err == nil && checkpoint == nil {
		err = replica.ErrMeetingGone
	}
	if err != nil {
		return nil, fmt.Errorf("export %s: %w", c.id, err)
	}
	return checkpoint, nil
}

// captureState runs at sfu.EventExported, when the stream has exactly the events that precede the
// media's snapshot.
func (c *edgeConference) captureState() {
	c.mu.Lock()
	defer c.mu.Unlock()
	state := edgeState{
		Conference: c.id, Session: c.session, Moves: c.moves, Stream: c.stream.state(),
		Endpoints: make(map[sfu.ParticipantID]edgeEndpointState, len(c.endpoints)),
	}
	for id, e := range c.endpoints {
		// No owner lacks an offer that its client has answered, and offers are large.
		latest := slices.DeleteFunc(slices.Clone(e.latest), func(event sfu.Event) bool { return event.Offer != nil && event.Offer.Number <= e.answered })
		state.Endpoints[id] = edgeEndpointState{e.answered, latest}
	}
	select {
	case c.exported <- state:
	default:
	}
}

// edgeCheckpoint implements replica.Checkpoint.
type edgeCheckpoint struct {
	sfu.Handover
	conference *edgeConference
	stream     *stream[report, command]
	state      edgeState
	line       []byte // state, encoded
	leased     bool
}

func (k *edgeCheckpoint) Full() []byte { return encodeCheckpoint(k.line, k.Handover) }

func (k *edgeCheckpoint) Parts() []plain.Part {
	parts := []plain.Part{{}}
	for _, p := range k.Handover.Parts {
		parts = append(parts, plain.Part{Start: len(checkpointPrefix) + len(k.line) + 1 + p.Start, Owner: p.Owner})
	}
	return parts
}

func (k *edgeCheckpoint) ICE() []byte {
	line, _ := json.Marshal(edgeState{Conference: k.state.Conference}) // cannot fail for a string
	return encodeCheckpoint(line, k.Handover.ICE())
}

func (k *edgeCheckpoint) Sessions() int { return len(k.state.Endpoints) }

func (k *edgeCheckpoint) Commit(ctx context.Context) error {
	defer bufpool.Put(k.Expose())
	return k.conference.useConference(func(conference *sfu.Conference) error {
		k.stream.commit(k.state.Stream)
		if !k.leased {
			return nil
		}
		return conference.Renew(ctx, k.Handover)
	})
}
