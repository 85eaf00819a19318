package dialin

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
)

// SetClients lets web clients place and answer calls. Call it before the node serves.
func (p *Phones) SetClients(clients phoneline.Clients) {
	p.clients = clients
	p.hub.ServeRings(clients)
}

// FindLine implements phoneline.Directory.
func (p *Phones) FindLine(ctx context.Context, user string) (_ phoneline.Line, failures error) {
	for _, gateway := range p.gateways.Gateways() {
		line, err := phonelink.FindLine(ctx, gateway, user)
		if line.Extension != "" {
			return line, nil
		}
		failures = errors.Join(failures, err)
	}
	return phoneline.Line{}, failures
}

// sendDial passes a request to a gateway. One that names a call of the host's own line claims it first.
func (p *Phones) sendDial(ctx context.Context, r phonelink.DialRequest, ringing func()) error {
	if call, ok := strings.CutPrefix(r.Number, phoneline.TargetPrefix); ok {
		if p.clients == nil || r.Account == "" || !r.Ticket.Required {
			return &phonelink.Refusal{Reason: phonelink.NotAllowed}
		}
		leg, err := p.clients.ClaimLeg(ctx, r.Account, r.Domain, call)
		if errors.Is(err, phoneline.ErrNoCall) {
			return phonelink.ErrCallOver
		} else if err != nil {
			return err
		}
		// The number selects the gateway that has the call.
		r.Number, r.Leg = phoneline.TargetPrefix+cmp.Or(leg.Beside, leg.ID), &leg
	}
	return p.gateways.Dial(ctx, r, ringing)
}
