//go:build linux

package phonetest

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var browserTone = []int{siptest.BrowserTone}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	must.Succeed(t, err)
	return string(text)
}

// A11, C13, TR8: baresip dials a number at Kamailio, enters the code and talks with Chromium.
func TestBaresipThroughCarrierWithBrowser(t *testing.T) {
	a := startAppliance(t, "")
	carrier := siptest.StartCarrier(t, siptest.CarrierConfig{Gateway: a.SIP, GatewayTLS: a.SIPTLS, Certificate: a.Certificate})
	putTrunk(t, a, store.Trunk{Name: "plain", Networks: carrierNetworks})
	putTrunk(t, a, store.Trunk{Name: "secure", Transport: "tls", ClientName: "localhost", CA: readFile(t, a.Certificate.CertFile)})
	putRoute(t, a, store.Route{Name: "main", Direction: store.Inbound, Number: dialInNumber})
	m := a.NewMeeting(t)
	browser := a.JoinInBrowser(t, m)

	for _, tt := range []struct{ codec, transport, encryption, trunk, keying string }{
		{"PCMU", "udp", "", "plain", ""},
		{"PCMA", "tcp", "", "plain", ""},
		{"G722", "udp", "dtls_srtp", "plain", "dtls"},
		{"opus", "udp", "", "plain", ""},
		{"PCMU", "tls", "srtp-mand", "secure", "sdes"},
		{"opus", "tls", "dtls_srtp", "secure", "dtls"},
	} {
		t.Run(strings.TrimSpace(tt.codec+" "+tt.transport+" "+tt.keying), func(t *testing.T) {
			phone := siptest.StartPhone(t, siptest.PhoneConfig{Codec: tt.codec, Transport: tt.transport, Encryption: tt.encryption, Certificate: a.Certificate})
			address := carrier.Address
			if tt.transport == "tls" {
				address = carrier.TLSAddress
			}
			phone.Call(t, "sip:"+dialInNumber+"@"+address+";transport="+tt.transport)
			call := awaitLiveCall(t, a, "keypad")
			phone.Heard().AwaitTones(t, nil, browserTone) // media flows, and not yet the meeting's
			phone.Press(t, m.Code+"#")
			phone.Heard().AwaitTones(t, browserTone, phoneTone)
			browser.AwaitTone(t, "•••• 0123", siptest.PhoneTone)

			a.CallAdmin(t, http.MethodDelete, "sip/calls/"+call.ID, nil, nil)
			phone.AwaitEvent(t, "CALL_CLOSED")
			c := awaitCDR(t, a, m.Room, func(c store.CDR) bool { return c.ID == call.ID })
			keying, _, _ := strings.Cut(c.Media.SRTP, " ")
			if c.Trunk != tt.trunk || c.To != dialInNumber || c.Media.Codec != tt.codec || c.Signaling.Transport != tt.transport ||
				keying != tt.keying || c.CodeAttempts != 1 {
				t.Errorf("CDR: %+v", c)
			}
		})
	}

	// TR8: a TLS trunk requires SRTP.
	phone := siptest.StartPhone(t, siptest.PhoneConfig{Transport: "tls", Certificate: a.Certificate})
	phone.CallRefused(t, "sip:"+dialInNumber+"@"+carrier.TLSAddress+";transport=tls", 488)
}

// C13: linphone calls the gateway directly and talks with Chromium.
func TestLinphoneWithBrowser(t *testing.T) {
	a := startAppliance(t, "")
	suite.RequireTool(t, "linphonec")
	m := a.NewMeeting(t)
	browser := a.JoinInBrowser(t, m)
	talk := func(t *testing.T, phone *siptest.Linphone, codec, keying string) {
		t.Helper()
		call := awaitLiveCall(t, a, "meeting")
		phone.Heard().AwaitTones(t, browserTone, phoneTone)
		browser.AwaitTone(t, "•••• 0177", siptest.PhoneTone)
		phone.Command(t, "terminate")
		c := awaitCDR(t, a, m.Room, func(c store.CDR) bool { return c.ID == call.ID })
		if got, _, _ := strings.Cut(c.Media.SRTP, " "); c.Media.Codec != codec || got != keying || c.EndedBy != "phone" {
			t.Errorf("CDR: %+v", c)
		}
	}
	for _, tt := range []struct{ codec, uri, encryption, keying string }{
		{"PCMU", m.URI, "none", ""},
		{"PCMA", m.URI + ";transport=tcp", "none", ""},
		{"G722", m.URI, "dtls", "dtls"},
		{"opus", "sip:" + m.Code + "@" + siptest.NameLoopback(a.SIPTLS) + ";transport=tls", "srtp", "sdes"},
	} {
		t.Run(tt.codec+" "+tt.encryption, func(t *testing.T) {
			phone := siptest.StartLinphone(t, siptest.LinphoneConfig{Codec: tt.codec, Encryption: tt.encryption, Certificate: a.Certificate})
			phone.Command(t, "call "+tt.uri)
			talk(t, phone, tt.codec, tt.keying)
		})
	}
	t.Run("keypad", func(t *testing.T) {
		putTrunk(t, a, store.Trunk{Name: "lan", Networks: phoneNetworks})
		phone := siptest.StartLinphone(t, siptest.LinphoneConfig{Codec: "PCMU", Encryption: "none", Certificate: a.Certificate})
		phone.Command(t, "call sip:meeting@"+a.SIP)
		awaitLiveCall(t, a, "keypad")
		phone.Heard().AwaitTones(t, nil, browserTone)
		phone.Command(t, m.Code+"#")
		talk(t, phone, "PCMU", "")
	})
}

