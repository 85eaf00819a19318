package ws

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/internal/text"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Bounds of a scheduled meeting.
const (
	defaultMinutes = 60
	longestMinutes = 7 * 24 * 60
	longestTitle   = 200 // characters
)

// invitation serves an iCalendar file: of the meeting that the query describes or, without a query,
// of the one that an account has scheduled in the room.
func (h *Handler) invitation(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	if len(q) == 0 && h.cfg.Schedule != nil {
		h.serveScheduledCalendar(w, r)
		return
	}
	e, refusal := appointment(q)
	if refusal != nil {
		refuse(w, frontend.Status(refusal), refusal)
		return
	}
	room, code, err := h.svc.Invite(r.Context(), r.PathValue("room"), q.Get("code"))
	if err != nil {
		refuse(w, frontend.Status(err), err)
		return
	}
	policy, err := signaling.Encryption{Service: h.svc}.Policy(r.Context(), room)
	if err != nil {
		refuse(w, frontend.Status(err), err)
		return
	}
	at, length := e.Start.UTC().Format(time.RFC3339), strconv.Itoa(int(e.End.Sub(e.Start)/time.Minute))
	e.Stamp, e.URL = time.Now(), h.findLinkOrigin(r)+"/m/"+room+"?at="+at+"&for="+length+policy.LinkFragment()
	e.UID = room + "-" + strconv.FormatInt(e.Start.Unix(), 10) + "@sotto" // a room can have many meetings
	e.Description = e.URL
	if code != "" {
		e.Description += "\n" + code + signaling.DescribeDialIn(h.findDialIn(r), code, policy)
	}
	writeCalendar(w, ical.Append(nil, e))
}

func writeCalendar(w http.ResponseWriter, file []byte) {
	w.Header().Set("Content-Type", "text/calendar; charset=utf-8")
	w.Header().Set("Content-Disposition", `attachment; filename="meeting.ics"`)
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_, _ = w.Write(file) // the client may have disconnected
}

// appointment reads when a meeting is, and what it is called.
func appointment(q url.Values) (e ical.Event, refusal *wire.Error) {
	bad := func(message, hint string) (ical.Event, *wire.Error) {
		return e, &wire.Error{Code: wire.BadRequest, Message: message, Hint: hint}
	}
	var err error
	if e.Start, err = time.Parse(time.RFC3339, q.Get("at")); err != nil || e.Start.Year() < 2000 || e.Start.Year() > 2200 {
		return bad("parameter at: want an RFC 3339 time", "for example 2026-12-20T19:30:00+09:00")
	}
	minutes := defaultMinutes
	if value := q.Get("for"); value != "" {
		if minutes, err = strconv.Atoi(value); err != nil || minutes < 1 || minutes > longestMinutes {
			return bad("parameter for: want minutes, from 1 to "+strconv.Itoa(longestMinutes), "")
		}
	}
	e.End = e.Start.Add(time.Duration(minutes) * time.Minute)
	e.Summary = strings.TrimSpace(q.Get("title"))
	if !utf8.ValidString(e.Summary) || utf8.RuneCountInString(e.Summary) > longestTitle {
		return bad("parameter title: want at most "+strconv.Itoa(longestTitle)+" characters", "")
	}
	if e.Summary = text.Flatten(e.Summary); e.Summary == "" {
		e.Summary = "Sotto"
	}
	return e, nil
}
