package ws

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestCode(t *testing.T) {
	s := newServer(t, nil)
	m := s.meeting()
	var c wire.CodeReply
	s.post("/api/v1/meetings/"+m.Room+"/code", nil, "", http.StatusOK, &c)
	var found wire.FindReply
	s.post("/api/v1/codes", nil, `{"code":"`+strings.ReplaceAll(c.Code, "-", " ")+`"}`, http.StatusOK, &found)
	if found.Room != m.Room {
		t.Errorf("found %q, want %q", found.Room, m.Room)
	}
	var refused wire.HTTPError
	s.post("/api/v1/codes", nil, `{"code":"12345"}`, http.StatusBadRequest, &refused)
	s.post("/api/v1/codes", nil, `{"code":"`+id.NewCode()+`"}`, http.StatusNotFound, &refused)
	s.post("/api/v1/meetings/nothing/code", nil, "", http.StatusNotFound, &refused)
}

// C10: who tries codes is slowed down, whatever network it is; typing errors and right codes cost nothing, and other networks go on.
func TestGuessing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		svc := newService(t, nil)
		defer func() { _ = svc.Close() }()
		h := New(svc, Config{}, nil)
		m, err := svc.OpenMeeting(t.Context(), signaling.Caller{Loopback: true}, wire.MeetingRequest{Unguarded: true})
		if err != nil {
			t.Fatal(err)
		}
		right, err := svc.RoomCode(t.Context(), m.Room, wire.CodeRequest{})
		if err != nil {
			t.Fatal(err)
		}
		try := func(from, code string) int {
			t.Helper()
			r := httptest.NewRequest(http.MethodPost, "/api/v1/codes", strings.NewReader(`{"code":"`+code+`"}`))
			r.Header.Set("Content-Type", "application/json")
			r.RemoteAddr = from
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			if (w.Code == http.StatusTooManyRequests) != (w.Header().Get("Retry-After") != "") {
				t.Errorf("status %d, Retry-After %q", w.Code, w.Header().Get("Retry-After"))
			}
			return w.Code
		}
		want := func(status int, from, code string) {
			t.Helper()
			if got := try(from, code); got != status {
				t.Errorf("%s from %s: status %d, want %d", code, from, got, status)
			}
		}
		const here, near, there = "198.51.100.1:1", "198.51.100.1:2", "198.51.100.9:1"
		for range 3 * guessBurst {
			want(http.StatusBadRequest, here, "123")
			want(http.StatusOK, here, right.Code)
		}
		expired := id.NewCode()
		for i := range 2 * guessAllBurst { // it counts once, in any spelling
			want(http.StatusNotFound, here, strings.Repeat(" ", i%20)+expired)
		}
		want(http.StatusOK, here, right.Code)
		for range guessBurst - 1 {
			want(http.StatusNotFound, here, id.NewCode())
		}
		want(http.StatusTooManyRequests, here, right.Code)
		want(http.StatusTooManyRequests, near, id.NewCode())
		want(http.StatusOK, there, right.Code)
		time.Sleep(guessEvery)
		want(http.StatusNotFound, here, id.NewCode())
		want(http.StatusTooManyRequests, here, id.NewCode())

		for i := range guessAllBurst { // from everywhere, one each
			try(fmt.Sprintf("203.0.%d.%d:1", i/200, i%200+1), id.NewCode())
		}
		want(http.StatusTooManyRequests, there, right.Code)
		time.Sleep(guessAllBurst * guessAllEvery)
		want(http.StatusOK, there, right.Code)
	})
}

// C10: a scheduled meeting is a link with its date, and a file for calendars.
func TestInvitation(t *testing.T) {
	s := newServer(t, nil)
	m := s.meeting()
	get := func(query string) (int, string) {
		t.Helper()
		resp, err := s.Client().Get(s.URL + "/api/v1/meetings/" + m.Room + "/invitation.ics?" + query)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		if resp.StatusCode == http.StatusOK && !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/calendar") {
			t.Errorf("type %q", resp.Header.Get("Content-Type"))
		}
		return resp.StatusCode, strings.ReplaceAll(string(text), "\r\n ", "")
	}
	if status, _ := get("at=2026-12-20T19:30:00Z&code=482-913-056"); status != http.StatusBadRequest {
		t.Errorf("a wrong code: status %d", status)
	}
	code := id.NewCode()
	status, text := get("at=2026-12-20T19:30:00%2B09:00&for=45&title=" + url.QueryEscape("月例会;\r\n\u202e\u0085all") + "&code=" + code)
	for _, line := range []string{
		"DTSTART:20261220T103000Z", "DTEND:20261220T111500Z", `SUMMARY:月例会\; all`, "UID:" + m.Room + "-1797762600@sotto",
		"URL:" + m.URL + "?at=2026-12-20T10:30:00Z&for=45", code,
	} {
		if status != http.StatusOK || !strings.Contains(text, line) {
			t.Errorf("status %d, %q is not in\n%s", status, line, text)
		}
	}
	for _, query := range []string{"", "at=tomorrow", "at=0001-01-01T00:00:00Z", "at=2026-12-20T19:30:00Z&for=0", "at=2026-12-20T19:30:00Z&for=x", "at=2026-12-20T19:30:00Z&title=" + strings.Repeat("x", 201), "at=2026-12-20T19:30:00Z&title=%ff"} {
		if status, _ := get(query); status != http.StatusBadRequest {
			t.Errorf("%s: status %d", query, status)
		}
	}
}
