package accesstest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// clientNetwork is a client's network, which a test can take away.
type clientNetwork struct {
	mu    sync.Mutex
	down  bool
	conns []net.Conn
}

func (n *clientNetwork) dial(ctx context.Context, network, address string) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.down {
		return nil, errors.New("the network is down")
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err == nil {
		n.conns = append(n.conns, conn)
	}
	return conn, err
}

func (n *clientNetwork) setDown(down bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range n.conns {
		_ = conn.Close()
	}
	n.down, n.conns = down, nil
}

// joinRejoining joins as the guide shows, with a function that signs a new token for each attempt.
func (b appBackEnd) joinRejoining(subject string, network *clientNetwork) *probe.Participant {
	return b.join(client.Config{Rejoin: true, Dial: network.dial, FetchToken: func(context.Context) (string, error) {
		return b.connect(b.node).SignToken(b.Room, wire.TokenRequest{Subject: subject})
	}}, true)
}

func TestOfflineClientDoesNotUndoItsEnd(t *testing.T) {
	t.Parallel()
	node := lab.Start(t, lab.Config{}).Nodes[0]
	b := newAppBackEnd(t, node, "clinic")
	app := b.connect(node)
	for name, happen := range map[string]func(){
		"dropped": func() {},
		"crashed": func() { must.Succeed(t, node.Kill(), node.Start(must.Context(t))) },
		// The client is told to join again, and so never resumes.
		"restarted": func() { must.Succeed(t, node.Stop(), node.Start(must.Context(t))) },
	} {
		var network clientNetwork
		removed, stays := b.joinRejoining(name, &network), b.joinRejoining("stays", &network)
		if name == "restarted" {
			network.mu.Lock()
			network.down = true
			network.mu.Unlock()
		} else {
			network.setDown(true)
		}
		happen()
		must.Get(app.RemoveParticipant(must.Context(t), b.Room, wire.RemoveRequest{Subject: name}))(t)
		network.setDown(false)
		b.awaitRemoval(removed)
		must.WaitFor(t, "the return of the other participant", func() bool { return stays.Stats().Resumes+stays.Stats().Rejoins > 0 })

		network.setDown(true)
		happen()
		must.Succeed(t, app.EndMeeting(must.Context(t), b.Room))
		network.setDown(false)
		must.WaitFor(t, "the end", func() bool { return errors.Is(stays.Err(), client.ErrEnded) })
		if list := must.Get(app.ListParticipants(must.Context(t), b.Room))(t); len(list) != 0 || removed.Stats().Rejoins != 0 {
			t.Errorf("%s: the room has %+v", name, list)
		}
	}
}

func TestPatientRemovedAfterLeavingIsANewcomer(t *testing.T) {
	t.Parallel()
	b := newAppBackEnd(t, lab.Start(t, lab.Config{}).Nodes[0], "clinic")
	app, ctx := b.connect(b.node), must.Context(t)
	host := b.join(client.Config{Token: must.Get(app.SignToken(b.Room, wire.TokenRequest{Role: wire.RoleHost}))(t)}, false)
	must.Succeed(t, host.SetDoor(ctx, wire.Door{Lobby: true}))
	admit := func(subject string) *client.Client {
		cfg, knocks, joined := b.configure(b.signSubject(subject)), len(probe.EventsOf[*wire.Knocked](host)), make(chan *client.Client, 1)
		cfg.Knock = true
		go func() {
			c, _ := client.Join(ctx, cfg) // nil fails the test
			joined <- c
		}()
		must.WaitFor(t, "the knock", func() bool { return len(probe.EventsOf[*wire.Knocked](host)) > knocks })
		must.Succeed(t, host.AdmitAll(ctx))
		c := <-joined
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	first := admit("a")
	pass := first.Pass()
	must.Succeed(t, first.Leave(ctx))
	must.Get(app.RemoveParticipant(ctx, b.Room, wire.RemoveRequest{Subject: "a"}))(t)
	admit("b")
	returning := b.signSubject("a")
	returning.Pass = pass
	b.expectRefusal(wire.InLobby, returning)
	must.Succeed(t, host.SetDoor(ctx, wire.Door{Lobby: true, Locked: true}))
	b.expectRefusal(wire.RoomLocked, returning)
}

func TestRecordingEndsWithItsOwnersMembership(t *testing.T) {
	suite.Require(t, suite.Access)
	a := appliancelab.Start(t, lab.Config{Services: true, TOML: "recording.enabled = true"})
	defer a.SignUpAdministrator(t).Close()
	l := ownerLab{t, a.URL, a.Node, []appliancelab.Client{a.Client}}
	moderator, member, ctx := l.addUser("moderator"), l.addUser("member"), t.Context()
	space := moderator.createSpace(member)
	join := func(u *roomUser, room string) *probe.Participant {
		cfg := client.Config{URL: l.url, Token: u.requestToken(room, ""), Name: u.name, TLS: &tls.Config{InsecureSkipVerify: true}}
		p := must.Get(probe.Join(ctx, probe.Config{Client: cfg, NoVideo: true}))(t)
		t.Cleanup(func() { _ = p.Close() })
		must.Succeed(t, p.Connected(must.Context(t)))
		return p
	}
	for _, leavesFirst := range []bool{false, true} {
		room := member.api.create("/meetings", `{"space":%q,"encryption":"off"}`, space.ID()).Room
		owner, other := join(member, room), join(moderator, room)
		must.Succeed(t, owner.StartRecording(must.Context(t)))
		must.WaitFor(t, "the recording", func() bool { return other.Recording().Active })
		if leavesFirst {
			must.Succeed(t, owner.Leave(must.Context(t)))
			if !join(moderator, room).Recording().Active {
				t.Fatal("the recording has ended because its owner left")
			}
		}
		must.Succeed(t, space.Members().Remove(must.Context(t), member.Account()))
		must.Eventually(t, func() error {
			if events := probe.EventsOf[*wire.Recording](other); !events[len(events)-1].StarterRemoved || other.Recording().Active {
				return fmt.Errorf("the others were told %+v", events[len(events)-1])
			}
			return nil
		})
		must.Succeed(t, space.Members().Add(must.Context(t), member.Account()))
	}
}
