//go:build linux

package phonetest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
)

func expectCall(t *testing.T, host *siptest.Host, call string, want wire.CallState) {
	t.Helper()
	if got := host.AwaitCall(t, call); got != want {
		t.Fatalf("the call is %s, want %s", got, want)
	}
}

// ringPhone has the host dial a number, and waits until the phone rings.
func ringPhone(t *testing.T, host *siptest.Host, number string, phone *siptest.Phone) (call string) {
	t.Helper()
	call = host.Dial(t, number)
	expectCall(t, host, call, wire.CallRinging)
	phone.AwaitEvent(t, "CALL_INCOMING")
	return call
}

// answerPhone has the host dial a number, and the phone answer.
func answerPhone(t *testing.T, host *siptest.Host, number string, phone *siptest.Phone) wire.Participant {
	t.Helper()
	call := ringPhone(t, host, number, phone)
	phone.Command(t, "accept", "")
	expectCall(t, host, call, wire.CallAnswered)
	return checkTwoWayAudio(t, host, phone.Heard())
}

// A11, C13: a host calls a telephone through Kamailio, which demands a password.
func TestDialOut(t *testing.T) {
	a := startAppliance(t, "")
	carrier := siptest.StartCarrier(t, siptest.CarrierConfig{Certificate: a.Certificate, Password: password})
	trunk := store.Trunk{Name: "carrier", Address: carrier.Address, Username: "sotto", Password: password, CallerID: dialInNumber}
	putTrunk(t, a, trunk)
	// Nothing listens at the first trunk, and without keepalives the gateway finds out only by calling.
	dead := fmt.Sprintf("%s:%d", siptest.CarrierAddress, siptest.FreePort(t))
	putTrunk(t, a, store.Trunk{Name: "dead", Address: dead, Transport: "tcp", KeepaliveSeconds: -1})
	allowDialOut(t, a, "dead", "carrier")
	phone := siptest.StartPhone(t, siptest.PhoneConfig{Domain: carrier.Address, Register: true})

	run := func(name string, want store.CDR, test func(*testing.T, *siptest.Host)) {
		t.Run(name, func(t *testing.T) {
			m := a.NewMeeting(t)
			host := a.JoinAsHost(t, m, "")
			test(t, host)
			host.AwaitTelephones(t, 0)
			c, answered := awaitCDR(t, a, m.Room, nil), want.Status == 200
			if c.Direction != store.Outbound || c.Trunk != "carrier" || c.Signaling.TrunkTries != 2 || c.From != dialInNumber ||
				c.To != want.To || c.Status != want.Status || c.EndedBy != want.EndedBy || c.User == "" || c.CallID == "" ||
				c.AnsweredAt.IsZero() == answered || (c.BillSeconds > 0) != answered || c.EndedAt.Before(c.StartedAt) ||
				answered && (c.RingingAt.Before(c.StartedAt) || c.AnsweredAt.Before(c.RingingAt) || c.Media.PacketsReceived == 0) {
				t.Errorf("CDR: %+v", c)
			}
		})
	}
	run("the phone hangs up", store.CDR{To: callerNumber, Status: 200, EndedBy: "phone"}, func(t *testing.T, host *siptest.Host) {
		must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true, Locked: true}))
		if callee := answerPhone(t, host, "(415) 555-0123", phone); callee.Name != "•••• 0123" {
			t.Errorf("the callee is listed as %q", callee.Name)
		}
		phone.Command(t, "hangup", "")
		phone.AwaitEvent(t, "CALL_CLOSED")
	})
	run("the host hangs up", store.CDR{To: callerNumber, Status: 200, EndedBy: "host"}, func(t *testing.T, host *siptest.Host) {
		must.Succeed(t, host.Remove(t.Context(), answerPhone(t, host, callerNumber, phone).ID))
		phone.AwaitEvent(t, "CALL_CLOSED")
	})
	run("the host cancels", store.CDR{To: callerNumber, Status: 487, EndedBy: "host"}, func(t *testing.T, host *siptest.Host) {
		call := ringPhone(t, host, callerNumber, phone)
		must.Succeed(t, client.CancelDialOut(t.Context(), host.Client, call))
		expectCall(t, host, call, wire.CallCanceled)
		phone.AwaitEvent(t, "CALL_CLOSED")
	})
	run("busy", store.CDR{To: siptest.BusyNumber, Status: 486, EndedBy: "phone"}, func(t *testing.T, host *siptest.Host) {
		expectCall(t, host, host.Dial(t, siptest.BusyNumber), wire.CallBusy)
	})

	carrier = siptest.StartCarrier(t, siptest.CarrierConfig{Host: "127.0.0.1", Certificate: a.Certificate, Password: password})
	trunk.Address, trunk.Transport, trunk.CA = siptest.NameLoopback(carrier.TLSAddress), "tls", readFile(t, a.Certificate.CertFile)
	for i, tt := range []struct{ keying, encryption string }{{"sdes", "srtp-mand"}, {"dtls", "dtls_srtp"}} {
		trunk.Keying = tt.keying
		putTrunk(t, a, trunk)
		number := fmt.Sprintf("+1415555015%d", i)
		run("TLS with "+tt.keying, store.CDR{To: number, Status: 200, EndedBy: "phone"}, func(t *testing.T, host *siptest.Host) {
			phone := siptest.StartPhone(t, siptest.PhoneConfig{
				User: number, Domain: carrier.TLSAddress, Register: true, Transport: "tls", Encryption: tt.encryption, Certificate: a.Certificate, Codec: "G722",
			})
			answerPhone(t, host, number, phone)
			if call := awaitLiveCall(t, a, "meeting"); !strings.HasPrefix(call.Media.SRTP, tt.keying) || call.Signaling.TLS == "" {
				t.Errorf("call: %+v", call)
			}
			phone.Command(t, "hangup", "")
			phone.AwaitEvent(t, "CALL_CLOSED")
		})
	}
}

