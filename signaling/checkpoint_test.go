package signaling

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var updateCheckpoint = flag.Bool("update-checkpoint", false, "write the golden file of the current checkpoint version")

func goldenPath(version int, extension string) string {
	return fmt.Sprintf("testdata/checkpoint-v%d.%s", version, extension)
}

func readGolden(t testing.TB, version int, extension string) []byte {
	t.Helper()
	b, err := os.ReadFile(goldenPath(version, extension))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// restoreOffline builds the room of a checkpoint, with a fake endpoint for each participant.
func restoreOffline(t *testing.T, p *nodePair, b []byte) *room {
	t.Helper()
	e, err := readEnvelope(b)
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range strings.Fields(string(e.media)) {
		if _, _, err := p.media.JoinOffered(t.Context(), e.room, sfu.OfferedJoin{Participant: sfu.ParticipantID(id)}); err != nil {
			t.Fatal(err)
		}
	}
	return p.activate(NewCheckpoint(b)).room
}

// A golden checkpoint comes with the list of the fields of its room. Later releases may add fields.
// Its media part is that of the fake; package sfu has its own golden files.
func TestCheckpointGolden(t *testing.T) {
	if *updateCheckpoint {
		writeGolden(t)
	}
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		golden := readGolden(t, checkpointVersion, "bin")
		got := dumpRoom(restoreOffline(t, p, golden), 0)
		for line := range strings.Lines(string(readGolden(t, checkpointVersion, "txt"))) {
			if !slices.Contains(got, strings.TrimSuffix(line, "\n")) {
				t.Errorf("lost %s", line)
			}
		}
		e, _ := readEnvelope(golden)
		st, _ := readRoomState(e.state, time.Now())
		w := plain.NewWriter(nil)
		if st.code(w, time.Now()); !bytes.Equal(w.Bytes(), e.state) {
			t.Error("the format has changed; see checkpointVersion")
		}
	})
}

func writeGolden(t *testing.T) {
	var b []byte
	inBubble(t, func(c *Config) { c.DataBytes = 1000 }, func(t *testing.T, p *nodePair) {
		h := newHistory(p, 1)
		for range 60 {
			h.step()
		}
		host := h.members[0]
		for _, c := range h.members {
			c.ask(&wire.Ping{LastSeq: c.seq - 2})
		}
		h.changeStreams("publisher", true)
		for range 3 {
			h.changeStreams("viewer", false)
		}
		host.ask(&wire.BreakoutOpen{Rooms: []wire.BreakoutPlan{{Name: "One", Participants: []string{host.join.Participant}}}, Seconds: 600})
		host.ask(&wire.SetDoor{Door: wire.Door{Lobby: true}})
		for _, name := range []string{"Admitted", "Waiting"} {
			host.ask(&wire.Admit{})
			p.connect().ask(&wire.Knock{Version: 1, Token: p.joinToken(false), Name: name})
		}
		p.connect().ask(&wire.Knock{Version: 1, Token: p.telephoneToken(Call{}), Name: "Caller"})
		p.connect().ask(&wire.Join{Version: 1, Token: p.telephoneToken(Call{ID: "call", Host: host.join.Participant}), Name: "Called", E2EE: 1})
		synctest.Wait()
		b = p.export(sfu.Copy).Expose()
	})
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		fields := strings.Join(dumpRoom(restoreOffline(t, p, b), 0), "\n") + "\n"
		err := errors.Join(os.MkdirAll("testdata", 0o755), os.WriteFile(goldenPath(checkpointVersion, "bin"), b, 0o644),
			os.WriteFile(goldenPath(checkpointVersion, "txt"), []byte(fields), 0o644))
		if err != nil {
			t.Fatal(err)
		}
	})
}

func encodeEnvelope(e envelope) []byte {
	w := plain.NewWriter(nil)
	e.code(w)
	return w.Bytes()
}

