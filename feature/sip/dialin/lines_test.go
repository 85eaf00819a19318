package dialin

import (
	"context"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
)

// lineFixture has one prepared call, of Alice, and records what reaches the gateways.
type lineFixture struct {
	gatewaySet
	phoneline.Clients
	dialed []phonelink.DialRequest
}

func (*lineFixture) ClaimLeg(_ context.Context, user, _, id string) (phoneline.Leg, error) {
	if user != "u_alice" {
		return phoneline.Leg{}, phoneline.ErrNoCall
	}
	return phoneline.Leg{ID: id, Number: "202", Beside: "held"}, nil
}

func (f *lineFixture) Dial(_ context.Context, r phonelink.DialRequest, _ func()) error {
	f.dialed = append(f.dialed, r)
	return nil
}

func TestLineNeedsItsUserAndAnEncryptedRoom(t *testing.T) {
	f := new(lineFixture)
	p := &Phones{gateways: f, clients: f}
	for _, c := range []struct {
		account  string
		required bool
		want     phonelink.Reason
	}{
		{"", true, phonelink.NotAllowed},
		{"u_bob", true, phonelink.NoAnswer},
		{"u_alice", false, phonelink.NotAllowed},
		{"u_alice", true, ""},
	} {
		err := p.sendDial(t.Context(), phonelink.DialRequest{Number: "line:call", Account: c.account, Ticket: phonelink.Ticket{Required: c.required}}, nil)
		if phonelink.ReasonOf(err) != c.want {
			t.Errorf("%+v: got %v", c, err)
		}
	}
	if len(f.dialed) != 1 || f.dialed[0].Number != "line:held" || f.dialed[0].Leg.Number != "202" {
		t.Errorf("the gateways got %+v", f.dialed)
	}
}