// A11, FR1: a premium number and a burst of calls are blocked, and each raises an alert.
func TestFraudIsBlockedAndReported(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var webhooks []string
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		webhooks = append(webhooks, string(body))
	}))
	defer receiver.Close()
	awaitWebhook := func(event, text string) {
		t.Helper()
		must.WaitFor(t, "the webhook "+event+" with "+text, func() bool {
			mu.Lock()
			defer mu.Unlock()
			return slices.ContainsFunc(webhooks, func(body string) bool { return strings.Contains(body, event) && strings.Contains(body, text) })
		})
	}
	a := startAppliance(t, fmt.Sprintf("[webhooks]\nurls = [%q]\n", receiver.URL))
	carrier := siptest.StartCarrier(t, siptest.CarrierConfig{})
	putTrunk(t, a, store.Trunk{Name: "carrier", Address: carrier.Address})
	allowDialOut(t, a, "carrier")

	const premium = "+19005550100"
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	expectCall(t, host, host.Dial(t, "12"), wire.CallInvalidNumber)
	expectCall(t, host, host.Dial(t, premium), wire.CallNotAllowed)
	awaitWebhook("sip.fraud.alert", premium)
	awaitWebhook("sip.call.ended", premium)
	awaitCDR(t, a, m.Room, func(c store.CDR) bool { return c.To == premium && c.Status == 403 })

	m = a.NewMeeting(t)
	host = a.JoinAsHost(t, m, "")
	burst := store.DefaultPolicy().BurstCalls
	for range burst {
		expectCall(t, host, host.Dial(t, siptest.BusyNumber), wire.CallBusy)
	}
	expectCall(t, host, host.Dial(t, siptest.BusyNumber), wire.CallNotAllowed)
	expectCall(t, host, host.Dial(t, callerNumber), wire.CallNotAllowed)
	awaitWebhook("sip.fraud.alert", "burst")
	if got := strings.Count(carrier.Output(), "carrier: INVITE"); got < burst || strings.Contains(carrier.Output(), premium) || strings.Contains(carrier.Output(), callerNumber) {
		t.Errorf("the carrier got:\n%s", carrier.Output())
	}
}

