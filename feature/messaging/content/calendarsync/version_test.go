package calendarsync

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
)

// A different digest would overwrite what users have edited in their calendars. The expected values are
// those of version 1.2.0.
func TestEventVersionIsStable(t *testing.T) {
	start := time.Date(2027, 1, 5, 9, 0, 0, 0, time.FixedZone("", 9*60*60))
	e := ical.Event{
		Start: start, End: start.Add(time.Hour), Description: "議題\n1.\t\"a\"", URL: "https://meet.example.org/r?a=1&b=2",
		Recurrence: ical.Recurrence{Rule: "FREQ=WEEKLY;COUNT=3", Zone: time.UTC},
	}
	if err := json.Unmarshal([]byte("\"<R&D>\u2028\xff\""), &e.Summary); err != nil { // titles arrive as JSON
		t.Fatal(err)
	}
	if got, want := newVersion(e, "space"), (version{"p2x0eAGFFhpV", "ytzmil5jT8uG", "fRZG90rDIZij", "KYUKtasrD2Jm", "kXSyigxIn-2P"}); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