// Requirement C13.
func TestRegistrationWithCarrier(t *testing.T) {
	a := startAppliance(t, "direct_dial = false\n")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	putRoute(t, a, store.Route{Name: "main", Direction: store.Inbound, Number: dialInNumber, Meeting: m.Code})
	for _, transport := range []string{"udp", "tcp", "tls"} {
		t.Run(transport, func(t *testing.T) {
			config := siptest.CarrierConfig{Certificate: a.Certificate, Password: password, Algorithm: "SHA-256"}
			if transport == "tls" {
				config.Host = "127.0.0.1" // which has a name
			}
			carrier := siptest.StartCarrier(t, config)
			trunk := store.Trunk{Name: "carrier", Address: carrier.Address, Transport: transport, Username: "sotto", Password: "wrong", Register: true}
			phoneConfig := siptest.PhoneConfig{Transport: transport, Certificate: a.Certificate}
			if transport == "tls" {
				trunk.Address, trunk.CA, phoneConfig.Encryption = carrier.TLSAddress, readFile(t, a.Certificate.CertFile), "srtp-mand"
			}
			address := trunk.Address
			trunk.Address = siptest.NameLoopback(address)
			putTrunk(t, a, trunk)
			awaitTrunk(t, a, func(s store.TrunkStatus) bool { return s.State == "up" && !s.Registered && s.Error != "" })
			trunk.Password = password
			putTrunk(t, a, trunk)
			awaitTrunk(t, a, func(s store.TrunkStatus) bool { return s.State == "up" && s.Registered && s.Error == "" })

			phone := siptest.StartPhone(t, phoneConfig)
			phone.Call(t, "sip:"+dialInNumber+"@"+address+";transport="+transport)
			checkTwoWayAudio(t, host, phone.Heard())
			phone.Command(t, "hangup", "")
			c := awaitCDR(t, a, m.Room, func(c store.CDR) bool { return c.Signaling.Transport == transport })
			if c.Trunk != "carrier" || c.To != dialInNumber {
				t.Errorf("CDR: %+v", c)
			}
			host.AwaitTelephones(t, 0)

			registrations := strings.Count(carrier.Output(), "carrier: REGISTER")
			a.CallAdmin(t, http.MethodDelete, "sip/trunks/carrier", nil, nil)
			must.WaitFor(t, "the registration's removal", func() bool { return strings.Count(carrier.Output(), "carrier: REGISTER") > registrations })
		})
	}
}

func awaitTrunk(t *testing.T, a *siptest.Appliance, condition func(store.TrunkStatus) bool) {
	t.Helper()
	var reply struct {
		Gateways []struct{ Trunks []store.TrunkStatus }
	}
	defer func() {
		if t.Failed() {
			t.Logf("status: %+v", reply)
		}
	}()
	must.WaitFor(t, "the trunk's status", func() bool {
		reply.Gateways = nil
		a.CallAdmin(t, http.MethodGet, "sip/gateways", nil, &reply)
		return len(reply.Gateways) == 1 && len(reply.Gateways[0].Trunks) == 1 && condition(reply.Gateways[0].Trunks[0])
	})
}

func TestDigestTrunk(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	putTrunk(t, a, store.Trunk{Name: "pbx", InboundUsername: "pbx", InboundPassword: password, AllowMD5: true})
	putRoute(t, a, store.Route{Name: "main", Direction: store.Inbound, Number: dialInNumber, Meeting: m.Code})
	uri := "sip:" + dialInNumber + "@" + a.SIP
	siptest.StartPhone(t, siptest.PhoneConfig{AuthUser: "pbx", Password: "not-the-password"}).CallRefused(t, uri, 403)

	phone := siptest.StartPhone(t, siptest.PhoneConfig{AuthUser: "pbx", Password: password})
	phone.Call(t, uri)
	checkTwoWayAudio(t, host, phone.Heard())
	if call := awaitLiveCall(t, a, "meeting"); call.Trunk != "pbx" || call.From != callerNumber {
		t.Errorf("call: %+v", call)
	}

	// The password alone does not do once the trunk also has networks.
	putTrunk(t, a, store.Trunk{Name: "pbx", InboundUsername: "pbx", AllowMD5: true, Networks: carrierNetworks})
	siptest.StartPhone(t, siptest.PhoneConfig{AuthUser: "pbx", Password: password}).CallRefused(t, uri, 404)
}
