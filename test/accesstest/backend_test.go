//go:build linux

package accesstest

import (
	"bytes"
	"errors"
	"net/http"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/backend"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func (b appBackEnd) connect(node *lab.Node) backend.Application {
	return backend.Application{URL: node.URL, Key: b.formatBearer(), TLS: appliancelab.InsecureTLS()}
}

// createConcurrently requests one name from all nodes at once.
func (b appBackEnd) createConcurrently(nodes []*lab.Node, q wire.MeetingRequest) string {
	rooms, failures := make([]wire.Meeting, 6), make([]error, 6)
	var requests sync.WaitGroup
	for i := range rooms {
		requests.Go(func() { rooms[i], failures[i] = b.connect(nodes[i%len(nodes)]).CreateRoom(must.Context(b.t), q) })
	}
	requests.Wait()
	must.Succeed(b.t, errors.Join(failures...))
	for _, m := range rooms {
		if m.Room != rooms[0].Room {
			b.t.Fatalf("one name has the rooms %s and %s", m.Room, rooms[0].Room)
		}
	}
	return rooms[0].Room
}

func (b appBackEnd) joinWithData(room string, permissions wire.Permissions) *client.Client {
	token := must.Get(b.connect(b.node).SignToken(room, wire.TokenRequest{Permissions: &permissions}))(b.t)
	c := must.Get(client.Join(must.Context(b.t), b.configure(client.Config{Token: token, Data: true})))(b.t)
	b.t.Cleanup(func() { _ = c.Close() })
	return c
}

// exchangeMessage sends until a message arrives, because one can precede the receiver's keys.
func exchangeMessage(t *testing.T, from, to *client.Client, topic string) {
	t.Helper()
	sent, inbox := client.Message{Topic: topic, Payload: bytes.Repeat([]byte{7}, 60_000)}, client.EncryptionOf(to).Messages()
	must.Eventually(t, func() error {
		for len(inbox) > 0 {
			if m := <-inbox; m.Topic == topic && m.From == from.Participant() && bytes.Equal(m.Payload, sent.Payload) {
				return nil
			}
		}
		return errors.Join(errors.New("not received"), client.EncryptionOf(from).Send(must.Context(t), sent))
	})
}

// Row C12: a back end in Go names rooms and signs tokens, whose holders exchange data messages.
func TestGoBackEnd(t *testing.T) {
	nodes := lab.Start(t, lab.Config{}).Nodes
	b, named := newAppBackEnd(t, nodes[0], "clinic"), wire.MeetingRequest{RoomName: "visit/17"}
	room := b.createConcurrently(nodes, named)
	if newAppBackEnd(t, b.node, "school").createConcurrently(nodes, named) == room {
		t.Error("two applications share a name")
	}
	b.post(http.StatusConflict, "", b.formatBearer(), `{"roomName": "visit/17", "lobby": true}`, nil)
	b.post(http.StatusBadRequest, "", b.formatBearer(), `{"roomName": "visit/18", "loby": true}`, nil)
	b.post(http.StatusBadRequest, "", "", `{"roomName": "visit/17"}`, nil)
	b.post(http.StatusBadRequest, "", b.formatBearer(), `{"waitingRoom": true}`, nil)

	data := wire.Permissions{Data: true}
	ann := b.joinWithData(room, data)
	exchangeMessage(t, ann, b.joinWithData(room, data), "encrypted meeting")
	plain := b.configure(client.Config{Token: must.Get(b.connect(b.node).SignToken(room, wire.TokenRequest{}))(t)})
	plain.E2EE = ""
	defer must.Get(client.Join(must.Context(t), plain))(t).Close()
	must.WaitFor(t, "the fallback", func() bool { return client.EncryptionOf(ann).Status().Mode == client.EncryptionFallback })
	exchangeMessage(t, ann, b.joinWithData(room, data), "fallback")

	unencrypted := b.createConcurrently(nodes, wire.MeetingRequest{RoomName: "open", Encryption: wire.EncryptionOff})
	for want, c := range map[error]*client.Client{client.ErrNoData: b.joinWithData(room, wire.Permissions{}), client.ErrNoKey: b.joinWithData(unencrypted, data)} {
		if err := client.EncryptionOf(c).Send(must.Context(t), client.Message{Topic: "note"}); !errors.Is(err, want) {
			t.Errorf("Send: %v, want %v", err, want)
		}
	}
	must.Get(b.node.Ctl(must.Context(t), "conferences", "close", room))(t)
	if b.createConcurrently(nodes, named) == room {
		t.Error("the name still has the closed room")
	}
}

