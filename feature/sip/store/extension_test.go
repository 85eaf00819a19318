package store

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestNumbersDoNotCollide(t *testing.T) {
	ctx, s := t.Context(), openStore(t, filepath.Join(t.TempDir(), "sip.db"))
	save := func(extension, user, number string) error {
		return Extension{Extension: extension, User: user, Number: number, UserState: UserActive}.Save(ctx, s)
	}
	routeIn := func(number string) error {
		return s.PutRoute(ctx, Route{Name: "in", Direction: Inbound, Number: number})
	}
	routeOut := func(number string) error {
		return s.PutRoute(ctx, Route{Name: "out", Direction: Outbound, Number: number, Trunks: []string{"pbx"}})
	}
	emergency := Calling{EmergencyTrunks: []string{"sos"}, EmergencyCallback: "+81312340000", OutsidePrefix: "8"}
	for _, step := range []struct {
		name      string
		got, want error
	}{
		{"trunks", errors.Join(s.PutTrunk(ctx, Trunk{Name: "pbx", Address: "pbx.test"}), s.PutTrunk(ctx, Trunk{Name: "sos", Address: "sos.test"})), nil},
		{"emergency trunk without a region", emergency.Save(ctx, s), ErrConflict},
		{"setup", errors.Join(s.PutPolicy(ctx, Policy{Region: "JP"}), emergency.Save(ctx, s), routeIn("500"), routeOut("3XX")), nil},
		{"extension", save("999", "ann", "03-1234-5678"), nil},
		{"meeting code", save("4829130563", "bob", ""), ErrInvalid},
		{"one digit", save("2", "bob", ""), ErrInvalid},
		{"invalid number", save("202", "bob", "110"), ErrInvalid},
		{"second extension", save("202", "ann", ""), ErrConflict},
		{"another user's number", save("202", "bob", "+81312345678"), ErrConflict},
		{"inbound route", save("500", "bob", ""), ErrConflict},
		{"PBX extension", save("301", "bob", ""), ErrConflict},
		{"emergency number", save("119", "bob", ""), ErrConflict},
		{"emergency number after the prefix", save("8110", "bob", ""), ErrConflict},
		{"later inbound route", routeIn("0312345678"), ErrConflict},
		{"route for an emergency number", routeIn("110"), ErrConflict},
		{"later PBX route", routeOut("9XX"), ErrConflict},
		{"later account", s.PutAccount(ctx, Account{Username: "999", Password: "twelve-letters"}), ErrConflict},
		{"later region", s.PutPolicy(ctx, Policy{Region: "GB"}), ErrConflict},
		{"later emergency number", Calling{EmergencyNumbers: []string{"999"}}.Save(ctx, s), ErrConflict},
		{"deleted emergency trunk", s.DeleteTrunk(ctx, "sos"), ErrConflict},
	} {
		if !errors.Is(step.got, step.want) {
			t.Errorf("%s: got %v, want %v", step.name, step.got, step.want)
		}
	}
	for dialed, want := range map[string]string{"110": "110", "118": "118", "0119": "119", "１１９": "119", "112": "112", "1100": "", "+110": "", "+81110": "110", "184110": "110", "1848110": "110", "0186119": "119", "1911": "", "9": "", "": ""} {
		if got, ok := s.Snapshot().ParseEmergency(dialed); got != want || ok != (want != "") {
			t.Errorf("%q is the emergency number %q, want %q", dialed, got, want)
		}
	}
}

func TestPartnersAreClaimedTogether(t *testing.T) {
	ctx, file := t.Context(), filepath.Join(t.TempDir(), "sip.db")
	first, second := openStore(t, file), openStore(t, file)
	leg := func(id, partner string) Checkpoint {
		return Checkpoint{ID: id, Body: []byte(`{"pair":{"partner":"` + partner + `"}}`)}
	}
	must.Succeed(t, first.RenewLease(ctx, time.Now(), LeaseReleased, []Checkpoint{leg("a1", "a2"), leg("b1", "b2"), leg("a2", "a1"), leg("b2", "b1")}))
	for range 2 {
		claimed := must.Get(second.ClaimCheckpoints(ctx, Lease{Owner: first.owner, State: LeaseReleased}, 1))(t)
		if len(claimed) != 2 || claimed[0].ID[0] != claimed[1].ID[0] {
			t.Fatalf("claimed %+v", claimed)
		}
	}
}
