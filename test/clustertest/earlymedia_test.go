//go:build linux

package clustertest

import (
	"context"
	"encoding/base64"
	"slices"
	"sync"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// announcingDialer sends the listener's key back as audio, and fails the call once that has been heard.
type announcingDialer struct{ heard chan struct{} }

func (d announcingDialer) Dial(ctx context.Context, r phonelink.DialRequest, _ func()) error {
	r.Audio([]byte(r.ListenerKey))
	select {
	case <-d.heard:
	case <-ctx.Done():
	}
	return &phonelink.Refusal{Reason: phonelink.InvalidNumber, Cause: "unallocated"}
}

// Early media and the cause of a failure reach a host whose meeting is not on the gateway's node.
func TestEarlyMediaCrossesNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{})
	m := openMeeting(t, cluster)
	m.join("other", withoutVideo)
	entry := cluster.Others(m.findOwner())[0]
	link := must.Get(phonelink.New(phonelink.Config{
		URL: entry.URL, TLS: cluster.TLS, Token: phonelink.DeriveToken(must.Get(token.LoadSeed(datadir.Seed(entry.DataDir)))(t)),
	}))(t)
	link.SetDialIn(phonelink.DialIn{DialOut: true})
	dialer := announcingDialer{make(chan struct{})}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = link.Run(t.Context(), phonelink.Handlers{Dialer: dialer}) })
	must.WaitFor(t, "the gateway's link", link.Connected)

	conn, _ := appliancelab.NewClient(nil).JoinRoom(t, entry.URL, m.Room, m.HostToken)
	read := func() wire.ServerFrame {
		_, text, err := conn.Read(must.Context(t))
		must.Succeed(t, err)
		return must.Get(wire.DecodeServer(text))(t)
	}
	id := int64(1)
	ask := func(request wire.Request) (reply wire.Reply) {
		id++
		must.Succeed(t, conn.Write(t.Context(), websocket.MessageText, must.Get(wire.EncodeRequest(id, request))(t)))
		for reply == nil {
			reply = read().Reply
		}
		return reply
	}
	ask(&wire.Dial{Call: "the-call", Number: "2041", ListenerKey: "key"})
	must.WaitFor(t, "the audio", func() bool {
		reply, ok := ask(&wire.ListenDial{Call: "the-call"}).(*wire.ListenDialOK)
		return ok && slices.Contains(reply.Chunks, base64.StdEncoding.EncodeToString([]byte("key")))
	})
	close(dialer.heard)
	var changed *wire.CallChanged
	for changed == nil {
		changed, _ = read().Event.(*wire.CallChanged)
	}
	if changed.State != wire.CallInvalidNumber || changed.Cause != "unallocated" {
		t.Errorf("the call ends with %+v", changed)
	}
}