func TestAddressedMessageReachesOnlyItsRecipient(t *testing.T) {
	l := lab.Start(t, lab.Config{})
	b := newAppBackEnd(t, l.Nodes[0], "clinic")
	ctx, data := must.Context(t), wire.Permissions{Data: true}
	ann, ben, cleo := b.joinWithData(b.Room, data), b.joinWithData(b.Room, data), b.joinWithData(b.Room, data)
	readMetric := func(name string) float64 { return must.Get(l.SumMetric(ctx, "sotto_sfu_data_"+name))(t) }
	must.WaitFor(t, "three members", func() bool { return readMetric("members") == 3 })
	for _, to := range []*client.Client{ben, cleo} {
		inbox := client.EncryptionOf(to).Messages()
		must.Eventually(t, func() error {
			return client.EncryptionOf(ann).Send(ctx, client.Message{Topic: "secret", To: to.Participant()})
		})
		must.WaitFor(t, "the message", func() bool { return len(inbox) == 1 })
	}
	must.Succeed(t, ann.Close()) // which flushes
	if sent := readMetric("messages_out_total"); sent != 2 {
		t.Errorf("the server has sent %v messages for two recipients", sent)
	}
}

func TestMessagesReachNewMemberAndSurviveClose(t *testing.T) {
	suite.Require(t, suite.Integration)
	b := newAppBackEnd(t, lab.Start(t, lab.Config{}).Nodes[0], "clinic")
	ctx, data := must.Context(t), wire.Permissions{Data: true}
	ann := b.joinWithData(b.Room, data)
	must.Succeed(t, client.EncryptionOf(ann).Send(ctx, client.Message{Topic: "opens the channel"}))
	greeted := make(chan error, 1)
	go func() {
		for event := range ann.Events() {
			if joined, ok := event.(*wire.Joined); ok {
				greeted <- client.EncryptionOf(ann).Send(ctx, client.Message{Topic: "greeting", To: joined.Participant.ID})
				return
			}
		}
	}()
	inbox := client.EncryptionOf(b.joinWithData(b.Room, data)).Messages()
	must.Succeed(t, <-greeted)
	must.WaitFor(t, "the greeting", func() bool { return len(inbox) == 1 })
	for range 8 {
		must.Succeed(t, client.EncryptionOf(ann).Send(ctx, client.Message{Topic: "scan", Payload: make([]byte, 60_000)}))
	}
	must.Succeed(t, ann.Close())
	must.WaitFor(t, "the queued messages", func() bool { return len(inbox) == 9 })
}

func TestSlowReceiverGetsLaterMessages(t *testing.T) {
	suite.Require(t, suite.Integration)
	b := newAppBackEnd(t, lab.Start(t, lab.Config{}).Nodes[0], "clinic")
	ann, ben := b.joinWithData(b.Room, wire.Permissions{Data: true}), b.joinWithData(b.Room, wire.Permissions{Data: true})
	exchangeMessage(t, ann, ben, "before")
	for ctx, isDropped := must.Context(t), false; !isDropped; {
		select {
		case event := <-ann.Events():
			_, isDropped = event.(*wire.DataClosed)
		default:
			must.Succeed(t, client.EncryptionOf(ann).Send(ctx, client.Message{Topic: "unread", Payload: make([]byte, 60_000)}))
		}
	}
	exchangeMessage(t, ann, ben, "after")
	if alarms := client.EncryptionOf(ben).Status().AlarmCounts; len(alarms) > 0 {
		t.Errorf("alarms: %v", alarms)
	}
	if ann.Close() == nil {
		t.Error("Close has confirmed the messages that the receiver lost")
	}
}

func TestGoBackEndInACluster(t *testing.T) {
	suite.Require(t, suite.Integration)
	cluster := lab.Start(t, lab.Config{Nodes: 3, Cluster: true})
	b, named := newAppBackEnd(t, cluster.Nodes[0], "clinic"), wire.MeetingRequest{RoomName: "visit/17", Encryption: wire.EncryptionRequired}
	room := b.createConcurrently(cluster.Nodes, named)
	b.joinWithData(room, wire.Permissions{})
	owner := must.Get(cluster.FindOwner(must.Context(t), room))(t)
	b.node = cluster.Others(owner)[0]
	ann, ben := b.joinWithData(room, wire.Permissions{Data: true}), b.joinWithData(room, wire.Permissions{Data: true})
	exchangeMessage(t, ann, ben, "before")

	must.Succeed(t, owner.WaitUntilProtected(must.Context(t), 1), owner.Kill())
	must.WaitFor(t, "the resume", func() bool { return ann.Stats().Resumes > 0 })
	exchangeMessage(t, ann, ben, "after")
	if b.createConcurrently(cluster.Others(owner), named) != room {
		t.Error("the name has another room after the failover")
	}
}
