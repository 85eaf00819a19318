package accesstest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	messagingwire "github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// ownerLab is an installation in which rooms are managed through the first node, and meetings start on
// the last.
type ownerLab struct {
	t     *testing.T
	url   string
	first *lab.Node
	nodes []appliancelab.Client
}

func startOwnerCluster(t *testing.T) ownerLab { return newOwnerCluster(startGrantCluster(t)) }

func newOwnerCluster(s grantScenario) ownerLab {
	return ownerLab{s.t, s.near.public.base, s.near.Node, []appliancelab.Client{s.near.client, s.far.client}}
}

func (l ownerLab) runCtl(args ...string) string {
	l.t.Helper()
	return must.Get(l.first.Ctl(must.Context(l.t), args...))(l.t)
}

// roomUser is an account or, without a Client, a guest or an application.
type roomUser struct {
	*messaging.Client
	lab      ownerLab
	api      grantCaller
	name, id string
}

func (l ownerLab) newGuest() *roomUser {
	return &roomUser{lab: l, name: "guest", api: grantCaller{t: l.t, transport: l.nodes[0].HTTP.Transport, base: l.url + "/api/v1"}}
}

func (l ownerLab) addUser(name string) *roomUser {
	u, code := l.newGuest(), strings.Fields(l.runCtl("users", "invite", name+"@mail.example"))[1]
	u.name = name
	u.connect(func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignUp(ctx, identitywire.SignUp{Email: name + "@mail.example", Name: name, Password: appliancelab.Password, Code: code})
		return err
	})
	return u
}

func (u *roomUser) signIn() {
	u.connect(func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: u.name + "@mail.example", Password: appliancelab.Password})
		return err
	})
}

func (u *roomUser) connect(signIn func(context.Context, *identity.Client) error) {
	t, api := u.lab.t, u.lab.newGuest().api
	c := must.Get(messaging.Connect(must.Context(t), messaging.Config{URL: u.lab.url, Transport: api.transport, SignIn: signIn}))(t)
	t.Cleanup(func() { _ = c.Close() })
	must.Eventually(t, func() error {
		_, err := c.Spaces(t.Context())
		return errors.Join(err, c.KMS().Ping(t.Context()))
	})
	u.Client, u.api = c, api.withAccount(c.Identity())
	u.id, _, _ = strings.Cut(c.Account(), "@")
}

// expect sends a request such as "GET /rooms", and checks its status and a part of its response.
func (u *roomUser) expect(request, body string, status int, part string) string {
	u.lab.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	got, response := u.api.send(method, path, body)
	if got != status || !strings.Contains(response, part) {
		u.lab.t.Fatalf("%s: %s: %d %s, want %d with %q", u.name, request, got, response, status, part)
	}
	return response
}

func (u *roomUser) awaitTokenStatus(room string, want int) {
	u.lab.t.Helper()
	must.WaitFor(u.lab.t, fmt.Sprint("status ", want), func() bool {
		status, _ := u.api.send(http.MethodPost, "/meetings/"+room+"/token", "{}")
		return status == want
	})
}

func (u *roomUser) createSpace(members ...*roomUser) *messaging.Space {
	group := messaging.Group{Title: "Plans", Moderated: true}
	for _, m := range members {
		group.Members = append(group.Members, m.Account())
	}
	return must.Get(u.CreateGroup(must.Context(u.lab.t), group))(u.lab.t)
}

func formatWeeklyMeeting(more string) string {
	return fmt.Sprintf(`{"title":"Weekly","start":%q,"timeZone":"UTC","minutes":30%s}`, time.Now().AddDate(0, 0, 2).Format("2006-01-02T15:04"), more)
}

// scheduleInSpace also lets colleagues skip the lobby, which the space must override.
func (u *roomUser) scheduleInSpace(id string) grantReply {
	created := u.api.create("/schedule", "%s", formatWeeklyMeeting(`,"admitColleagues":true`))
	u.announceMeeting(id, created.Room, http.StatusNoContent)
	return created
}

func (u *roomUser) announceMeeting(id, room string, status int) {
	t, ctx := u.lab.t, must.Context(u.lab.t)
	space := must.Get(u.Space(ctx, id))(t)
	message := must.Get(space.Send(ctx, messaging.Draft{Text: "Weekly"}))(t)
	var state messagingwire.Space
	must.Succeed(t, json.Unmarshal([]byte(u.expect("GET /messaging/spaces/"+id, "", 200, "")), &state))
	uri, _ := kmswire.ParseURI(must.Get(space.Info(ctx))(t).Resource)
	content := messagingwire.Sealed{Key: must.Get(u.KMS().Resource(ctx, uri))(t).Current.String(), Data: []byte("ciphertext")}
	agenda := must.Get(json.Marshal(messagingwire.NewAgenda{Epoch: state.Epoch, Sequence: message.Sequence, Content: content}))(t)
	u.expect("PUT /messaging/calendar/meetings/"+id+"/"+room, string(agenda), status, "")
}

func (l ownerLab) visitRoom(room string) roomVisitor {
	return roomVisitor{l.nodes[len(l.nodes)-1], l.t, l.url, room}
}

func (u *roomUser) requestToken(room, hostToken string) string {
	u.lab.t.Helper()
	return u.api.create("/meetings/"+room+"/token", `{"hostToken":%q}`, hostToken).Token
}

func (u *roomUser) join(want, room, hostToken, pass string) roomSocket {
	u.lab.t.Helper()
	return u.lab.visitRoom(room).joinWith(want, u.requestToken(room, hostToken), pass)
}

// knockAndEnter joins by a host's decision. request is the ID of the host's next request.
func (u *roomUser) knockAndEnter(room string, host roomSocket, request int) roomSocket {
	u.lab.t.Helper()
	waiting := u.lab.visitRoom(room).open("knock.ok", fmt.Sprintf(`"type":"knock","name":"Ann","token":%q`, u.requestToken(room, "")))
	waiting.expect("lobby", string(wire.LobbyWaiting))
	host.request(request, "admit", "")
	return u.join("join.ok", room, "", waiting.expect("lobby", string(wire.LobbyAdmitted)))
}
