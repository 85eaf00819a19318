package phonetest

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
)

func expectNoFallback(t *testing.T, a *siptest.Appliance) {
	t.Helper()
	if n := a.Metric(t, "sotto_signaling_e2ee_fallbacks_total"); n != 0 {
		t.Errorf("%v fallbacks", n)
	}
}

// ME7: in a guarded room a caller waits for a host although the waiting room is off.
// A phone joins the default meeting, and the meeting stays encrypted.
func TestCallerWaitsInGuardedRoom(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewGuardedMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	phone := siptest.StartPhone(t, siptest.PhoneConfig{})
	phone.Call(t, m.URI)
	phone.Heard().AwaitPrompt(t, "en", prompt.WaitingRoom)
	knock := host.AwaitKnock(t).Knock
	must.Succeed(t, host.AdmitAll(t.Context()))
	must.Succeed(t, host.SetDoor(t.Context(), wire.Door{}))
	if err := host.Admit(t.Context(), knock); err == nil {
		t.Error("the caller was admitted without a decision about the keys")
	}
	must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, knock))
	caller := checkTwoWayAudio(t, host, phone.Heard())
	expectNoFallback(t, a)

	// A caller whose sponsor has left returns to the waiting room when its group ends.
	must.Succeed(t, host.Leave(t.Context()))
	host = a.JoinAsHost(t, m, client.E2EEPreferred)
	knock = host.AwaitKnock(t).Knock
	expectNoFallback(t, a)

	must.Succeed(t, client.AdmitUnencrypted(t.Context(), host.Client, knock))
	if again := checkTwoWayAudio(t, host, phone.Heard()); again.ID == caller.ID || again.Connector != "" {
		t.Errorf("the caller after an admission without keys: %+v", again)
	}
}

// A11: in a guarded room a callee joins only after pressing 1.
func TestCalleeMustPressOne(t *testing.T) {
	a := startAppliance(t, "")
	host := a.JoinAsHost(t, a.NewGuardedMeeting(t), client.E2EEPreferred)
	answer := func(language string) (*siptest.Phone, string) {
		user := "desk-" + language
		putAccount(t, a, store.Account{Username: user, Password: password, AllowMD5: true, Language: language})
		phone := siptest.StartPhone(t, siptest.PhoneConfig{User: user, Password: password, Domain: a.SIP, Register: true})
		call := ringPhone(t, host, user, phone)
		phone.Command(t, "accept", "")
		phone.Heard().AwaitPrompt(t, language, prompt.PressOne)
		return phone, call
	}
	voicemail, unanswered := answer("ja")
	voicemail.Press(t, "3#")
	person, answered := answer("en")
	person.Heard().AwaitTones(t, nil, []int{siptest.HostTone})
	isConnector := func(m client.GroupMember) bool { return m.Connector != "" }
	if status := client.EncryptionOf(host.Client).Status(); len(host.Roster()) != 1 || slices.ContainsFunc(status.Members, isConnector) {
		t.Fatalf("before the key press: roster %+v, group %+v", host.Roster(), status.Members)
	}

	person.Press(t, "1")
	expectCall(t, host, answered, wire.CallAnswered)
	checkTwoWayAudio(t, host, person.Heard())
	expectCall(t, host, unanswered, wire.CallUnconfirmed)
	voicemail.AwaitEvent(t, "CALL_CLOSED")
	host.AwaitTelephones(t, 1)
	expectNoFallback(t, a)
}
