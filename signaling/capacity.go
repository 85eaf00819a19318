package signaling

import (
	"context"
	"sync/atomic"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// overloadReporter is a Media that can be overloaded.
type overloadReporter interface {
	FindOverload(ctx context.Context, conference string, ownerOnly bool) sfu.Overload
}

// FindOverload returns the stage of overload of the node that would serve a new endpoint. A Service
// refuses meetings and joins accordingly. ownerOnly says that the endpoint cannot be on another node.
func (m *NodeMedia) FindOverload(_ context.Context, _ string, ownerOnly bool) sfu.Overload {
	return m.Node.Load().Overload
}

func (m *NodeMedia) findScarceResource() sfu.Resource { return m.Node.Load().Budget.Resource }

// explainOverload names what is short, without the details that only operators should see.
func explainOverload(media overloadReporter) string {
	node, ok := media.(interface{ findScarceResource() sfu.Resource })
	if !ok {
		return ""
	}
	return ": it is short of " + node.findScarceResource().Describe()
}

// overloadRefusals refuses new sessions on an overloaded node, and counts them.
type overloadRefusals struct{ meetings, joins atomic.Int64 }

// checkJoin returns the refusal of a new session, or nil. It must precede the reservation, which can
// end the meeting's encryption. The holder of a rejoin token continues a session and is never refused.
func (o *overloadRefusals) checkJoin(ctx context.Context, r *room, p Principal, ownerOnly bool) *wire.Error {
	media, ok := r.svc.cfg.Media.(overloadReporter)
	if !ok || p.rejoined {
		return nil
	}
	r.mu.Lock()
	starts := len(r.members) == 0
	r.mu.Unlock()
	switch stage := media.FindOverload(ctx, r.id, ownerOnly || starts); {
	case starts && stage >= sfu.OverloadRefusesMeetings:
		o.meetings.Add(1)
		return refuseOverload("the server is overloaded and accepts no new meetings" + explainOverload(media))
	case stage >= sfu.OverloadRefusesJoins:
		o.joins.Add(1)
		return refuseOverload("the server is overloaded and accepts no more participants" + explainOverload(media))
	}
	return nil
}

func refuseOverload(message string) *wire.Error {
	return &wire.Error{Code: wire.Unavailable, Message: message, Hint: "try again later; running meetings continue", RetryAfterMs: 10_000}
}