// Requirement C13.
func TestDeskPhonesAndTransfer(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	phones := map[string]*siptest.Phone{}
	for _, user := range []string{"desk", "room"} {
		putAccount(t, a, store.Account{Username: user, Password: password, DisplayName: "The " + user, AllowMD5: true})
		phones[user] = siptest.StartPhone(t, siptest.PhoneConfig{User: user, Domain: a.SIP, Password: password, Register: true})
	}
	desk, room := phones["desk"], phones["room"]

	desk.CallRefused(t, "sip:+19005550100@"+a.SIP, 404)
	desk.Call(t, m.URI)
	if caller := checkTwoWayAudio(t, host, desk.Heard()); caller.Name != "The desk" {
		t.Errorf("the caller is listed as %q", caller.Name)
	}

	// An account can hand the meeting to another account, and not to a number.
	desk.Command(t, "transfer", "sip:"+callerNumber+"@"+a.SIP)
	desk.AwaitOutput(t, "SIP/2.0 603")
	// baresip gives up a call that it cannot transfer.
	host.AwaitTelephones(t, 0)
	desk.Call(t, m.URI)
	awaitLiveCall(t, a, "meeting")
	desk.Command(t, "transfer", "sip:room@"+a.SIP)
	room.AwaitEvent(t, "CALL_INCOMING")
	room.Command(t, "accept", "")
	desk.AwaitEvent(t, "CALL_CLOSED")
	awaitCDR(t, a, m.Room, withReason("transferred"))
	must.WaitFor(t, "the room to replace the desk", func() bool { return host.AwaitTelephones(t, 1)[0].Name == "The room" })
	checkTwoWayAudio(t, host, room.Heard())
	room.Command(t, "hangup", "")
	room.AwaitEvent(t, "CALL_CLOSED")
	host.AwaitTelephones(t, 0)

	answerPhone(t, host, "desk", desk)

	// The administrator sends the desk phone on to another telephone.
	outside := siptest.StartPhone(t, siptest.PhoneConfig{User: "outside", Tone: 700, AutoAnswer: true})
	target := map[string]string{"target": "sip:outside@" + outside.Address}
	a.CallAdmin(t, http.MethodPost, "sip/calls/"+awaitLiveCall(t, a, "meeting").ID+"/transfer", target, nil)
	host.AwaitTelephones(t, 0)
	outside.Heard().AwaitTones(t, phoneTone, hostTone)

	a.CallAdmin(t, http.MethodDelete, "sip/accounts/room", nil, nil)
	must.WaitFor(t, "the deleted account's contact to go", func() bool { return a.Metric(t, "sotto_sip_registrar_bindings") == 1 })
}

func TestTrunkTransfersToNumber(t *testing.T) {
	a := startAppliance(t, "")
	carrier := siptest.StartCarrier(t, siptest.CarrierConfig{Gateway: a.SIP})
	trunk := store.Trunk{Name: "carrier", Address: carrier.Address, Networks: carrierNetworks}
	putTrunk(t, a, trunk)
	allowDialOut(t, a, "carrier")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	const number = "+14155550144"
	target := siptest.StartPhone(t, siptest.PhoneConfig{User: number, Domain: carrier.Address, Register: true, AutoAnswer: true})
	transfer := func(to, outcome string) {
		t.Helper()
		phone := siptest.StartPhone(t, siptest.PhoneConfig{Tone: 700})
		phone.Call(t, "sip:"+m.Code+"@"+carrier.Address)
		call := awaitLiveCall(t, a, "meeting")
		phone.Command(t, "transfer", "sip:"+to+"@"+carrier.Address)
		phone.AwaitOutput(t, outcome)
		awaitCDR(t, a, m.Room, func(c store.CDR) bool { return c.ID == call.ID })
	}
	transfer(number, "transfer failed: 603")
	trunk.AllowTransfer = true
	putTrunk(t, a, trunk)
	transfer("+19005550100", "transfer failed: 403")
	transfer(number, "message/sipfrag")
	must.WaitFor(t, "the target to replace the caller", func() bool { return host.AwaitTelephones(t, 1)[0].Name == "•••• 0144" })
	checkTwoWayAudio(t, host, target.Heard())
	if call := awaitLiveCall(t, a, "meeting"); call.User != "trunk:carrier" {
		t.Errorf("call: %+v", call)
	}
}
