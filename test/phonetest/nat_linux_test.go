package phonetest

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// natLab is a gateway, and an office behind a NAT.
type natLab struct {
	*siptest.Appliance
	office *siptest.Office
}

func startNATLab(t *testing.T) natLab {
	t.Helper()
	suite.Require(t, suite.SIP)
	l := natLab{office: siptest.StartOffice(t), Appliance: siptest.StartWithoutGateway(t)}
	l.office.StartGateway(t, l.Appliance)
	return l
}

// officePhone is a softphone that answers calls by itself.
type officePhone struct {
	number string // by which a host calls it
	uri    string // of a user, as a format
	// command takes the commands of baresip.
	command     func(t testing.TB, command, params string)
	checkAudio  func(*siptest.Host) // in both directions
	awaitHangUp func(calls int)
}

const secureURI = "sip:%s@" + siptest.GatewayName + ";transport=tls"

func (l natLab) startBaresip(t *testing.T, cfg siptest.PhoneConfig, uri string) officePhone {
	cfg.Office, cfg.Register, cfg.AutoAnswer, cfg.Echo = l.office, true, true, true
	p := siptest.StartPhone(t, cfg)
	return officePhone{
		number: cfg.User, uri: uri,
		command: func(t testing.TB, command, params string) {
			if p.Command(t, command, params); command == "resume" {
				p.RestoreEcho(t)
			}
		},
		checkAudio: func(host *siptest.Host) {
			t.Helper()
			host.Heard(host.AwaitTelephones(t, 1)[0].ID).AwaitTones(t, hostTone, nil)
		},
		awaitHangUp: func(calls int) {
			for range calls {
				p.AwaitEvent(t, "CALL_CLOSED")
			}
		},
	}
}

func (l natLab) registerBaresip(t *testing.T, account store.Account, transport, encryption string) officePhone {
	account.Password, account.AllowMD5 = password, true
	putAccount(t, l.Appliance, account)
	return l.startBaresip(t, siptest.PhoneConfig{
		User: account.Username, Password: password, Domain: siptest.GatewayName, Transport: transport, Certificate: l.Certificate, Encryption: encryption,
	}, secureURI)
}

func (l natLab) registerLinphone(t *testing.T, account store.Account, encryption string, mandatory bool) officePhone {
	account.Password = password
	putAccount(t, l.Appliance, account)
	p := siptest.StartLinphone(t, siptest.LinphoneConfig{
		Office: l.office, User: account.Username, Password: password, Codec: "G722", Encryption: encryption, Mandatory: mandatory, Certificate: l.Certificate,
	})
	awaitRegistrations(t, l.Appliance, account.Username, 1)
	translate := strings.NewReplacer("dial", "call", "hold", "pause", "hangup", "terminate").Replace
	return officePhone{
		number: account.Username, uri: secureURI,
		command: func(t testing.TB, command, params string) {
			p.Command(t, strings.TrimSpace(translate(command)+" "+params))
		},
		checkAudio: func(host *siptest.Host) {
			t.Helper()
			checkTwoWayAudio(t, host, p.Heard())
		},
		awaitHangUp: func(calls int) {
			must.WaitFor(t, "linphone's calls to end", func() bool { return strings.Count(p.Output(), " ended") >= calls })
		},
	}
}

func callOfficePhone(t *testing.T, host *siptest.Host, p officePhone) {
	t.Helper()
	call, state := host.Dial(t, p.number), wire.CallRinging
	for state == wire.CallRinging {
		state = host.AwaitCall(t, call)
	}
	if state != wire.CallAnswered {
		t.Fatalf("the call is %s", state)
	}
}

// exercisePhone takes a phone through an incoming and an outgoing call with hold, and through a
// transfer to another phone, which the gateway then hangs up.
func (l natLab) exercisePhone(t *testing.T, p, other officePhone) {
	a, m := l.Appliance, l.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	checkCall := func(p officePhone) store.LiveCall {
		t.Helper()
		call := awaitLiveCall(t, a, "meeting")
		if call.Signaling.Transport != "tls" || !strings.HasPrefix(call.Media.SRTP, "sdes ") || !strings.HasPrefix(call.Signaling.Peer, l.office.PublicAddress+":") {
			t.Fatalf("the call does not use TLS and SRTP through the NAT: %+v", call)
		}
		p.checkAudio(host)
		return call
	}
	expectEnd := func(call store.LiveCall, reason string) {
		t.Helper()
		if c := awaitCDR(t, a, m.Room, func(c store.CDR) bool { return c.ID == call.ID }); c.Reason != reason {
			t.Fatalf("CDR: %+v", c)
		}
	}
	dialIn := func() { p.command(t, "dial", fmt.Sprintf(p.uri, m.Code)) }
	for _, connect := range []func(){dialIn, func() { callOfficePhone(t, host, p) }} {
		connect()
		checkCall(p)
		p.command(t, "hold", "")
		awaitLiveCall(t, a, "held")
		awaitCheckpoint() // the phone completes its re-INVITE, and the audio in flight is played
		p.command(t, "resume", "")
		call := checkCall(p)
		p.command(t, "hangup", "")
		expectEnd(call, "hung up")
		host.AwaitTelephones(t, 0)
	}

	dialIn()
	call, transferor := checkCall(p), host.AwaitTelephones(t, 1)[0]
	p.command(t, "transfer", fmt.Sprintf(p.uri, other.number))
	expectEnd(call, "transferred")
	p.awaitHangUp(3)
	must.WaitFor(t, "the target to replace the caller", func() bool { return host.AwaitTelephones(t, 1)[0].ID != transferor.ID })
	a.CallAdmin(t, http.MethodDelete, "sip/calls/"+checkCall(other).ID, nil, nil)
	other.awaitHangUp(1)
}

