package phonetest

import (
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
)

func readSIPTrace(t *testing.T, a *siptest.Appliance, args ...string) string {
	t.Helper()
	return must.Get(a.Ctl(t.Context(), append([]string{"sip", "trace"}, args...)...))(t)
}

// C13: the trace covers every gateway, and has nothing with which to hear or take over a call.
func TestTrace(t *testing.T) {
	const key = "c2VjcmV0IHNlY3JldCBzZWNyZXQgc2VjcmV0IDEy"
	a := siptest.StartAppliance(t, "")
	m := a.NewMeeting(t)
	call := a.NewScript(t, m.Code, "tls")
	answer := call.Expect(t, 200, "INVITE", strings.Replace(call.SDP("crypto:1 AES_CM_128_HMAC_SHA1_80 inline:"+key), "AVP", "SAVP", 1))
	call.Ack(t, "")
	call.Press(t, "7")
	call.Expect(t, 200, "BYE", "")
	other := &siptest.Appliance{SIP: a.AddGateway(t, `name = "other"`).SIP}
	other.NewScript(t, "nobody", "tcp").Expect(t, 404, "INVITE", "")

	text := readSIPTrace(t, a, answer.Header.Get("Call-ID")) + readSIPTrace(t, a)
	checkContains(t, text, "INVITE sip:[meeting-code]@", "over tls", "AES_CM_128_HMAC_SHA1_80 [masked]", "BYE sip:", "404 Not Found: not a meeting code")
	_, tag, _ := strings.Cut(answer.Header.Get("To"), "tag=")
	for _, secret := range []string{m.Code, key, regexp.MustCompile(`inline:(.{20})`).FindStringSubmatch(answer.Body)[1], tag, "Signal"} {
		if strings.Contains(text+a.Output(), secret) {
			t.Errorf("the trace or the log has %q:\n%s", secret, text)
		}
	}
	for _, filter := range []string{"--failed", "--limit=1", "--search=NOBODY", "--gateway=other"} {
		if list := readSIPTrace(t, a, filter); strings.Count(list, "INVITE") != 1 || !strings.Contains(list, "404") {
			t.Errorf("%s:\n%s", filter, list)
		}
	}
	for _, arg := range []string{"unknown", "--limit=-1"} {
		if _, err := a.Ctl(t.Context(), "sip", "trace", arg); err == nil {
			t.Errorf("%s is accepted", arg)
		}
	}
}

// sipsak cannot answer a SHA-256 challenge, and a carrier refuses the trunk's password.
func TestFailedRegistrationsAreExplained(t *testing.T) {
	t.Parallel()
	a := startAppliance(t, "")
	putAccount(t, a, store.Account{Username: "desk", Password: password})
	carrier := siptest.StartProxy(t, siptest.CarrierAddress, siptest.Certificate{}, strictCarrier)
	putTrunk(t, a, store.Trunk{Name: "carrier", Address: carrier.Address, Username: "acme", Password: "wrong", Register: true})
	if output, err := runSipsak(t, "-U -x 600 -u desk -a "+password+" -s sip:desk@"+a.SIP); err == nil {
		t.Fatalf("sipsak has registered:\n%s", output)
	}
	phone := a.NewScript(t, "desk", "udp") // gives up silently, as Twinkle does
	phone.From = "desk"
	phone.Expect(t, 401, "REGISTER", "")
	must.WaitFor(t, "the account and the cause in the log", func() bool {
		return regexp.MustCompile(`challenge not answered.*desk.*allowMd5`).MatchString(a.Output())
	})
	a.AwaitOutput(t, "trunk registration failed")
	checkContains(t, readSIPTrace(t, a, "--failed", "--method=register"), "desk", "acme", "401 Unauthorized")
}

// TR8: linphone verifies the host of Contact before it holds, resumes or hangs up.
func TestLinphoneReachesTheContactOverTLS(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	phone := siptest.StartLinphone(t, siptest.LinphoneConfig{Codec: "PCMU", Encryption: "srtp", Certificate: a.Certificate})
	phone.Command(t, "call sip:"+m.Code+"@"+strings.Replace(a.SIPTLS, "127.0.0.1", "localhost", 1)+";transport=tls")
	checkTwoWayAudio(t, host, phone.Heard())
	phone.Command(t, "pause")
	awaitLiveCall(t, a, "held")
	phone.AwaitOutput(t, "is now paused")
	phone.Command(t, "resume")
	live := awaitLiveCall(t, a, "meeting")
	phone.Command(t, "terminate")
	awaitCDR(t, a, m.Room, withReason("hung up"))
	text := readSIPTrace(t, a, live.ID)
	checkContains(t, text, "Contact: <sip:localhost:", "BYE sip:localhost:")
}
