//go:build linux

package clustertest

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// killProtectedOwner kills the owner of a meeting once it has a standby, and returns the new owner.
func killProtectedOwner(t testing.TB, m *meeting) *lab.Node {
	t.Helper()
	must.Succeed(t, m.waitUntilProtected().Kill())
	successor := m.findOwner()
	if n := readMetric(t, successor, "sotto_cluster_takeovers_total"); n != 1 {
		t.Fatalf("%s owns the meeting after %v takeovers, want 1", successor, n)
	}
	return successor
}

func TestICETCPClientRecovers(t *testing.T) {
	suite.Require(t, suite.Cluster)
	m := openMeeting(t, startCluster(t, lab.Config{}))
	udp := m.join("udp")
	m.join("tcp", func(_ *meeting, cfg *probe.Config) { cfg.Client.TCP = true })
	m.waitForMedia()
	m.waitUntilProtected()
	offers := udp.Offers()
	killProtectedOwner(t, m)
	m.waitForMedia()
	if udp.Offers() != offers {
		t.Errorf("the UDP client got %d offers", udp.Offers()-offers)
	}
}

func TestDataChannelsRecover(t *testing.T) {
	suite.Require(t, suite.Cluster)
	m := startMeeting(t, startCluster(t, lab.Config{}), 2, func(_ *meeting, cfg *probe.Config) {
		cfg.Client.Data, cfg.Client.Rejoin = true, true
	})
	channel := must.Get(m.participants[0].OpenData(must.Context(t), "game", client.DataOptions{}))(t)
	deliver := func(text string) {
		t.Helper()
		must.Eventually(t, func() error {
			err := channel.SendText(text)
			for {
				select {
				case got := <-m.participants[1].Data():
					if got.Label == "game" && string(got.Data) == text {
						return nil
					}
				default:
					return errors.Join(fmt.Errorf("%q has not arrived", text), err)
				}
			}
		})
	}
	deliver("before")
	killProtectedOwner(t, m)
	deliver("after")
	m.waitForMedia()
}

func TestLobbyAndBreakoutsSurvive(t *testing.T) {
	suite.Require(t, suite.Cluster)
	m := openMeeting(t, startCluster(t, lab.Config{}))
	host, ann, ben := m.join("host", asHost), m.join("ann"), m.join("ben")
	m.waitForMedia()
	must.Succeed(t, host.SetDoor(must.Context(t), wire.Door{Lobby: true}))
	must.Succeed(t, host.OpenBreakouts(must.Context(t), 0, wire.BreakoutPlan{Name: "One", Participants: []string{ann.Participant(), ben.Participant()}}))
	guestConfig := m.configure("guest")
	guestConfig.Client.Knock = true
	admitted := make(chan error, 1)
	go func() {
		guest, err := probe.Join(t.Context(), guestConfig)
		if err == nil {
			err = errors.Join(guest.Connected(t.Context()), guest.Leave(t.Context()), guest.Close())
		}
		admitted <- err
	}()
	guestWaits := func() error {
		if waiting := host.Waiting(); len(waiting) != 1 || waiting[0].Name != "guest" {
			return fmt.Errorf("the lobby holds %+v", waiting)
		}
		return nil
	}
	must.Eventually(t, guestWaits)

	killProtectedOwner(t, m)
	var refusal *wire.Error
	if _, err := probe.Join(must.Context(t), m.configure("late")); !errors.As(err, &refusal) || refusal.Code != "lobby" {
		t.Errorf("a join without knocking: %v, want the lobby to refuse it", err)
	}
	must.Get(ann.Chat(must.Context(t), "only in the breakout room"))(t)
	since := time.Now()
	must.Eventually(t, func() error { return errors.Join(ann.CheckMedia(2, since), ben.CheckMedia(2, since)) })
	if host.CheckMedia(1, since) == nil {
		t.Error("the host receives media from the breakout room")
	}
	must.Eventually(t, func() error { // the guest may have to knock again, under a new ID
		select {
		case err := <-admitted:
			must.Succeed(t, err)
			return nil
		default:
			return errors.Join(errors.New("the guest is not admitted"), guestWaits(), host.AdmitAll(must.Context(t)))
		}
	})
	must.Succeed(t, host.CloseBreakouts(must.Context(t), 0))
	m.waitForMedia()
	for p, want := range map[*probe.Participant]bool{host: false, ben: true} {
		if got := slices.ContainsFunc(probe.EventsOf[*wire.ChatLine](p), func(l *wire.ChatLine) bool { return l.From == ann.Participant() }); got != want {
			t.Errorf("%s has the chat message of the breakout room: %t, want %t", p.Name, got, want)
		}
	}
}

func TestRecordingContinues(t *testing.T) {
	suite.Require(t, suite.Cluster)
	m := openMeeting(t, startCluster(t, lab.Config{TOML: "recording.enabled = true"}))
	host := m.join("host", asHost)
	m.join("ann")
	must.Succeed(t, host.StartRecording(must.Context(t)))
	m.waitForMedia()
	first := m.findOwner()
	successor := killProtectedOwner(t, m)
	m.waitForMedia()
	must.Get(host.Chat(must.Context(t), "the session has resumed"))(t)
	if state := host.Recording(); !state.Active {
		t.Fatalf("the recording has ended: %+v", state)
	}
	must.Succeed(t, host.StopRecording(must.Context(t)))

	before, _ := readRecording(t, first)
	after, dir := readRecording(t, successor)
	if link := after.Continues; link == nil || link.ID != before.ID || link.GapSeconds <= 0 {
		t.Errorf("the second part continues %+v, want %s and a gap", link, before.ID)
	}
	if len(after.Tracks) != 4 {
		t.Errorf("the second part has %d tracks, want 4", len(after.Tracks))
	}
	for _, track := range after.Tracks {
		if len(track.Files) == 0 || must.Get(os.Stat(filepath.Join(dir, track.Files[0].Name)))(t).Size() < 1000 {
			t.Errorf("the second part has no media of %+v", track)
		}
	}
}

// readRecording returns the manifest and the directory of a node's only recording.
func readRecording(t testing.TB, n *lab.Node) (manifest record.Manifest, dir string) {
	t.Helper()
	files := must.Get(filepath.Glob(filepath.Join(n.DataDir, "recordings", "*", "manifest.json")))(t)
	if len(files) != 1 {
		t.Fatalf("%s has the recordings %v, want one", n, files)
	}
	must.Succeed(t, json.Unmarshal(must.Get(os.ReadFile(files[0]))(t), &manifest))
	return manifest, filepath.Dir(files[0])
}
