//go:build linux

// Package xmpptest tests the XMPP gateway of the real binary against Prosody and slixmpp.
package xmpptest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/prosodytest"
)

const (
	aliceAddress = "alice@" + prosodytest.Domain
	bobAccount   = "x_bob:40chat.example@xmpp.invalid"
	bobSettings  = "/xmpp/contacts/" + bobAccount
)

// site is an appliance with the user Alice, and an XMPP server with the user Bob.
type site struct {
	*messaginglab.Lab
	t      *testing.T
	server *prosodytest.Server
	alice  *messaging.Client
	bob    *prosodytest.Client
}

// startSite configures the gateway, but gives no consent.
func startSite(t *testing.T, toml string, useTLS bool) *site {
	s := &site{t: t, server: prosodytest.Start(t, "127.0.0.1"), Lab: messaginglab.Start(t, toml)}
	s.alice, s.bob = must.Get(s.SignUp(must.Context(t), "Alice"))(t), s.server.SignIn(prosodytest.Bob)
	s.runCtl("messaging", "settings", "set", "contacts", "external=xmpp.invalid")
	s.configureGateway(append(s.server.ListSettings(useTLS), "mail-domain=mail.example")...)
	return s
}

func (s *site) runCtl(args ...string) { must.Get(s.Ctl(must.Context(s.t), args...))(s.t) }

func (s *site) configureGateway(settings ...string) {
	must.Succeed(s.t, s.ConfigureService(must.Context(s.t), "xmpp", settings...))
}

func (s *site) enableGateway(flags ...string) {
	must.Succeed(s.t, s.ApproveService(must.Context(s.t), "xmpp", flags...))
	s.awaitConnected(true)
}

// callAPI sends a request as Alice.
func callAPI[T any](s *site, method, path string, in any) (out T) {
	t := s.t
	t.Helper()
	r := must.Get(http.NewRequestWithContext(must.Context(t), method, s.URL+wire.BasePath+path, bytes.NewReader(must.Get(json.Marshal(in))(t))))(t)
	r.Header.Set("Content-Type", "application/json")
	response := must.Get(s.alice.Identity().Appliance(s.Transport).RoundTrip(r))(t)
	defer response.Body.Close()
	body := must.Get(io.ReadAll(response.Body))(t)
	if response.StatusCode != http.StatusOK || json.Unmarshal(body, &out) != nil {
		t.Fatalf("%s %s: %s", method, path, body)
	}
	return out
}

// expectNoAddressLookup asks the identity service for Alice on the socket that the appliance uses.
func (s *site) expectNoAddressLookup() {
	t := s.t
	socket := filepath.Join(datadir.IdentitySockets(datadir.Identity(s.DataDir)), datadir.IdentitySocket)
	request := issuer.AddressRequest{Time: time.Now().Unix(), Chain: [][]byte{{0}}, Signature: []byte{0}}
	request.ID, request.Organization, _ = strings.Cut(s.alice.Account(), "@")
	client := http.Client{Transport: unixsock.Transport(socket)}
	response := must.Get(client.Post("http://identity"+issuer.AddressPath, "application/json", bytes.NewReader(must.Get(json.Marshal(request))(t))))(t)
	defer response.Body.Close()
	if response.StatusCode != http.StatusForbidden {
		t.Errorf("the appliance's lookup of an address: %s", response.Status)
	}
}

func (s *site) awaitConnected(want bool) {
	s.t.Helper()
	must.WaitFor(s.t, fmt.Sprint("connected: ", want), func() bool { return callAPI[wire.XMPPGateway](s, http.MethodGet, "/xmpp", nil).Connected == want })
}

func (s *site) awaitFault(text string) {
	s.t.Helper()
	must.Eventually(s.t, func() error {
		if _, body, err := s.Request(s.t.Context(), http.MethodGet, "/admin/v1/health", nil); !strings.Contains(string(body), text) {
			return fmt.Errorf("no fault %q: %s %w", text, body, err)
		}
		return nil
	})
}

func (s *site) openDirect(jid string) *messaging.Space {
	s.t.Helper()
	return must.Get(s.alice.OpenDirect(must.Context(s.t), "xmpp:"+jid))(s.t)
}

func (s *site) sendText(space *messaging.Space, text string) messaging.Message {
	s.t.Helper()
	return must.Get(space.Send(must.Context(s.t), messaging.Draft{Text: text}))(s.t)
}

// awaitText returns the messages of Alice's spaces that contain a text, once there is one.
func (s *site) awaitText(text string) (found []messaging.Message) {
	t := s.t
	t.Helper()
	must.WaitFor(t, "the message "+text, func() bool {
		for _, info := range must.Get(s.alice.Spaces(t.Context()))(t) {
			messages, _, err := must.Get(s.alice.Space(t.Context(), info.ID))(t).History(t.Context(), messaging.Page{Limit: wire.MaxPageSize})
			must.Succeed(t, err)
			found = append(found, slices.DeleteFunc(messages, func(m messaging.Message) bool { return !strings.Contains(m.Text, text) })...)
		}
		return len(found) > 0
	})
	return found
}

// sendRaw has Bob send a chat message with an ID and children to Alice.
func (s *site) sendRaw(id, children string) {
	s.bob.Call("send_raw", "<message type='chat' to='"+aliceAddress+"' id='"+id+"'>"+children+"</message>")
}

func (s *site) expectCount(text string, want int) {
	s.t.Helper()
	if got := strings.Count(s.bob.Output(), text); got != want {
		s.t.Errorf("Bob has received %q %d times, want %d", text, got, want)
	}
}

func awaitPresence(t *testing.T, w *messaging.Watcher, state string) {
	t.Helper()
	for ctx := must.Context(t); ; {
		if e, ok := must.Get(w.Next(ctx))(t).(*messaging.PresenceEvent); ok && e.Account == bobAccount && e.State == state {
			return
		}
	}
}