func newSecureAccount(name string) store.Account {
	return store.Account{Username: name, RequireTLS: new(true), SRTP: store.SRTPRequired}
}

// C13, TR8: the certificate has only host names.
func TestLinphoneBehindNAT(t *testing.T) {
	l := startNATLab(t)
	l.exercisePhone(t, l.registerLinphone(t, newSecureAccount("desk"), "srtp", true), l.registerLinphone(t, newSecureAccount("room"), "srtp", true))
}

// Rows C13 and TR8.
func TestBaresipBehindNAT(t *testing.T) {
	l := startNATLab(t)
	l.exercisePhone(t, l.registerBaresip(t, newSecureAccount("desk"), "tls", "srtp-mand"), l.registerBaresip(t, newSecureAccount("room"), "tls", "srtp-mand"))
}

// C13, TR8: Kamailio with rtpengine is a trunk.
func TestPBXBehindNAT(t *testing.T) {
	l := startNATLab(t)
	l.office.StartPBX(t, l.Certificate)
	trunk := store.Trunk{
		Name: "pbx", Address: siptest.PBXName + ":5061", Transport: "tls", CA: readFile(t, l.Certificate.CertFile), ClientName: siptest.PBXName,
		Networks: []netip.Prefix{netip.MustParsePrefix(l.office.PublicAddress + "/32")}, AllowTransfer: true,
	}
	trunk.Latching = "on"
	putTrunk(t, l.Appliance, trunk)
	allowDialOut(t, l.Appliance, "pbx")
	start := func(number string) officePhone {
		return l.startBaresip(t, siptest.PhoneConfig{User: number, Domain: siptest.PBXAddress}, "sip:%s@"+siptest.PBXAddress)
	}
	l.exercisePhone(t, start(callerNumber), start("+14155550144"))
}

// TR8: a phone on TLS is called with SRTP if it supports that, and otherwise without.
func TestDialedPhonesBehindNAT(t *testing.T) {
	l := startNATLab(t)
	host := l.JoinAsHost(t, l.NewMeeting(t), "")
	for _, c := range []struct{ name, accountSRTP, encryption, keying string }{
		{"linphone-mandatory", "", "srtp", "sdes"},
		{"linphone-optional", "", "srtp", "sdes"},
		{"linphone-mandatory-2", store.SRTPOptional, "srtp", "sdes"},
		{"linphone-mandatory-dtls", "", "dtls", "dtls"},
		{"baresip-optional", "", "srtp", "sdes"},
		{"baresip-dtls", "", "dtls_srtp", "dtls"},
		{"baresip-plain", "", "", ""},
		{"baresip-udp", "", "", ""},
		{"baresip-udp-dtls", store.SRTPRequired, "dtls_srtp", "dtls"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var p officePhone
			if account := (store.Account{Username: c.name, SRTP: c.accountSRTP}); strings.HasPrefix(c.name, "linphone") {
				p = l.registerLinphone(t, account, c.encryption, strings.Contains(c.name, "mandatory"))
			} else if strings.Contains(c.name, "udp") {
				p = l.registerBaresip(t, account, "udp", c.encryption)
			} else {
				p = l.registerBaresip(t, account, "tls", c.encryption)
			}
			host.AwaitTelephones(t, 0)
			callOfficePhone(t, host, p)
			call := awaitLiveCall(t, l.Appliance, "meeting")
			defer l.CallAdmin(t, http.MethodDelete, "sip/calls/"+call.ID, nil, nil)
			if keying, _, _ := strings.Cut(call.Media.SRTP, " "); keying != c.keying {
				t.Fatalf("media: %+v", call.Media)
			}
			p.checkAudio(host)
		})
	}
}
