//go:build linux

package clustertest

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
)

// A host restricts the branch's meeting during a cut, while someone with its link waits at the center.
func TestMergedMeetingKeepsTheBranchsRules(t *testing.T) {
	for _, c := range []struct {
		nodes   int
		rules   wire.Door
		refusal wire.Code
	}{{1, wire.Door{Locked: true}, wire.RoomLocked}, {2, wire.Door{Lobby: true}, wire.InLobby}} {
		t.Run(fmt.Sprint(c.refusal), func(t *testing.T) {
			cluster, center, branch := startCenterAndBranch(t, c.nodes, "")
			m, options := openMeeting(t, cluster), []joinOption{through(branch[0]), withE2EE, withRejoin, withoutVideo}
			host, early := m.join("host", append(options, asHost)...), m.join("early", options...)
			m.waitForMedia()
			m.waitUntilProtected()
			<-time.After(3 * time.Second) // for the branch to read the room

			must.Succeed(t, cluster.CutSite(branch...))
			<-time.After(7 * time.Second) // until an owner without a decision has given up
			m.waitForHalf(branch, host, early)
			m.join("late", options...)
			must.Succeed(t, host.SetDoor(must.Context(t), c.rules))
			var stranger *probe.Participant
			must.Eventually(t, func() (err error) {
				stranger, err = probe.Join(must.Context(t), m.configure("stranger", through(center), withE2EE, withRejoin, withoutVideo))
				return err
			})
			defer stranger.Close()
			must.Succeed(t, client.EncryptionOf(stranger.Client).Wait(must.Context(t)))

			if c.rules.Lobby { // so that the center's meeting outlasts the stranger, and the branch's yields
				m.join("far host", through(center), asHost, withE2EE, withRejoin, withoutVideo)
			}
			must.Succeed(t, cluster.Heal())
			must.WaitFor(t, "the refusal of the stranger", func() bool { return errors.Is(stranger.Err(), &wire.Error{Code: c.refusal}) })
			m.waitForMedia()
			met := slices.ContainsFunc(probe.EventsOf[*wire.Joined](stranger), func(e *wire.Joined) bool { return e.Participant.Name != "far host" })
			for track := range stranger.Arrivals() {
				met = met || track.Name != "far host"
			}
			if met {
				t.Error("the stranger has met the branch's participants")
			}
			for _, n := range cluster.Nodes {
				join := &wire.Join{Version: wire.Version, Token: m.requestToken(n), Name: "raw", E2EE: wire.E2EEVersion}
				wantFailure(t, dialNode(t, cluster, n).ask(join), c.refusal)
			}
		})
	}
}
