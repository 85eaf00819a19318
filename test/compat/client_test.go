package compat

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// runClient runs one action of the server's client and returns its output.
func (s *server) runClient(t *testing.T, action string, args ...string) string {
	t.Helper()
	return run(t, s.client, append([]string{action, s.public.url}, args...)...)
}

// TestReleasedGoClient has the last release's SDK use the current server: it exchanges audio, video,
// chat and data channel messages in a meeting, and writes and reads the data of every feature.
func TestReleasedGoClient(t *testing.T) {
	suite.Require(t, suite.Compat)
	binary := currentBinary(t)
	forEachRelease(t, lastRelease, func(t *testing.T, r release) {
		s := startInstallation(t, r, binary, r.buildClient(t), lab.TempDir(t), "")
		s.runClient(t, "meet")
		g := s.populate(t, "alice", r.listFeatures())
		s.checkGeneration(t, g)
	})
}

// TestReleasedGoClientInEncryptedMeeting has released and current clients create the group, add
// each other to it and remove each other from it.
func TestReleasedGoClientInEncryptedMeeting(t *testing.T) {
	suite.Require(t, suite.Compat)
	binary, current := currentBinary(t), buildCurrentClient(t)
	forEachRelease(t, lastRelease, func(t *testing.T, r release) {
		released := r.buildClient(t)
		s := startServer(t, lab.Config{Binary: binary, Services: true})
		for _, clients := range [][]string{{released, current, released}, {current, released, current}} {
			m := &meeting{url: s.public.url, room: s.ctl(t, "conferences", "open", "-encryption", "required")["room"].(string)}
			for _, client := range clients {
				m.join(t, client)
			}
			for len(m.attendees) > 1 {
				m.check(t)
				m.attendees[0].leave(t)
				m.attendees = m.attendees[1:]
			}
		}
	})
}

// meeting is an encrypted meeting whose participants are processes of testdata/client.
type meeting struct {
	url, room string
	attendees []*attendee
	others    int // members without media
}

type attendee struct {
	name    string
	process *exec.Cmd
	input   io.WriteCloser
	output  *json.Decoder
}

// attendeeState is the output of the client's action "attend".
type attendeeState struct {
	Participant, SecurityCode string
	Members                   int
	Chat                      []string
}

// join adds a participant, and waits until it is in the group.
func (m *meeting) join(t *testing.T, client string) {
	t.Helper()
	a := &attendee{name: fmt.Sprint("participant ", len(m.attendees)+1)}
	a.process = exec.CommandContext(t.Context(), client, "attend", m.url, m.room, a.name)
	a.process.Stderr = os.Stderr
	a.input, a.output = must.Get(a.process.StdinPipe())(t), json.NewDecoder(must.Get(a.process.StdoutPipe())(t))
	must.Succeed(t, a.process.Start())
	t.Cleanup(func() { _ = a.process.Wait() }) // the context has killed it
	m.attendees = append(m.attendees, a)
	m.check(t)
}

// check waits until all participants receive new frames and chat of all others, and show the same
// security code. It returns their states.
func (m *meeting) check(t *testing.T) []attendeeState {
	t.Helper()
	states := make([]attendeeState, len(m.attendees))
	must.WaitFor(t, "one group with all participants", func() bool {
		for _, a := range m.attendees {
			fmt.Fprintln(a.input, len(m.attendees))
		}
		for i, a := range m.attendees {
			if err := a.output.Decode(&states[i]); err != nil {
				t.Fatalf("%s has exited: %v", a.name, err)
			}
		}
		return !slices.ContainsFunc(states, func(s attendeeState) bool {
			return s.SecurityCode == "" || s.SecurityCode != states[0].SecurityCode || s.Members != len(states)+m.others ||
				slices.ContainsFunc(m.attendees, func(a *attendee) bool { return !slices.Contains(s.Chat, a.name) })
		})
	})
	return states
}

func (a *attendee) leave(t *testing.T) {
	t.Helper()
	a.input.Close()
	if err := a.process.Wait(); err != nil {
		t.Fatalf("%s: %v", a.name, err)
	}
}
