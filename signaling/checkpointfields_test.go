package signaling

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/internal/group"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

// rewriteCheckpoint restores a room, and returns its fields and its encoded state before anything has run in it.
func rewriteCheckpoint(t *testing.T, e envelope) (fields []string, state []byte) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		st := labmust.Get(readRoomState(e.state, time.Now()))(t)
		r := newRestoration(p.svc, e.room, st, nil).room
		p.svc.rooms[r.id] = r
		defer r.meeting.Abandon()
		fields = dumpRoom(r, 0)
		r.mu.Lock()
		defer r.mu.Unlock()
		group.Resume(r.encryption.group, &r.encryption, -groupExtension, func(string) bool { return true })
		r.attendance = roomAttendance{room: r} // which the restoration has derived from the roster
		var err error
		w := plain.NewWriter(nil)
		writeRoomState(w, r, time.Now())
		state, err = w.Bytes(), w.Err()
		labmust.Succeed(t, err)
	})
	return fields, state
}

// The golden files have every field of commit d8ad9129, as release 1.3.0 writes and restores them. They never change.
// Two fields about rejoin tokens are no longer read.
func TestReleasedFieldsKeepTheirBytes(t *testing.T) {
	e := labmust.Get(readEnvelope(readTestdata(t, "checkpoint-fields.bin")))(t)
	fields, state := rewriteCheckpoint(t, e)
	now := time.Now()
	st, w := labmust.Get(readRoomState(e.state, now))(t), plain.NewWriter(nil)
	maps.DeleteFunc(st.fields, func(key, _ string) bool {
		return strings.HasPrefix(key, "rejoined/") || strings.HasPrefix(key, "has-token/")
	})
	st.code(w, now)
	e.state = w.Bytes()
	for line := range strings.Lines(string(readTestdata(t, "checkpoint-fields.txt"))) {
		if !slices.Contains(fields, strings.TrimSuffix(line, "\n")) && !strings.Contains(line, ".rejoinedWith ") && !strings.Contains(line, ".hasToken ") {
			t.Errorf("lost %.200s", line)
		}
	}
	if !bytes.Equal(e.state, state) {
		t.Errorf("the bytes have changed:\n%s", cmp.Diff(e.state, state))
	}
}

func readTestdata(t testing.TB, name string) []byte {
	t.Helper()
	return labmust.Get(os.ReadFile("testdata/" + name))(t)
}

// setKey returns a checkpoint with one entry of its fieldMap added or replaced.
func setKey(t *testing.T, b []byte, key, value string) Checkpoint {
	t.Helper()
	now, e, w := time.Now(), labmust.Get(readEnvelope(b))(t), plain.NewWriter(nil)
	st := labmust.Get(readRoomState(e.state, now))(t)
	st.fields[key] = value
	st.code(w, now)
	e.state = w.Bytes()
	return NewCheckpoint(encodeEnvelope(e))
}

func TestUnknownOptionalFieldIsSkipped(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.member("Ann", true)
		p.failOver(setKey(t, p.replicate().Expose(), "future/p_1", "value"))
		ann.follow()
		if bytes.Contains(p.export(sfu.Copy).Expose(), []byte("future")) {
			t.Error("the node passes on state that it does not keep up to date")
		}
	})
}

func TestUnknownRequiredFieldIsRefused(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		p.member("Ann", true)
		known := p.export(sfu.Copy)
		later := setKey(t, known.Expose(), "!future/p_1", "value")
		_, importErr := NewHandovers(p.other).Import(t.Context(), later)
		standby := labmust.Get(NewHandovers(p.other).Import(t.Context(), known))(t) // the refusal has left no copy
		defer standby.Close()
		for _, err := range []error{importErr, standby.Update(t.Context(), later)} {
			if !errors.Is(err, ErrCheckpoint) || !strings.Contains(err.Error(), `required field "!future/"`) {
				t.Errorf("got %v, want a refusal that names the field", err)
			}
		}
	})
}

func TestRequiredFieldNeedsItsOwnDeclaration(t *testing.T) {
	r := newRoom(&Service{}, "room")
	r.metadata, r.seated = "value", []*Session{{participant: "p_1", resumeID: 1}}
	declared := []checkpointField{
		declareRoomField(requiredMark+"key", asText[string](), func(r *room) *string { return &r.metadata }),
		declareRoomField(requiredMark+"keys", asText[string](), func(r *room) *string { return &r.metadata }),
		declareSessionField(requiredMark+"key/", asJSON[int64](), func(s *Session) *int64 { return &s.resumeID }),
	}
	m := fieldMap{}
	for _, f := range declared {
		f.capture(r, fieldSlot{values: m, name: f.name})
	}
	labmust.Succeed(t, m.checkRequired(declared))
	for i, f := range declared {
		if m.checkRequired(slices.Delete(slices.Clone(declared), i, i+1)) == nil {
			t.Errorf("accepted without %s", f.name)
		}
	}
}

func TestFieldNamesDoNotOverlap(t *testing.T) {
	for i, f := range roomFields {
		if strings.Contains(strings.TrimSuffix(f.name, "/"), "/") {
			t.Errorf("%q has a slash before its end", f.name)
		}
		if f.name != "" && slices.ContainsFunc(roomFields[:i], func(g checkpointField) bool { return g.name == f.name }) {
			t.Errorf("%q is declared twice", f.name)
		}
	}
}

// FuzzCheckpointField replaces one value, and so reaches the layouts without having to keep the lengths
// around it valid. The room must restore, and write a state that can be read again.
func FuzzCheckpointField(f *testing.F) {
	golden := readTestdata(f, "checkpoint-fields.bin")
	e := labmust.Get(readEnvelope(golden))(f)
	fields := labmust.Get(readRoomState(e.state, time.Now()))(f).fields
	keys := slices.Sorted(maps.Keys(fields))
	const limit = 1000
	for i, key := range keys {
		f.Add(uint8(i), fields[key][:min(len(fields[key]), limit)])
	}
	f.Fuzz(func(t *testing.T, i uint8, value string) {
		c := setKey(t, golden, keys[int(i)%len(keys)], value[:min(len(value), limit)])
		_, state := rewriteCheckpoint(t, labmust.Get(readEnvelope(c.Expose()))(t))
		labmust.Get(readRoomState(state, time.Now()))(t)
	})
}
