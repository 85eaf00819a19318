package phonetest

import (
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
)

func TestDirectCallsNeedEncryption(t *testing.T) {
	t.Parallel()
	a := siptest.StartWithDefaultAccess(t, "127.0.0.1", "domain = \"127.0.0.1\"\n")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	putAccount(t, a, store.Account{Username: "desk", Password: password})
	for transport, want := range map[string][2]string{
		"udp": {"403 TLS Required", ";transport=tls"}, "tcp": {"403 TLS Required", "directRequireTls"}, "tls": {"488 SRTP Required", "directRequireSrtp"},
	} {
		s := a.NewScript(t, m.Code, transport)
		if r := s.Request(t, "INVITE", s.SDP("sendrecv")); !strings.HasSuffix(r.StartLine, want[0]) || !strings.Contains(r.Header.Get("Reason"), want[1]) {
			t.Fatalf("over %s: %s, Reason %q", transport, r.StartLine, r.Header.Get("Reason"))
		}
	}

	// The address in invitations and the guide's setting are all that a softphone needs.
	must.WaitFor(t, "the address for TLS", func() bool {
		_, body := appliancelab.NewClient(nil).Send(t, http.MethodGet, a.URL+"/api/v1/dial-in", "")
		return strings.Contains(body, `"`+a.SIPTLS+`;transport=tls"`)
	})
	phone := siptest.StartPhone(t, siptest.PhoneConfig{Certificate: a.Certificate, Encryption: "srtp-mand"})
	phone.Call(t, "sip:"+m.Code+"@"+a.SIPTLS+";transport=tls")
	checkTwoWayAudio(t, host, phone.Heard())

	// A new dialog cannot move a call, and with it the keys, off TLS.
	const keys = "a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:testtesttesttesttesttesttesttesttesttest\r\n"
	secure, plain := a.NewScript(t, m.Code, "tls"), a.NewScript(t, m.Code, "udp")
	answer := secure.Expect(t, 200, "INVITE", secure.SDP("sendrecv")+keys)
	secure.Ack(t, "")
	_, tag, _ := strings.Cut(answer.Header.Get("To"), "tag=")
	plain.Expect(t, 403, "INVITE", plain.SDP("sendrecv")+keys, "Replaces: "+answer.Header.Get("Call-ID")+";from-tag=script;to-tag="+tag)

	// A phone whose From names another domain still gets to prove its account.
	desk := a.NewAccountScript(t, "desk", m.Code, "udp")
	desk.FromHost = "pbx.example"
	desk.CallWithPassword(t, 200, password)

	// So does a trunk that only its password identifies.
	putTrunk(t, a, store.Trunk{Name: "carrier", InboundUsername: "carrier", InboundPassword: password})
	trunk := a.NewScript(t, m.Code, "udp")
	trunk.Expect(t, 401, "INVITE", trunk.SDP("sendrecv"))
}

func TestNewAccountsNeedEncryption(t *testing.T) {
	t.Parallel()
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	matchCtl(t, a, "sip accounts set desk passwordFile="+lab.WriteFile(t, "password", password), `(?s)requireTls +true.*srtp +required`)
	a.NewAccountScript(t, "desk", m.Code, "udp").CallWithPassword(t, 403, password)
	a.NewAccountScript(t, "desk", m.Code, "tls").CallWithPassword(t, 488, password)
	for _, remedy := range []string{"requireTls=false", "srtp=preferred"} {
		must.WaitFor(t, "the log to name "+remedy, func() bool { return strings.Contains(a.Output(), remedy) })
	}
	matchCtl(t, a, "sip accounts set desk requireTls=false srtp=preferred", `requireTls +false`)
	a.NewAccountScript(t, "desk", m.Code, "udp").CallWithPassword(t, 200, password)
}

func TestCallsToAddressesNeedEncryption(t *testing.T) {
	certificate := siptest.NewCertificate(t)
	roots := lab.WriteFile(t, filepath.Join(lab.TempDir(t), "roots.pem"), readFile(t, certificate.CertFile))
	must.Succeed(t, os.Chmod(roots, 0o644), os.Chmod(filepath.Dir(roots), 0o755)) // the gateway has a user of its own
	t.Setenv("SSL_CERT_FILE", roots)
	a := siptest.StartWithDefaultAccess(t, "127.0.0.1", "")
	host := a.JoinAsHost(t, a.NewMeeting(t), "")
	setPolicy(t, a, "sipDomains=127.0.0.1", "sipNetworks=127.0.0.1")
	awaitDialOut(t, a)
	phone := siptest.StartPhone(t, siptest.PhoneConfig{User: "room", Transport: "tls", Certificate: certificate, Encryption: "srtp-mand"})
	answerPhone(t, host, fmt.Sprint("room@127.0.0.1:", netip.MustParseAddrPort(phone.Address).Port()+1), phone)
	if call := awaitLiveCall(t, a, "meeting"); !strings.HasPrefix(call.Media.SRTP, "sdes") { // which needs TLS
		t.Errorf("media: %+v", call.Media)
	}

	callee := siptest.NewCallee(t) // it has only UDP
	expectFailure(t, host, host.Dial(t, "room@"+callee.Address), wire.CallFailed, "encryption")
	expectFailure(t, host, host.Dial(t, "room@"+callee.Address+";transport=udp"), wire.CallNotAllowed, "encryption")

	matchCtl(t, a, "sip access set directRequireTls=false", `directRequireTls +false`)
	call := host.Dial(t, "room@"+callee.Address)
	if invite := callee.AwaitInvite(t); !strings.Contains(invite, "RTP/SAVP") {
		t.Errorf("the first offer is not SRTP:\n%s", invite)
	}
	callee.Respond(t, 488, "")
	expectFailure(t, host, call, wire.CallFailed, "encryption")
}
