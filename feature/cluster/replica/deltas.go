package replica

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/feature/cluster/delta"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
)

const (
	// minBaseBytes is the smallest checkpoint that both nodes keep for a delta, which would save little on less.
	minBaseBytes = 16 << 10
	// keepsBase is the Detail of a reply to a checkpoint: the next one may be a delta from it.
	keepsBase = "base"
)

// sendCopy sends a kindCopy request to the hot standby, as a delta if the standby has kept the last one.
func (o *owner) sendCopy(ctx context.Context, request message, checkpoint Checkpoint) (reply *message, err error) {
	t := o.term
	var next delta.Base
	if len(t.base.Bytes()) > 0 {
		next = delta.NewBase(request.Data, checkpoint.Parts())
		changes := request
		changes.Kind, changes.Data = kindDelta, delta.Encode(&t.base, &next)
		reply, err = o.callStandby(ctx, t.standby, changes)
		bufpool.Put(changes.Data)
		t.base.Wipe()
	}
	if err == nil && (reply == nil || reply.Status == statusGap) {
		reply, err = o.callStandby(ctx, t.standby, request)
	}
	switch {
	case err != nil || reply.Status != statusOK || reply.Detail != keepsBase:
		next.Wipe()
	case len(next.Bytes()) > 0:
		t.base = next
	default:
		t.base = delta.NewBase(request.Data, checkpoint.Parts())
	}
	return reply, err
}

func (o *owner) callStandby(ctx context.Context, f *follower, request message) (*message, error) {
	reply, err := f.conn.call(ctx, request)
	if err != nil {
		return nil, err
	}
	o.m.counters.checkpoints.Add(1)
	o.m.counters.checkpointBytes.Add(int64(len(request.Data)))
	if request.Kind == kindDelta {
		o.m.counters.deltas.Add(1)
	}
	return reply, nil
}

// applyCopy executes a kindCopy or kindDelta request of the standby's term.
func (ss *standbys) applyCopy(ctx context.Context, s *standby, m *message) *message {
	t := s.term
	var next delta.Base
	var err error
	if m.Kind == kindDelta {
		next, err = delta.Apply(&t.base, m.Data, maxFrameBytes)
		m.Kind, m.Data = kindCopy, next.Bytes()
	} else if len(m.Data) >= minBaseBytes {
		next = delta.NewBase(m.Data, nil)
	}
	if t.base.Wipe(); err != nil {
		if ss.m.counters.gaps.Add(1); !errors.Is(err, delta.ErrOtherBase) {
			ss.m.counters.malformed.Add(1)
		}
		return replyWith(statusGap)
	}
	reply := ss.apply(ctx, s, m)
	if reply.Status == statusOK && len(next.Bytes()) >= minBaseBytes {
		t.base, reply.Detail = next, keepsBase
	} else {
		next.Wipe()
	}
	return reply
}
