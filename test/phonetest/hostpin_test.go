//go:build linux

package phonetest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
)

func requestPIN(t *testing.T, a *siptest.Appliance, m siptest.Meeting, want int, q wire.HostPINRequest) (reply wire.HostPINReply) {
	t.Helper()
	q.HostToken = m.HostToken
	status, text := appliancelab.NewClient(nil).Send(t, http.MethodPost, a.URL+"/api/v1/meetings/"+m.Room+"/host-pin", string(must.Get(json.Marshal(q))(t)))
	if status != want || json.Unmarshal([]byte(text), &reply) != nil {
		t.Fatalf("host PIN: %d %s", status, text)
	}
	return reply
}

func createPIN(t *testing.T, a *siptest.Appliance, m siptest.Meeting) string {
	t.Helper()
	return requestPIN(t, a, m, http.StatusOK, wire.HostPINRequest{Create: true}).PIN
}

func pressAndHear(t *testing.T, s *siptest.Script, keys string, want prompt.Name) {
	t.Helper()
	heard := s.Heard().FromNow()
	s.Press(t, keys)
	heard.AwaitPrompt(t, "en", want)
}

// C13: without end-to-end encryption, a host runs a meeting from a telephone.
func TestHostPINRunsMeeting(t *testing.T) {
	a := startAppliance(t, "media_timeout_seconds = 300\n[log]\nlevel = \"debug\"\n")
	m := a.NewGuardedMeeting(t)
	pin := createPIN(t, a, m)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	must.Succeed(t, client.EncryptionOf(host.Client).SetPolicy(t.Context(), wire.EncryptionOff, false))
	must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true}))
	must.Succeed(t, host.Leave(t.Context()))

	guest, s := dialByScript(t, a, m.Code), dialByScript(t, a, m.Code)
	s.Heard().AwaitPrompt(t, "en", prompt.WaitingRoom)
	pressAndHear(t, s, "*0", prompt.EnterPIN)
	pressAndHear(t, s, pin+"#", prompt.Joined)
	pressAndHear(t, s, "*8", prompt.AllAdmitted)
	guest.Heard().AwaitPrompt(t, "en", prompt.Joined)
	pressAndHear(t, guest, "*5", prompt.NotPermitted)
	pressAndHear(t, s, "*5", prompt.AllMuted)
	guest.Heard().AwaitPrompt(t, "en", prompt.MutedByHost)
	pressAndHear(t, s, "*7", prompt.NowLocked)
	s.Expect(t, 200, "BYE", "")

	s = dialByScript(t, a, m.Code)
	s.Heard().AwaitPrompt(t, "en", prompt.Locked)
	pressAndHear(t, s, "*0"+pin+"#", prompt.Joined)
	pressAndHear(t, s, "*7", prompt.NowUnlocked)
	requestPIN(t, a, m, http.StatusOK, wire.HostPINRequest{Delete: true})
	pressAndHear(t, s, "*7", prompt.NotPermitted)
	checkLogLacks(t, a, pin)
}

// ME7: with end-to-end encryption, the PIN lets nobody in and causes no fallback.
func TestHostPINOpensNoEncryptedMeeting(t *testing.T) {
	a := startAppliance(t, "media_timeout_seconds = 300\n")
	for _, m := range []siptest.Meeting{a.NewGuardedMeeting(t), a.NewMeeting(t)} {
		pin := createPIN(t, a, m)
		host := a.JoinAsHost(t, m, client.E2EEPreferred)
		must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true}))
		s := dialByScript(t, a, m.Code)
		knock := host.AwaitKnock(t).Knock
		pressAndHear(t, s, "*0"+pin+"#", prompt.PINAccepted)
		if len(host.Roster()) != 1 || host.AwaitKnock(t).Knock != knock {
			t.Fatal("the caller has left the waiting room")
		}
		must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, knock))
		s.Heard().AwaitPrompt(t, "en", prompt.Joined)
		pressAndHear(t, s, "*8", prompt.NotPermitted)
		pressAndHear(t, s, "*7", prompt.NowLocked)
		pressAndHear(t, s, "*7", prompt.NotPermitted)
		pressAndHear(t, s, "*5", prompt.AllMuted)
		host.AwaitParticipant(t, host.Participant(), "a muted host", func(p wire.Participant) bool { return p.Tracks[0].Muted })
		expectNoFallback(t, a)

		must.Get(client.ResetLinks(t.Context(), a.URL, appliancelab.InsecureTLS(), m.Room, m.HostToken))(t)
		pressAndHear(t, s, "*5", prompt.NotPermitted)
		pressAndHear(t, s, "*0"+pin+"#", prompt.InvalidPIN)
		requestPIN(t, a, m, http.StatusUnauthorized, wire.HostPINRequest{Create: true})
	}
}

func TestHostPINIsSecretAndGuessLimited(t *testing.T) {
	a := startAppliance(t, "media_timeout_seconds = 300\n")
	m := a.NewGuardedMeeting(t)
	pin, stranger := createPIN(t, a, m), m
	if status := requestPIN(t, a, m, http.StatusOK, wire.HostPINRequest{}); len(pin) != 8 || status.PIN != "" || status.ExpiresAt == 0 {
		t.Errorf("PIN %q, then %+v", pin, status)
	}
	for status, token := range map[int]string{http.StatusUnauthorized: "wrong", http.StatusForbidden: a.NewMeeting(t).HostToken} {
		stranger.HostToken = token
		requestPIN(t, a, stranger, status, wire.HostPINRequest{Create: true})
	}
	guess := func(count int) *siptest.Script {
		s, before := dialByScript(t, a, m.Code), a.Metric(t, "sotto_sip_host_pins_refused_total")
		for i := range count {
			s.Press(t, fmt.Sprintf("*0%c%07d#", pin[0]^1, i))
		}
		must.WaitFor(t, "the refusals", func() bool { return a.Metric(t, "sotto_sip_host_pins_refused_total") == before+float64(count) })
		return s
	}
	pressAndHear(t, guess(3), "*0"+pin+"#", prompt.TooManyAttempts) // the call's limit
	guess(3)
	guess(3)
	pressAndHear(t, guess(0), "*0"+pin+"#", prompt.PINAccepted)
	s := guess(1)
	pressAndHear(t, s, "*0"+pin+"#", prompt.TooManyAttempts) // the room's limit
	pressAndHear(t, s, "*0"+createPIN(t, a, m)+"#", prompt.PINAccepted)
	must.WaitFor(t, "wrong PINs in the activity log", func() bool {
		var entries json.RawMessage
		a.CallAdmin(t, http.MethodGet, "activity", nil, &entries)
		return bytes.Contains(entries, []byte(`"sip.host-pin"`)) && bytes.Contains(entries, []byte(`"wrong-pin"`))
	})
}
