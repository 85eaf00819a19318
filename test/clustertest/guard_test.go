//go:build linux

package clustertest

import (
	"errors"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestGuardAndMinimumHoldOnEveryNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Services: true, Guard: true})
	n1 := cluster.Nodes[0]
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	laptop := newDevice(t, cluster, fetchIdentityRoots(t, cluster, n1), n1).signUp()
	var guarded wire.Meeting
	must.Eventually(t, func() error {
		return laptop.postAsAccount(n1, "/api/v1/meetings", wire.MeetingRequest{Personal: true}, &guarded)
	})
	expectRefusal := func(m *meeting, n *lab.Node, code wire.Code) {
		t.Helper()
		c, err := client.Join(must.Context(t), m.configure("guest", through(n)).Client)
		if err == nil {
			_ = c.Close()
		}
		if !errors.Is(err, &wire.Error{Code: code}) {
			t.Errorf("a guest without encryption joins through %s: %v, want %s", n, err, code)
		}
	}
	m := newMeeting(t, cluster, guarded)
	host := m.join("host", asHost, withE2EE, withoutVideo)
	must.Succeed(t, host.Connected(must.Context(t))) // a DTLS handshake does not survive a takeover
	killProtectedOwner(t, m)
	must.Succeed(t, client.SetGuard(must.Context(t), host.Client, wire.Guard{}))
	var survivors []*lab.Node
	for _, n := range cluster.Nodes {
		if n.Running() {
			survivors = append(survivors, n)
			expectRefusal(m, n, wire.InLobby)
		}
	}

	var idle, running wire.Meeting
	for _, room := range []*wire.Meeting{&idle, &running} {
		must.Eventually(t, func() error {
			return laptop.postAsAccount(survivors[0], "/api/v1/meetings", wire.MeetingRequest{Unguarded: true}, room)
		})
	}
	plain := newMeeting(t, cluster, running).join("plain", withoutVideo)
	ctl(t, survivors[0], "policy", "set", "--minimum-encryption", "required")
	must.WaitFor(t, "the removal of the participant without encryption", func() bool { return errors.Is(plain.Err(), client.ErrRemoved) })
	for _, n := range survivors {
		must.WaitFor(t, "the minimum on "+n.Name, func() bool { return strings.Contains(ctl(t, n, "encryption", idle.Room), "#e2ee=required") })
		expectRefusal(newMeeting(t, cluster, idle), n, wire.Forbidden)
	}
}
