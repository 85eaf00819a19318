//go:build linux

package phonetest

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	callerNumber = "+14155550123" // the default of siptest.PhoneConfig
	dialInNumber = "+12125550100"
	password     = "correct-horse-battery"
)

var (
	phoneTone = []int{siptest.PhoneTone}
	hostTone  = []int{siptest.HostTone}

	carrierNetworks = []netip.Prefix{netip.MustParsePrefix(siptest.CarrierAddress + "/32")}
	phoneNetworks   = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}
)

// startAppliance starts the appliance of a test that belongs to the suite.
func startAppliance(t *testing.T, config string) *siptest.Appliance {
	t.Helper()
	suite.Require(t, suite.SIP)
	return siptest.StartAppliance(t, config)
}

func putTrunk(t *testing.T, a *siptest.Appliance, trunk store.Trunk) {
	t.Helper()
	a.CallAdmin(t, http.MethodPut, "sip/trunks/"+trunk.Name, trunk, nil)
}

func putRoute(t *testing.T, a *siptest.Appliance, route store.Route) {
	t.Helper()
	a.CallAdmin(t, http.MethodPut, "sip/routes/"+route.Name, route, nil)
}

// putAccount stores an account that requires only the encryption that it names.
func putAccount(t *testing.T, a *siptest.Appliance, account store.Account) {
	t.Helper()
	account.RequireTLS, account.SRTP = new(account.RequiresTLS()), cmp.Or(account.SRTP, store.SRTPPreferred)
	a.CallAdmin(t, http.MethodPut, "sip/accounts/"+account.Username, account, nil)
}

// allowDialOut routes all numbers to the trunks, and allows calls within the United States.
func allowDialOut(t *testing.T, a *siptest.Appliance, trunks ...string) {
	t.Helper()
	putRoute(t, a, store.Route{Name: "out", Direction: store.Outbound, Number: "+", Trunks: trunks})
	policy := store.DefaultPolicy()
	policy.Region, policy.Countries, policy.AllowPrefixes, policy.DenyPrefixes = "US", []string{"US"}, []string{}, []string{}
	a.CallAdmin(t, http.MethodPut, "sip/policy", policy, nil)
}

func listCDRs(t *testing.T, a *siptest.Appliance) []store.CDR {
	t.Helper()
	var reply struct{ CDRs []store.CDR }
	a.CallAdmin(t, http.MethodGet, "sip/cdrs", nil, &reply)
	return reply.CDRs
}

// awaitCDR returns the newest CDR of a room, or of refused calls if room is empty, that matches.
func awaitCDR(t *testing.T, a *siptest.Appliance, room string, match func(store.CDR) bool) (found store.CDR) {
	t.Helper()
	var all []store.CDR
	defer func() {
		if found.ID == "" {
			t.Logf("CDRs: %+v", all)
		}
	}()
	must.WaitFor(t, "a CDR", func() bool {
		all = listCDRs(t, a)
		i := slices.IndexFunc(all, func(c store.CDR) bool { return c.Room == room && (match == nil || match(c)) })
		if i >= 0 {
			found = all[i]
		}
		return i >= 0
	})
	return found
}

func withReason(reason string) func(store.CDR) bool {
	return func(c store.CDR) bool { return strings.Contains(c.Reason, reason) }
}

// awaitLiveCall waits until the gateway has one call, in the given state.
func awaitLiveCall(t *testing.T, a *siptest.Appliance, state string) store.LiveCall {
	t.Helper()
	var reply struct{ Calls []store.LiveCall }
	must.WaitFor(t, "a call in the state "+state, func() bool {
		reply.Calls = nil // decoding into the old elements would keep their omitted fields
		a.CallAdmin(t, http.MethodGet, "sip/calls", nil, &reply)
		return len(reply.Calls) == 1 && reply.Calls[0].State == state
	})
	return reply.Calls[0]
}

// checkTwoWayAudio waits until the meeting's only telephone and its host hear each other and not
// themselves, and returns the telephone's roster entry.
func checkTwoWayAudio(t *testing.T, host *siptest.Host, phone siptest.Recording) wire.Participant {
	t.Helper()
	caller := host.AwaitTelephones(t, 1)[0]
	host.Heard(caller.ID).AwaitTones(t, phoneTone, hostTone)
	phone.AwaitTones(t, hostTone, phoneTone)
	return caller
}

func checkLogLacks(t *testing.T, a *siptest.Appliance, code string) {
	t.Helper()
	if strings.Contains(strings.ReplaceAll(a.Output(), "-", ""), code) {
		t.Error("the log contains the meeting code")
	}
}
