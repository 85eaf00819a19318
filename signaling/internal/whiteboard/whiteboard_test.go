package whiteboard

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestAppendReplacesOnlyNamedEntriesOfTheElement(t *testing.T) {
	log := Log{ID: "log"}
	large := strings.Repeat("x", pageBytes)
	for _, step := range []struct {
		entry wire.WhiteboardEntry
		free  int
		want  string
	}{
		{wire.WhiteboardEntry{ID: "a", Element: "1", Sealed: large}, 1 << 20, "a"},
		{wire.WhiteboardEntry{ID: "b", Element: "2", Replaces: []string{"a"}}, 1 << 20, "ab"},
		{wire.WhiteboardEntry{ID: "c", Element: "2"}, 1 << 20, "abc"},
		{wire.WhiteboardEntry{ID: "c", Element: "2"}, 0, "abc"},
		{wire.WhiteboardEntry{ID: "d", Element: "2", Replaces: []string{"b"}, Sealed: "larger"}, 0, "abc"},
		{wire.WhiteboardEntry{ID: "e", Element: "1", Replaces: []string{"a"}}, 0, "bce"},
	} {
		stored, got, bytes := log.Append([]wire.WhiteboardEntry{step.entry}, step.free), "", 0
		for page := (&wire.WhiteboardReadOK{Log: "of another node", Position: 99, More: true}); page.More; {
			page = log.ReadPage(&wire.WhiteboardRead{Log: page.Log, After: page.Position})
			for _, e := range page.Entries {
				got, bytes = got+e.ID, bytes+Measure(e)
			}
		}
		if got != step.want || bytes != log.Bytes() || stored != strings.Contains(got, step.entry.ID) {
			t.Errorf("after %s (stored: %v): %q with %d bytes; want %q with %d", step.entry.ID, stored, got, log.Bytes(), step.want, bytes)
		}
	}
}
