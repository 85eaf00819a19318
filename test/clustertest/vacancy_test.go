//go:build linux

package clustertest

import (
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The meeting's node fails while its only participant reloads the page.
func TestReloadDuringATakeover(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{TOML: "recording.enabled = true"})
	m := openMeeting(t, cluster)
	join := func(hostToken, pass string) (*client.Client, error) {
		return client.Join(must.Context(t), client.Config{
			URL: cluster.URL, TLS: cluster.TLS, Room: m.Room, HostToken: hostToken, Pass: pass, Name: "Ann", Publish: []client.Publication{{Source: wire.Microphone}}, Plaintext: true,
		})
	}
	first := must.Get(join(m.HostToken, ""))(t)
	must.Succeed(t, first.SetDoor(must.Context(t), wire.Door{Locked: true}), first.Leave(must.Context(t)))
	host := must.Get(join("", first.Pass()))(t)
	must.Succeed(t, host.Connected(must.Context(t)), host.StartRecording(must.Context(t)))
	must.Get(host.Chat(must.Context(t), "the agenda"))(t)
	owner := m.waitUntilProtected()
	must.Succeed(t, host.Close())
	must.WaitFor(t, "the end of the session", func() bool { return readMetric(t, owner, "sotto_signaling_sessions") == 0 })
	time.Sleep(time.Second) // for the checkpoint; without it, the standby ends the session itself
	must.Succeed(t, owner.Kill())

	var back *client.Client
	must.Eventually(t, func() (err error) {
		back, err = join("", host.Pass())
		return err
	})
	defer back.Close()
	if lines, err := back.History(must.Context(t)); err != nil || len(lines) != 1 || !back.Recording().Active {
		t.Errorf("chat %+v (%v), recording %+v", lines, err, back.Recording())
	}
	if _, err := join("", first.Pass()); !errors.Is(err, &wire.Error{Code: wire.RoomLocked}) {
		t.Errorf("a copy of the first rejoin token: %v", err)
	}
}
