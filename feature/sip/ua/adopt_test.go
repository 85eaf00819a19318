package ua

import (
	"crypto/tls"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"
)

var adoptedPhone = netip.MustParseAddrPort("127.0.0.9:5060")

func TestTLSOnlyAgentAdoptsOnlyTLSBindings(t *testing.T) {
	a, err := Listen(Config{TLSListen: "127.0.0.1:0", Certificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return testCertificate(), nil }})
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	for _, transport := range []Transport{UDP, TCP, TLS} {
		a.Registrar().Adopt(Binding{
			User: string(transport), Contact: "sip:phone.test", Peer: Peer{Transport: transport, Addr: adoptedPhone}, Expires: time.Now().Add(time.Hour),
		})
	}
	a.registrar.maintainBindings(time.Now())
	if got := a.Bindings(""); len(got) != 1 || got[0].Peer.Transport != TLS {
		t.Errorf("bindings: %+v", got)
	}
	if err := a.transports.write(flow{Peer: Peer{Transport: UDP, Addr: adoptedPhone}}, nil); !errors.Is(err, errUDPDisabled) {
		t.Errorf("writing a datagram: %v", err)
	}
}

func TestAdoptedBindingKeepsOnlyAddressesOfThisHost(t *testing.T) {
	a := startAgent(t, Config{Listen: "0.0.0.0:0"})
	for local, kept := range map[string]bool{"127.0.0.7": true, "198.19.255.7": false} {
		peer := Peer{Transport: TCP, Addr: adoptedPhone, Local: netip.MustParseAddr(local)}
		a.Registrar().Adopt(Binding{User: local, Contact: "sip:phone.test", Peer: peer, Expires: time.Now().Add(time.Hour)})
		if got := a.Bindings(local); len(got) != 1 || (got[0].Peer.Local == peer.Local) != kept {
			t.Errorf("registered at %s: %+v", local, got)
		}
	}
}

func TestBindingsOnConnectionsAreShort(t *testing.T) {
	for transport, want := range map[Transport]string{UDP: ";expires=3600", TCP: ";expires=60", TLS: ";expires=60"} {
		p := connectPeer(t, startAgent(t, Config{Accounts: lookUpAlice(MD5)}), transport)
		credentials := authorize(t, p.request("REGISTER", 401, toAlice), "alice", "secret", 1)
		if got := p.request("REGISTER", 200, toAlice, credentials, "Expires: 99999").Get("Contact"); !strings.HasSuffix(got, want) {
			t.Errorf("%s: Contact %q, want %s", transport, got, want)
		}
	}
}
