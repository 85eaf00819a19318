package calendarsync

import (
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/feature/messaging/calendar"
	"github.com/sotto-edge/sotto/internal/ical"
	"github.com/sotto-edge/sotto/internal/signaling/schedulelink"
)

func TestReplaceKeyword(t *testing.T) {
	for location, want := range map[string]string{
		"@sotto": "LINK", "Room 4 (@SOTTO)": "Room 4 ( LINK )", "会議室＠sottoで": "会議室 LINK で", "@sotto @sotto": "LINK",
		"ann@sotto": "ann@sotto", "@sotto.example": "@sotto.example", "@sottovoce": "@sottovoce", "https://a.example/@sotto": "https://a.example/@sotto",
	} {
		if got := replaceKeyword(location, "LINK"); got != want {
			t.Errorf("%q: got %q, want %q", location, got, want)
		}
	}
}

func TestApplianceCannotInjectProperties(t *testing.T) {
	const uid, link = "m_a@sotto", "https://sotto.example/m/room"
	for _, m := range []schedulelink.Meeting{
		{UID: "the user's own event", Link: link, TimeZone: "UTC"},
		{UID: uid, Link: link, TimeZone: "UTC", Rule: "FREQ=DAILY\r\nATTENDEE:mailto:a@mail.example"},
		{UID: uid, Link: link, TimeZone: "UTC\r\nATTENDEE:mailto:a@mail.example"},
		{UID: uid, Link: "javascript:0", TimeZone: "UTC"},
	} {
		if err := new(pass).writeMeeting(t.Context(), m, ""); !errors.Is(err, errUnreadable) {
			t.Errorf("%+v: %v", m, err)
		}
	}
}

func TestLongEventIsReservedByDay(t *testing.T) {
	start := time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC)
	p := pass{now: start.Add(49 * time.Hour), due: start.AddDate(0, 0, 9)}
	end := start.Add(50 * time.Hour)
	if got := p.buildRequest(calendar.Reservation{}, ical.Occurrence{Start: start, End: end}); got.Start != start.Add(48*time.Hour) || got.Minutes != 120 || p.due != end {
		t.Errorf("request %+v, next pass at %v", got, p.due)
	}
}
