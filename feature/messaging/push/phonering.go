package push

import (
	"cmp"
	"context"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
)

// RingPhone announces a telephone call, as a call without a space. It does not block.
func (r *Ringer) RingPhone(account string, started time.Time, readState func(context.Context) (string, error)) {
	ring := func(ctx context.Context) error {
		devices, err := r.selectAccountDevices(ctx, account)
		if err != nil {
			return err
		}
		call := wire.CallState{Sequence: started.UnixMilli(), Parties: []wire.CallParty{{Account: account, State: wire.PartyRinging}}}
		return r.followCall(ctx, call, devices, func() ([]wire.CallParty, error) {
			state, err := readState(ctx)
			if state == phoneline.Answered {
				state = wire.PartyJoined
			}
			return []wire.CallParty{{Account: account, State: cmp.Or(state, wire.PartyMissed)}}, err
		})
	}
	select {
	case r.pending <- ring:
	default:
		r.service.dropped.Add(1)
	}
}

// CanRing reports whether RingPhone would notify any device.
func (r *Ringer) CanRing(ctx context.Context, account string) (bool, error) {
	devices, err := r.selectAccountDevices(ctx, account)
	return len(devices) > 0, err
}
