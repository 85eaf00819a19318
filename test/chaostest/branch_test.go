//go:build linux

package chaostest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
)

// A branch is a second site of one node, which its clients reach without the load balancer. Two of them
// are in an encrypted meeting.
type branch struct {
	*lab.Node
	site       *site
	ownerToken string
	guests     []*probe.Participant
}

func startBranch(t *testing.T, s *site) *branch {
	b := &branch{Node: must.Get(s.AddNode(lab.NodeConfig{}))(t), site: s, ownerToken: must.Get(s.OwnerToken())(t)}
	s.configureNode(t, b.Node)
	must.Succeed(t, b.Configure("cluster = {region = 'branch', autonomy_hours = 72}"), b.Join(must.Context(t), s.Nodes[0]))
	must.Succeed(t, lab.JoinServices(must.Context(t), b.Node, s.Nodes[0]))
	s.awaitNodes(t)
	room := must.Get(client.OpenUnguardedMeeting(must.Context(t), b.URL, s.TLS, b.ownerToken))(t).Room
	for _, name := range []string{"third", "fourth"} {
		guest := must.Get(probe.Join(must.Context(t), probe.Config{
			Client: client.Config{URL: b.URL, TLS: s.TLS, Room: room, Name: name, E2EE: client.E2EEPreferred, Rejoin: true}, NoVideo: true,
		}))(t)
		t.Cleanup(func() {
			lab.LogIfFailed(t, name, guest.Log())
			_ = guest.Close()
		})
		b.guests = append(b.guests, guest)
	}
	return b
}

func (b *branch) listFunctions() []*function {
	return []*function{
		{name: "branch media", interval: time.Millisecond, use: b.receiveMedia},
		{name: "branch meeting", interval: 2 * time.Second, use: b.joinNewMeeting},
	}
}

func (b *branch) receiveMedia(ctx context.Context) error {
	since := time.Now()
	run.Sleep(ctx, time.Second)
	return errors.Join(b.guests[0].CheckMedia(1, since), b.guests[1].CheckMedia(1, since))
}

func (b *branch) joinNewMeeting(ctx context.Context) error {
	room, err := client.OpenUnguardedMeeting(ctx, b.URL, b.site.TLS, b.ownerToken)
	if err != nil {
		return err
	}
	c, err := client.Join(ctx, client.Config{URL: b.URL, Plaintext: true, TLS: b.site.TLS, Room: room.Room, HostToken: room.HostToken, Name: "Host"})
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Leave(ctx)
}

// cutBranch drops all packets between a node and the other machines, except those of the clients.
func (s *site) cutBranch(n *lab.Node) error {
	err := s.Partition(n)
	for _, m := range s.servers {
		err = errors.Join(err, n.Filter(fmt.Sprintf("-A INPUT -s %s -j DROP", m.Addr)), m.Filter(fmt.Sprintf("-A INPUT -s %s -j DROP", n.Addr)))
	}
	return err
}

// separateSiteCut takes cut:site out of a list. It runs once and last, because its fourth node would change
// what the other faults test.
func separateSiteCut(all []fault) (others []fault, found bool) {
	others = slices.DeleteFunc(slices.Clone(all), func(f fault) bool { return f.target == "site" })
	return others, len(others) < len(all)
}
