package push

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/calls"
	"github.com/sotto-edge/sotto/feature/messaging/status"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// maxGuestRings bounds the rings that other installations can keep in progress.
const maxGuestRings = 128

var (
	listDevices = Domain.Query(`SELECT device, account, endpoint, public_key, auth, renewed FROM msg_push WHERE account = ? AND renewed > ?`)
	partyStates = []string{wire.PartyRinging, wire.PartyMissed, wire.PartyDeclined, wire.PartyJoined, wire.PartyLeft}
)

// Home reads from the installation that hosts a space, as a local account.
type Home interface {
	FetchSpace(ctx context.Context, account, space string) (wire.Space, error)
	FetchCall(ctx context.Context, account, space string, sequence int64) (wire.CallState, error)
}

// RingGuest announces a call in a space of another installation to a local account. It does not block.
func (r *Ringer) RingGuest(home Home, account, space string, sequence int64) {
	ring := func(ctx context.Context) error {
		defer r.guests.Add(-1)
		return r.ringGuest(ctx, home, account, space, sequence)
	}
	if r.guests.Add(1) <= maxGuestRings {
		select {
		case r.pending <- ring:
			return
		default:
		}
	}
	r.guests.Add(-1)
	r.service.dropped.Add(1)
}

func (r *Ringer) ringGuest(ctx context.Context, home Home, account, space string, sequence int64) error {
	devices, err := r.selectAccountDevices(ctx, account)
	if err != nil || len(devices) == 0 {
		return err
	}
	if state, err := home.FetchSpace(ctx, account, space); err != nil || state.Notify == wire.NotifyNone {
		return err
	}
	ringing, cancel := context.WithTimeout(ctx, calls.RingTime)
	defer cancel()
	call := wire.CallState{Space: space, Sequence: sequence, Parties: []wire.CallParty{{Account: account, State: wire.PartyRinging}}}
	return r.followCall(ctx, call, devices, func() ([]wire.CallParty, error) {
		// A call whose home cannot be reached cannot be answered either, so it is missed.
		if current, err := home.FetchCall(ringing, account, space, sequence); err == nil && slices.Contains(partyStates, findState(current, account)) {
			return current.Parties, nil
		}
		return nil, nil
	})
}

func (r *Ringer) selectAccountDevices(ctx context.Context, account string) (devices []subscription, err error) {
	now := r.service.cfg.Now()
	err = r.service.cfg.Database.View(ctx, func(tx *store.Tx) error {
		silenced, err := status.IsSilenced(tx, account, now)
		if devices = nil; err != nil || silenced {
			return err
		}
		devices, err = store.All(tx, listDevices, []any{account, store.Micros(now.Add(-subscriptionLifetime))}, func(row store.Row) (s subscription, err error) {
			err = row.Scan(&s.device, &s.account, &s.endpoint, &s.publicKey, &s.auth, &s.renewed)
			return s, err
		})
		return err
	})
	return devices, err
}
