package federation

import (
	"context"
	"fmt"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// ring asks a guest appliance to push a call. The event of a call does not say that it is new.
type ring struct {
	membership
	Sequence int64 `json:"sequence"`
}

// Ring tells the peers which of their accounts a new call rings. It does not block.
func (s *Service) Ring(call wire.CallState) {
	for _, party := range call.Parties {
		if p := s.peers[wire.DomainOf(party.Account)]; p != nil && party.State == wire.PartyRinging {
			p.backlog.add(itemBytes, func(b *batch) { b.Rings = append(b.Rings, ring{membership{party.Account, call.Space}, call.Sequence}) })
		}
	}
}

func (s *Service) receiveRings(ctx context.Context, p *peer, rings []ring) error {
	for _, r := range rings {
		switch home, _, err := s.findHome(ctx, r.membership); {
		case err != nil && !hasCode(err, wire.CodeForbidden):
			return err
		case err != nil || home != p || r.Sequence <= 0:
			s.refusedEvents.Add(1)
		case s.OnRing != nil:
			s.OnRing(r.Account, r.Space, r.Sequence)
		}
	}
	return nil
}

// FetchSpace returns a foreign space of a local account, as its home describes it.
func (s *Service) FetchSpace(ctx context.Context, account, space string) (state wire.Space, err error) {
	err = s.askHome(ctx, membership{account, space}, "", &state)
	return state, err
}

// FetchCall returns a call in a foreign space of a local account, as its home describes it.
func (s *Service) FetchCall(ctx context.Context, account, space string, sequence int64) (call wire.CallState, err error) {
	err = s.askHome(ctx, membership{account, space}, fmt.Sprintf("/calls/%d", sequence), &call)
	return call, err
}

func (s *Service) askHome(ctx context.Context, m membership, path string, out any) error {
	p, _, err := s.findHome(ctx, m)
	if err != nil {
		return err
	} else if p == nil {
		return wire.Errorf(wire.CodeNotFound, "no such space")
	}
	return p.call(ctx, http.MethodGet, "/spaces/"+m.Space+path, m.Account, nil, out)
}
