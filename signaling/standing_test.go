package signaling

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func (c *client) stand(s wire.Standing) {
	c.w.t.Helper()
	if ok := must[*wire.SubscribeOK](c, &wire.Subscribe{Tracks: []string{}, Standing: &s}); ok.Standing != (s.Audio || s.Video) {
		c.w.t.Errorf("%+v: confirmed %v", s, ok.Standing)
	}
}

func (c *client) getTrack(i int) string { return c.join.Tracks[i].Track }

func (c *client) expectSubscribed(want ...string) {
	c.w.t.Helper()
	synctest.Wait()
	var got []string
	for _, id := range c.endpoint().Shown() {
		got = append(got, string(id))
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(slices.Compact(got), want) {
		c.w.t.Errorf("subscribed to %v, want %v", got, want)
	}
}

func TestStandingSubscription(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		early, viewer, listener := p.member("Early", false, mic, camera), p.member("Viewer", false), p.member("Listener", false)
		viewer.refused(wire.BadRequest, &wire.Subscribe{Tracks: []string{}, Standing: &wire.Standing{Video: true, View: &wire.DefaultView{Width: -1}}})
		viewer.stand(wire.Standing{Audio: true, Video: true, View: &wire.DefaultView{Width: 320, Height: 180}})
		listener.stand(wire.Standing{Audio: true})
		must[*wire.UnsubscribeOK](viewer, &wire.Unsubscribe{Tracks: []string{early.getTrack(0)}})
		late := p.member("Late", false, mic, camera)
		viewer.expectSubscribed(early.getTrack(1), late.getTrack(0), late.getTrack(1))
		listener.expectSubscribed(early.getTrack(0), late.getTrack(0))

		calls := viewer.endpoint().Calls()
		view := slices.Index(calls, fmt.Sprint("SetViews ", []sfu.View{{Track: sfu.TrackID(late.getTrack(1)), Width: 320, Height: 180}}))
		if view < 0 || !strings.HasPrefix(calls[view+1], "Subscribe") {
			t.Errorf("the default view does not precede the subscription: %q", calls)
		}

		listener.stand(wire.Standing{})
		p.member("Last", false, mic)
		listener.expectSubscribed(early.getTrack(0), late.getTrack(0))
	})
}

func TestStandingSubscriptionFollowsBreakoutRooms(t *testing.T) {
	inBubble(t, nil, func(_ *testing.T, p *nodePair) {
		host, ann, bob := p.member("Host", true, mic), p.member("Ann", false, mic), p.member("Bob", false, mic)
		ann.stand(wire.Standing{Audio: true})
		must[*wire.BreakoutOpenOK](host, plan(0, []*client{ann, bob}))
		outside := p.member("Cy", false, mic)
		ann.expectSubscribed(bob.getTrack(0))
		must[*wire.BreakoutCloseOK](host, &wire.BreakoutClose{})
		ann.expectSubscribed(host.getTrack(0), bob.getTrack(0), outside.getTrack(0))
	})
}

// The checkpoint has a join that was announced, and a subscription that has failed so far.
func TestStandingSubscriptionSurvivesATakeover(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.member("Ann", false)
		ann.stand(wire.Standing{Audio: true})
		p.media.Fail("Subscribe", errors.New("the edge does not answer"))
		bob := p.member("Bob", false, mic)
		ann.expectSubscribed()
		checkpoint := p.replicate()
		p.media.Fail("Subscribe", nil)
		p.failOver(checkpoint)
		ann.expectSubscribed(bob.getTrack(0))

		ann.drain()
		ann.disconnect()
		resumed := p.connect()
		resumed.seq = ann.seq
		if ok := must[*wire.ResumeOK](resumed, ann.resumption(ann.seq)); !ok.Standing {
			t.Error("the resume does not confirm the standing subscription")
		}
		cy := p.member("Cy", false, mic)
		ann.expectSubscribed(bob.getTrack(0), cy.getTrack(0))
	})
}

// The checkpoint is taken while an edge is asked to subscribe, and the owner fails before the edge has the command.
func TestStandingSubscriptionUnderWaySurvivesATakeover(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.member("Ann", false)
		ann.stand(wire.Standing{Audio: true})
		sess := p.svc.room(p.room).member(ann.join.Participant)
		edge := stalledEdge{sess.media.endpoint, make(chan struct{})}
		sess.media.endpoint = edge
		bob := p.member("Bob", false, mic)
		ann.expectSubscribed()
		p.failOver(p.replicate())
		close(edge.fails)
		ann.expectSubscribed(bob.getTrack(0))
	})
}

type stalledEdge struct {
	Endpoint
	fails chan struct{}
}

func (e stalledEdge) Subscribe(_ context.Context, op *roomgate.Operation, _ []sfu.TrackID) error {
	op.Yield(func() { <-e.fails })
	return errors.New("the link to the edge is closed")
}