func TestMalformedCheckpointChangesNothing(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.member("Ann", true)
		good := p.export(sfu.Copy)
		standby, err := NewHandovers(p.other).Import(t.Context(), good)
		if err != nil {
			t.Fatal(err)
		}
		e, _ := readEnvelope(good.Expose())
		newer, cut, foreign := e, e, e
		newer.version, cut.state, foreign.room = checkpointVersion+1, e.state[:len(e.state)-1], "another"
		for want, b := range map[string][]byte{
			"malformed":         nil,
			"this release read": encodeEnvelope(newer),
			"malformed state":   encodeEnvelope(cut),
			"another room":      encodeEnvelope(foreign),
			"exceed the limit":  make([]byte, MaxCheckpointBytes+1),
		} {
			if err := standby.Update(t.Context(), NewCheckpoint(b)); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		p.meeting().Abandon()
		if _, err := standby.Activate(t.Context()); err != nil {
			t.Fatal(err)
		}
		p.svc, p.other = p.other, p.svc
		ann.follow()
	})
}

func TestCheckpointIsRedacted(t *testing.T) {
	c := NewCheckpoint([]byte("secret"))
	if got := fmt.Sprintf("%v %+v %#v %s %x %d", c, c, c, c, c, &c); got != strings.TrimSpace(strings.Repeat("checkpoint(redacted) ", 6)) {
		t.Error(got)
	}
	if b, err := json.Marshal(c); err == nil {
		t.Errorf("marshalled as %s", b)
	}
}

func TestCheckpointHasEachUnacknowledgedEventOnce(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		members := []*client{p.member("Ann", true), p.member("Bob", false), p.member("Cy", false)}
		reply := members[0].send(&wire.Hand{})
		members[0].send(&wire.React{Emoji: "👍"})
		counts := func() []int {
			b := p.export(sfu.Copy).Expose()
			return []int{bytes.Count(b, []byte("👍")), bytes.Count(b, fmt.Appendf(nil, `{"re":%d,`, reply))}
		}
		if diff := cmp.Diff([]int{1, 1}, counts()); diff != "" {
			t.Error(diff)
		}
		members[1].send(&wire.Hand{Raised: true})
		members[1].send(&wire.Hand{})
		for _, c := range members {
			c.drain()
			c.ask(&wire.Ping{LastSeq: c.seq})
		}
		if diff := cmp.Diff([]int{0, 0}, counts()); diff != "" {
			t.Error(diff)
		}
	})
}

// Clients that never acknowledge their events must not cost the others their standby.
func TestCheckpointStaysWithinItsLimit(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.member("Ann", true)
		for range 9 {
			c := p.member("Lagging", false)
			c.disconnect()
			sess := p.meeting().room.member(c.join.Participant)
			sess.room.mu.Lock()
			for range 64 {
				sess.enqueueEvent(wire.NewBody(make([]byte, 60<<10)), true)
			}
			sess.room.mu.Unlock()
		}
		p.move()
		ann.follow()
	})
}

// FuzzCheckpoint activates whatever Import accepts, lets all timers run, and expects the meeting to
// end without a leak.
func FuzzCheckpoint(f *testing.F) {
	f.Add(readGolden(f, checkpointVersion, "bin"))
	f.Add(readTestdata(f, "checkpoint-fields.bin"))
	f.Add(encodeEnvelope(envelope{version: checkpointVersion, room: "r"}))
	f.Fuzz(func(t *testing.T, b []byte) {
		c := NewCheckpoint(b)
		c.ICE().ICEDigest()
		inBubble(t, nil, func(t *testing.T, p *nodePair) {
			standby, err := NewHandovers(p.other).Import(t.Context(), c)
			if err != nil {
				return
			}
			e, _ := readEnvelope(b)
			if err := standby.Close(); err != nil || len(e.state) == 0 {
				return
			}
			r := restoreOffline(t, p, b)
			if _, err := r.meeting.Export(t.Context(), sfu.Copy); err != nil && !errors.Is(err, ErrMeetingGone) {
				t.Error(err)
			}
			advanceClock(2 * window)
		})
	})
}
