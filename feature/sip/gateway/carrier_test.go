package gateway

import (
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestRegistrarOutlastsRefusedRefresh(t *testing.T) {
	for expires, want := range map[string]bool{"3600": true, "1": false} {
		conn := must.Get(net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))(t)
		defer conn.Close()
		must.Succeed(t, conn.SetDeadline(time.Now().Add(must.Timeout)))
		respond := func(cseq uint32, status int, name, value string) {
			for data := make([]byte, 4096); ; {
				size, source, err := conn.ReadFromUDPAddrPort(data)
				must.Succeed(t, err)
				if req, err := sipmsg.Parse(data[:size]); err == nil && req.CSeq == cseq {
					res := sipmsg.NewResponse(req, source, status, "carrier")
					res.Add(name, value)
					must.Get(conn.WriteToUDPAddrPort(res.Marshal(), source))(t)
					return
				}
			}
		}
		settings := &store.Snapshot{Trunks: []store.Trunk{{Address: conn.LocalAddr().String(), Transport: "udp", Username: "office", Register: true}}}
		trunks, agent := newTrunkSet(settings, nil, slog.New(slog.DiscardHandler)), must.Get(ua.Listen(ua.Config{Listen: "127.0.0.1:0"}))(t)
		defer trunks.close()
		defer agent.Close()
		trunks.apply(settings, agent)
		respond(1, 200, "Expires", expires)
		trunks.refreshRegistrations()
		respond(2, 503, "Retry-After", "3600")
		invite := &ua.Invite{Peer: ua.Peer{Addr: conn.LocalAddr().(*net.UDPAddr).AddrPort()}}
		must.WaitFor(t, fmt.Sprint("the carrier is recognized: ", want), func() bool {
			return trunks.statuses()[0].Error != "" && (trunks.identify(invite, settings) != nil) == want
		})
	}
}

func TestWithheldCallerID(t *testing.T) {
	const number = "+12125550201"
	for _, tt := range []struct{ username, header, from, identity string }{
		{"office", store.IdentityNone, "anonymous", "{P-Asserted-Identity <sip:" + number},
		{"1234567t0", store.IdentityPreferred, "1234567t0", "{P-Preferred-Identity <sip:" + number},
		{"2125550100", store.IdentityAsserted, "anonymous", "{P-Asserted-Identity <sip:" + number},
		{"", store.IdentityRemoteParty, "anonymous", "screen=yes;privacy=full}"},
	} {
		trunk := store.Trunk{Address: "carrier.test", Username: tt.username}
		trunk.IdentityHeader, trunk.Headers = tt.header, []string{"privacy: none"}
		options := newTrunkSet(new(store.Snapshot), nil, nil).newDialOptions(trunk, "1", number)
		withholdCallerID(&options, trunk, number, "US")
		if options.From.User != tt.from || options.ContactUser != tt.from || len(options.Headers) != 2 ||
			!strings.Contains(fmt.Sprint(options.Headers[0]), tt.identity) || options.Headers[1] != (ua.Header{Name: "Privacy", Value: "id"}) {
			t.Errorf("%+v: got %+v", tt, options)
		}
	}
}

func TestEmergencyCallerID(t *testing.T) {
	const number = "+12125550201"
	for _, tt := range []struct{ fromUser, fromDomain, header, want string }{
		{"", "", "privacy: id", number + "@ []"},
		{"Anonymous", "anonymous.invalid", "P-Asserted-Identity: <sip:anonymous@x>", number + "@ []"},
		{"", "", "Remote-Party-ID: <sip:1@x>;Privacy=full;screen=yes", number + "@ [{Remote-Party-ID <sip:1@x>;privacy=off;screen=yes}]"},
		{"acme", "x", "X-Token: 1", "acme@x [{X-Token 1} {P-Asserted-Identity <sip:" + number + "@x>}]"},
		{"acme", "x", "P-Asserted-Identity: <sip:acme@x>", "acme@x [{P-Asserted-Identity <sip:acme@x>} {P-Preferred-Identity <sip:" + number + "@x>}]"},
	} {
		stored := store.Trunk{Address: "carrier.test"}
		stored.FromUser, stored.FromDomain, stored.Headers = tt.fromUser, tt.fromDomain, []string{tt.header}
		trunk := removePrivacySettings(stored, "US")
		options := newTrunkSet(new(store.Snapshot), nil, nil).newDialOptions(trunk, "911", number)
		ensureCallerID(&options, trunk, number)
		if got := fmt.Sprint(options.From.User, "@", options.From.Host, " ", options.Headers); got != tt.want || stored.Headers[0] != tt.header {
			t.Errorf("%+v: got %s, and stored %v", tt, got, stored.Headers)
		}
	}
}
