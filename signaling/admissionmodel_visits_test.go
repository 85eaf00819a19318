package signaling

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// visitModel predicts which calls and codes a room has while visits follow each other. admissionModel cannot,
// because its meeting always has a host.
type visitModel struct {
	*visit
	present     []*visitor
	awaited     *visitor  // the last participant, who has closed its page
	deadline    time.Time // of the wait for that participant or a host
	open, ended []*phone
}

func TestAdmissionModelOfVisits(t *testing.T) {
	seeds := uint64(4)
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withVisit(t, wire.EncryptionOff, func(t *testing.T, v *visit) {
				m, random := &visitModel{visit: v, present: []*visitor{v.doctor}}, rand.New(rand.NewPCG(seed, 3))
				var history []string
				defer func() {
					if t.Failed() {
						t.Log(strings.Join(history[max(0, len(history)-30):], "\n"))
					}
				}()
				for step := range 200 {
					advanceClock(time.Millisecond)
					history = append(history, m.takeStep(fmt.Sprint("n", step), random))
					m.checkCalls()
				}
			})
		})
	}
}

func (m *visitModel) endCalls() {
	m.ended, m.open, m.awaited, m.deadline = append(m.ended, m.open...), nil, nil, time.Time{}
}

// takeStep returns what it has done.
func (m *visitModel) takeStep(name string, random *rand.Rand) string {
	switch choice, isVacant := random.IntN(10), len(m.present) == 0; {
	case choice < 2:
		if advanceClock(45 * time.Second); isVacant && time.Now().After(m.deadline) {
			m.endCalls()
		}
		return "45 seconds pass"
	case choice < 6 && m.awaited != nil:
		m.gather(m.at, m.awaited)
		m.present, m.awaited, m.deadline = []*visitor{m.awaited}, nil, time.Time{}
		return "the last participant returns"
	case choice < 3, isVacant:
		newcomer := m.newVisitor(name)
		newcomer.isHost = random.IntN(4) == 0
		if m.gather(m.at, newcomer); isVacant {
			m.endCalls()
			if len(newcomer.join.Roster) != 1 {
				m.t.Fatalf("a newcomer finds %+v", newcomer.join.Roster)
			}
		}
		m.present = append(m.present, newcomer)
		return fmt.Sprintf("a newcomer joins (host: %t)", newcomer.isHost)
	case choice < 5:
		m.open = append(m.open, m.connectCallee(name))
		return "a callee joins"
	case choice < 6:
		code, err := m.tryCreatingCode(wire.CallCodeRequest{Subject: name, LifetimeSeconds: 3600})
		if err != nil {
			m.t.Fatal(err)
		}
		m.open = append(m.open, m.enterCode(m.at, code.Code))
		return "the back end creates a code"
	}
	leaver, forGood := m.present[0], random.IntN(4) == 0
	must[*wire.LeaveOK](leaver.client, &wire.Leave{Returning: !forGood})
	switch m.present = m.present[1:]; {
	case !forGood && len(m.present) == 0:
		m.awaited, m.deadline = leaver, time.Now().Add(reloadGrace)
	case !forGood && leaver.isHost && len(m.open) > 0:
		m.deadline = time.Now().Add(reloadGrace)
	case len(m.present) == 0 && time.Now().After(m.deadline):
		m.endCalls()
	}
	return fmt.Sprintf("a participant leaves (for good: %t)", forGood)
}

func (m *visitModel) checkCalls() {
	listed := m.listCalls()
	for _, p := range m.open {
		if !slices.ContainsFunc(listed, func(c wire.ApplicationCall) bool { return c.ID == p.getID() && c.State != wire.ApplicationCallEnded }) {
			m.t.Fatalf("the call %s has ended: %+v", p.getID(), listed)
		}
	}
	if len(listed) != len(m.open) {
		m.t.Fatalf("want %d calls, got %+v", len(m.open), listed)
	}
	for _, p := range m.ended {
		if p.client != nil && !p.isDisconnected() {
			m.t.Fatalf("the call %s is still connected", p.getID())
		}
		m.want(p.attempt(m.at), wire.RoomClosed)
	}
	m.ended = nil
}
