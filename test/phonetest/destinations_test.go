//go:build linux

package phonetest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
)

func setPolicy(t *testing.T, a *siptest.Appliance, settings ...string) {
	t.Helper()
	must.Get(a.Ctl(t.Context(), append([]string{"sip", "policy", "set"}, settings...)...))(t)
}

func expectFailure(t *testing.T, host *siptest.Host, call string, state wire.CallState, cause string) {
	t.Helper()
	if expectCall(t, host, call, state); host.FindCause(call) != cause {
		t.Errorf("the cause is %q, want %q", host.FindCause(call), cause)
	}
}

// startPBX routes the extensions 2000 to 2999 to a scripted server.
func startPBX(t *testing.T, a *siptest.Appliance) *siptest.Callee {
	t.Helper()
	pbx := siptest.NewCallee(t)
	putTrunk(t, a, store.Trunk{Name: "pbx", Address: pbx.Address, TrunkIdentity: store.TrunkIdentity{DialPrefix: "9"}, KeepaliveSeconds: -1})
	putRoute(t, a, store.Route{Name: "office", Direction: store.Outbound, Number: "2XXX", Trunks: []string{"pbx"}})
	awaitDialOut(t, a)
	return pbx
}

func awaitDialOut(t *testing.T, a *siptest.Appliance) {
	t.Helper()
	must.WaitFor(t, "the gateway to offer dial-out", func() bool {
		_, text := appliancelab.NewClient(nil).Send(t, http.MethodGet, a.URL+"/api/v1/dial-in", "")
		return strings.Contains(text, "dialOut")
	})
}

// A11: each failure reaches the host with its own cause.
func TestDialOutCauses(t *testing.T) {
	t.Parallel()
	a := siptest.StartAppliance(t, "")
	putAccount(t, a, store.Account{Username: "desk", Password: password})
	pbx := startPBX(t, a)
	setPolicy(t, a, "denyPostDial=true")
	host := a.JoinAsHost(t, a.NewMeeting(t), "")
	for _, tt := range []struct {
		number string
		status int
		state  wire.CallState
		cause  string
	}{
		{"2041", 302, wire.CallFailed, "redirected"},
		{"2042", 403, wire.CallFailed, "refused"},
		{"2043", 407, wire.CallFailed, "credentials"},
		{"2044", 488, wire.CallFailed, "incompatible"},
		{"2045", 503, wire.CallFailed, "network"},
		{"2046", 408, wire.CallFailed, "unreachable"},
		{"2047", 404, wire.CallInvalidNumber, "unallocated"},
		{"2048", 480, wire.CallNoAnswer, "unavailable"},
		{"2049", 486, wire.CallBusy, ""},
		{"desk", 0, wire.CallNoAnswer, "unregistered"},
		{"Desk", 0, wire.CallNoAnswer, "unregistered"},
		{"dsek", 0, wire.CallInvalidNumber, "unknown-name"},
		{"911", 0, wire.CallNotAllowed, "emergency"},
		{"room@" + pbx.Address, 0, wire.CallNotAllowed, "address-denied"},
		{"2041,,1", 0, wire.CallNotAllowed, "digits-denied"},
		{"2041,,x", 0, wire.CallInvalidNumber, "digits-invalid"},
	} {
		call := host.Dial(t, tt.number)
		if tt.status != 0 {
			if invite := pbx.AwaitInvite(t); !strings.HasPrefix(invite, "INVITE sip:"+tt.number+"@") {
				t.Errorf("the PBX got:\n%s", invite)
			}
			pbx.Respond(t, tt.status, "")
		}
		expectFailure(t, host, call, tt.state, tt.cause)
	}
}

// Digits after a comma are sent as events or tones, and recorded nowhere. The
// policy extends the confirmation to a room that is not guarded.
func TestPostDialDigits(t *testing.T) {
	a := startAppliance(t, "[log]\nlevel = \"debug\"\n")
	pbx := startPBX(t, a)
	setPolicy(t, a, "alwaysConfirm=true")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	const digits = "7711*3055#"
	for _, events := range []bool{true, false} {
		call, line := host.Dial(t, "2041,"+digits), siptest.NewLine(t)
		line.Connect(pbx.AwaitInvite(t))
		pbx.Respond(t, 200, line.SDP(events))
		line.Press("1") // like an echo
		line.Heard().AwaitPrompt(t, "en", prompt.PressOne)
		if got := line.ListEvents(); got+line.Heard().ListKeys() != digits || (got != "") != events {
			t.Errorf("events %q and tones %q", got, line.Heard().ListKeys())
		}
		if len(host.Roster()) != 1 {
			t.Fatal("the callee has joined without pressing 1")
		}
		if events {
			line.Press("2")
			expectCall(t, host, call, wire.CallDeclined)
		} else {
			line.Press("1")
			expectCall(t, host, call, wire.CallAnswered)
			line.Heard().AwaitTones(t, hostTone, nil)
		}
	}
	if c := awaitCDR(t, a, m.Room, nil); c.To != "2041" || strings.Contains(fmt.Sprint(c)+a.Output(), digits) {
		t.Errorf("the digits are in the log or in the CDR %+v", c)
	}
}

// A11: a SIP address is called only as far as the policy allows.
func TestDialSIPAddress(t *testing.T) {
	t.Parallel()
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	phone := siptest.StartPhone(t, siptest.PhoneConfig{User: "room"})
	address := "sip:room@" + phone.Address
	expectDenied := func(address string) {
		t.Helper()
		expectFailure(t, host, host.Dial(t, address), wire.CallNotAllowed, "address-denied")
	}
	setPolicy(t, a, "sipDomains=127.0.0.1,localhost")
	awaitDialOut(t, a)
	expectDenied(address)
	expectDenied(strings.Replace(address, "127.0.0.1", "localhost", 1))

	setPolicy(t, a, "sipNetworks=127.0.0.1")
	expectDenied(m.URI) // the gateway itself
	if callee := answerPhone(t, host, address, phone); callee.Name != "room" {
		t.Errorf("the callee is listed as %q", callee.Name)
	}
	phone.Command(t, "hangup", "")
	awaitCDR(t, a, m.Room, func(c store.CDR) bool { return c.To == address && c.Status == 200 && c.Encrypted })

	strict := siptest.NewCallee(t)
	call := host.Dial(t, "room@"+strict.Address)
	for _, profile := range []string{"RTP/AVP", "RTP/SAVP"} {
		if invite := strict.AwaitInvite(t); !strings.Contains(invite, profile) {
			t.Errorf("want an offer of %s:\n%s", profile, invite)
		}
		strict.Respond(t, 488, "")
	}
	expectFailure(t, host, call, wire.CallFailed, "incompatible")

	putTrunk(t, a, store.Trunk{Name: "carrier", Address: phone.Address, Disabled: true})
	expectDenied(address)
}
