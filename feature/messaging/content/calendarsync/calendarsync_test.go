package calendarsync

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/calendar"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/signaling"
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

func TestInvitationsAreIgnored(t *testing.T) {
	c := connection{Addresses: []string{"bob@mail.example", "/principals/bob/"}}
	room := id.NewRooms([32]byte{1}).New()
	for lines, ignored := range map[string]bool{
		"SUMMARY:No organizer":                                       false,
		`ORGANIZER;CN="Bob: sales":MAILTO:Bob@mail.example`:          false,
		"ORGANIZER:/principals/bob/":                                 false,
		"ORGANIZER;EMAIL=bob@mail.example:urn:uuid:1":                false,
		"ORGANIZER:mailto:carol@mail.example":                        true,
		"organ\r\n izer:mailto:carol@mail.example":                   true,
		`ORGANIZER;CN="Carol:mailto:carol@mail.example`:              true,
		"ORGANIZER;EMAIL=bob@mail.example:mailto:carol@mail.example": true,
		"ORGANIZER:/principals/bob/\nORGANIZER:/principals/carol/":   true,
		"UID:m_a@sotto": true,
	} {
		// An unreadable object is an error unless it is ignored.
		text := lines + "\nLOCATION:https://sotto.example/m/" + room
		objects := []object{{text: text, unreadable: true, invitation: c.isInvitation(text)}}
		if _, err := new(pass).followReservation(t.Context(), calendar.Reservation{Room: room}, objects); (err == nil) != ignored {
			t.Errorf("%q: got %v, want ignored = %t", lines, err, ignored)
		}
	}
}

func TestApplianceCannotInjectProperties(t *testing.T) {
	const uid, link = "m_a@sotto", "https://sotto.example/m/room"
	for _, m := range []signaling.CalendarMeeting{
		{UID: "the user's own event", Link: link, TimeZone: "UTC"},
		{UID: uid, Link: link, TimeZone: "UTC", Rule: "FREQ=DAILY\r\nATTENDEE:mailto:a@mail.example"},
		{UID: uid, Link: link, TimeZone: "UTC\r\nATTENDEE:mailto:a@mail.example"},
		{UID: uid, Link: "javascript:0", TimeZone: "UTC"},
	} {
		if err := new(pass).writeMeeting(t.Context(), m, "", ""); !errors.Is(err, errUnreadable) {
			t.Errorf("%+v: %v", m, err)
		}
	}
}

func TestApplianceCannotSearchEvents(t *testing.T) {
	room := id.NewRooms([32]byte{1}).New()
	// A match with an unreadable object is an error, which needs neither the appliance nor the KMS.
	objects := []object{{text: "LOCATION:https://sotto.example/m/" + room + "\nSUMMARY:Merger", unreadable: true}}
	for search, want := range map[string]error{room: errUnreadable, "": nil, room[:len(room)-1]: nil, room + "\n": nil, room + "\nSUMMARY:M": nil} {
		if _, err := new(pass).followReservation(t.Context(), calendar.Reservation{Room: search}, objects); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", search, err, want)
		}
	}
}

func TestApplianceCannotConfirmTitle(t *testing.T) {
	m := signaling.CalendarMeeting{UID: "m_a@sotto", Title: "Merger", Link: "https://sotto.example/m/room", TimeZone: "UTC"}
	event, err := m.BuildEvent(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	// At the limit of writes, an attempt to write is errPostponed.
	p := pass{stats: calendar.Stats{Writes: maxWrites}, report: report{Written: map[string]version{m.UID: newVersion(event, "space")}}}
	for space, want := range map[string]error{"space": nil, "": errPostponed, "another space": errPostponed} {
		if err := p.writeMeeting(t.Context(), m, space, ""); !errors.Is(err, want) {
			t.Errorf("the same title from %q: got %v, want %v", space, err, want)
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

func TestBriefFailureIsNoFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c connector
		c.env.Log = slog.New(slog.DiscardHandler)
		ctx, cancel := context.WithTimeout(t.Context(), 150*time.Second)
		defer cancel()
		start := time.Now()
		var rounds, faulty []int
		server := c.env.Dependencies.Track(contentlink.DescribeServer("calendar"))
		c.repeatRound(ctx, server, 30*time.Second, func() error {
			second := int(time.Since(start).Seconds())
			if rounds = append(rounds, second); server.ReadStatus().Failing {
				faulty = append(faulty, second)
			}
			if second < 8 || second > 30 && second < 100 {
				return errors.New("unavailable")
			}
			return nil
		})
		if !slices.Equal(rounds, []int{0, 5, 10, 40, 45, 50, 55, 85, 115, 145}) || !slices.Equal(faulty, []int{85, 115}) {
			t.Errorf("rounds at %v s, with a fault at %v s", rounds, faulty)
		}
	})
}
