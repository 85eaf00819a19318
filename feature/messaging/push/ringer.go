package push

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/calls"
	"github.com/sotto-edge/sotto/feature/messaging/status"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const maxPendingRings = 256

// Ringer pushes a call to all devices of the members that it rings, and then its outcome.
//
// It polls for the outcome, because a timeout has no event and any node may take the answer. Both
// messages therefore leave one node, in order.
type Ringer struct {
	service *Service
	queue   *queue // apart from that of messages, whose retries would delay a call
	pending chan func(context.Context) error
	guests  atomic.Int64 // rings of other installations in progress
}

// NewRinger returns a Ringer for the subscriptions of a Service.
func NewRinger(s *Service) *Ringer {
	return &Ringer{service: s, queue: newQueue(s.attemptDelivery), pending: make(chan func(context.Context) error, maxPendingRings)}
}

// Ring announces a new call, in place of its card. It does not block.
func (r *Ringer) Ring(call wire.CallState) {
	select {
	case r.pending <- func(ctx context.Context) error { return r.ringMembers(ctx, call) }:
		r.service.DropNotice(call.Space, call.Sequence)
	default:
		r.service.dropped.Add(1)
	}
}

// Run sends push messages until the context ends.
func (r *Ringer) Run(ctx context.Context) error {
	var followers sync.WaitGroup
	defer r.queue.wait()
	defer followers.Wait()
	for {
		select {
		case ring := <-r.pending:
			followers.Go(func() {
				if err := ring(ctx); err != nil && ctx.Err() == nil {
					r.service.dropped.Add(1)
					r.service.warn("push notification of a call failed", "err", err)
				}
			})
		case <-ctx.Done():
			return nil
		}
	}
}

func (r *Ringer) ringMembers(ctx context.Context, call wire.CallState) error {
	cfg := &r.service.cfg
	ringing, err := r.selectDevices(ctx, call)
	if err != nil {
		return err
	}
	return r.followCall(ctx, call, ringing, func() (parties []wire.CallParty, err error) {
		err = cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
			parties, err = calls.ReadParties(tx, call.Space, call.Sequence, cfg.Now())
			return err
		})
		return parties, err
	})
}

func (r *Ringer) followCall(ctx context.Context, call wire.CallState, ringing []subscription, readParties func() ([]wire.CallParty, error)) (err error) {
	for _, to := range ringing {
		r.enqueueState(ctx, to, call)
	}
	for len(ringing) > 0 && run.Sleep(ctx, r.service.cfg.Delay) {
		if call.Parties, err = readParties(); err != nil {
			return err
		}
		var remaining []subscription
		for _, to := range ringing {
			if findState(call, to.account) == wire.PartyRinging {
				remaining = append(remaining, to)
			} else {
				r.enqueueState(ctx, to, call)
			}
		}
		ringing = remaining
	}
	return nil
}

// selectDevices skips the members that have muted the space or do not want to be disturbed.
func (r *Ringer) selectDevices(ctx context.Context, call wire.CallState) (devices []subscription, err error) {
	now := r.service.cfg.Now()
	err = r.service.cfg.Database.View(ctx, func(tx *store.Tx) error {
		devices = nil
		subscribers, err := readSubscribers(tx, call.Space, now)
		if err != nil {
			return err
		}
		for _, to := range subscribers {
			if to.notify == wire.NotifyNone || findState(call, to.account) != wire.PartyRinging {
				continue
			}
			if silenced, err := status.IsSilenced(tx, to.account, now); err != nil {
				return err
			} else if !silenced {
				devices = append(devices, to.subscription)
			}
		}
		return nil
	})
	return devices, err
}

func (r *Ringer) enqueueState(ctx context.Context, to subscription, call wire.CallState) {
	message := wire.PushMessage{Space: call.Space, Sequence: call.Sequence, Call: findState(call, to.account)}
	if !r.queue.add(ctx, delivery{to: to, message: message}) {
		r.service.dropped.Add(1)
	}
}

func findState(call wire.CallState, account string) string {
	if i := slices.IndexFunc(call.Parties, func(p wire.CallParty) bool { return p.Account == account }); i >= 0 {
		return call.Parties[i].State
	}
	return wire.PartyMissed
}
