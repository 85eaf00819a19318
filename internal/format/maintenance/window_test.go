package maintenance

import (
	"testing"
	"time"
	_ "time/tzdata"
)

func TestWindow(t *testing.T) {
	sunday := time.Date(2026, 1, 4, 0, 30, 0, 0, time.UTC)
	for text, want := range map[string]bool{
		"": false, "00:30-00:31": true, "00:00-00:30": false, "00:00-00:00": true, "Mon-Sat 00:00-00:00": false,
		"Sat 23:00-01:00": true, "Sun 23:00-01:00": false, "fri-mon 0:00-1:00": true, "Wed,Sun 09:00-10:00 Asia/Tokyo": true,
		"Sat 19:00-20:00 America/New_York": true, "00:00-01:00 Asia/Tokyo": false,
	} {
		if w, err := Parse(text); err != nil || w.Contains(sunday) != want {
			t.Errorf("%q: %v; want open = %v", text, err, want)
		}
	}
	for _, text := range []string{"Sun", "02:00", "25:00-26:00", "Sun, 02:00-03:00", "02:00-03:00 Mars", "Sun 02:00-03:00 UTC x"} {
		if _, err := Parse(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("Mon-Wed,Sat 23:00-01:00 Asia/Tokyo", int64(0))
	f.Fuzz(func(t *testing.T, text string, seconds int64) {
		if w, err := Parse(text); w.Contains(time.Unix(seconds, 0)) && err != nil {
			t.Error("a rejected window is open")
		}
	})
}
