package gateway

import (
	"cmp"
	"log/slog"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/auth/id"
)

func TestCDRHoldsNoMeetingCode(t *testing.T) {
	const number = "+16502530000"
	code := id.NewCode()
	in := &incoming{
		g: &Gateway{log: slog.New(slog.DiscardHandler)}, Invite: &ua.Invite{Target: ua.Identity{User: code}, To: ua.Identity{User: number}},
		settings: &store.Snapshot{Routes: []store.Route{{Direction: store.Inbound, Number: number}}},
	}
	if to := in.newCall("").describe().To; to != "meeting-code" {
		t.Errorf("a call whose To header has a route is recorded as to %q", to)
	}
	for user, want := range map[string]string{
		code + "#": "meeting-code", code + ",,12345678": "meeting-code", code + "*012345678": "meeting-code",
		number + "pp1234#": number, "*97": "*97", "3west": "3west",
	} {
		if to := in.formatCalled(user); to != want {
			t.Errorf("%q is recorded as %q", user, to)
		}
	}
	in.settings.Routes[0].Number = code
	if to := in.newCall("").describe().To; to != code {
		t.Errorf("a routed number that looks like a code is recorded as %q", to)
	}
}

func TestCDROfPrefixedNumber(t *testing.T) {
	in := &incoming{party: party{account: "desk"}, settings: &store.Snapshot{
		Policy: store.Policy{Region: "US"}, Calling: store.Calling{OutsidePrefix: "9"},
	}}
	for dialed, want := range map[string]string{
		"919005551234": "+19005551234", "9011442079460123": "+442079460123", "9911": "9911", "201": "201",
		"94829130563": maskedCode, "914829130563": maskedCode, "+14829130563": maskedCode, "0482-913-0563#": maskedCode,
	} {
		if to := in.formatCalled(dialed); to != want {
			t.Errorf("%q is recorded as %q, want %q", dialed, to, want)
		}
	}
}

func TestEmergencyCallGetsNoCodePrompt(t *testing.T) {
	const number = "+16502530000"
	pbx, japan := &store.Trunk{Name: "pbx"}, &store.Trunk{Name: "pbx", Region: "JP"}
	registered := &store.Trunk{Name: "pbx", Register: true, Username: "112"}
	for _, tt := range []struct {
		trunk                 *store.Trunk // nil: an account calls
		target, to, diversion string
		refused               bool
	}{
		{pbx, "911", number, "", true},
		{pbx, "s", "911", "", true},
		{pbx, "", "9911", "", true},
		{pbx, keypadUser, "911", "", true},
		{pbx, "s", "911", number, true},
		{pbx, "s", "s", "911", true},
		{pbx, "s", "urn:service:sos.fire", "", true},
		{pbx, "988", "988", "", true},
		{pbx, "SOS", "SOS", "", true},
		{japan, "110", "110", "", true},
		{registered, "112", "911", "", true},
		{nil, "988", "988", "", true},
		{nil, "sos", "sos", "", true},
		{nil, "s", "911", "", true},

		{pbx, number, "911", "911", false},
		{pbx, "s", number, "911", false},
		{pbx, "110", "110", "", false},
		{pbx, "9988", "9988", "", false},
		{registered, "112", "112", "", false},
		{nil, "8000", "8000", "", false},
	} {
		for _, routes := range [][]store.Route{
			{{Direction: store.Inbound, Number: number}},
			{{Direction: store.Inbound, Number: number}, {Direction: store.Inbound, Number: "*"}},
		} {
			in := &incoming{
				Invite:   &ua.Invite{Target: ua.Identity{User: tt.target}, To: ua.Identity{User: tt.to}, Diversion: ua.Identity{User: tt.diversion}},
				settings: &store.Snapshot{Policy: store.Policy{Region: "US"}, Routes: routes}, party: party{trunk: tt.trunk},
			}
			if strings.HasPrefix(tt.to, "urn:") {
				in.To = ua.Identity{URI: tt.to}
			}
			if tt.trunk == nil {
				in.party.account = "desk"
			}
			if !tt.refused {
				if in.namesEmergencyService(*cmp.Or(tt.trunk, &store.Trunk{})) {
					t.Errorf("%+v is taken for an emergency call", tt)
				}
			} else if to, rejection := in.routeCall(); rejection == nil || rejection.Status != 403 {
				t.Errorf("%+v with %d routes: %+v, %+v", tt, len(routes), to, rejection)
			}
		}
	}
}
