package ws

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/internal/ical"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Bounds of a scheduled meeting.
const (
	defaultMinutes = 60
	longestMinutes = 7 * 24 * 60
	longestTitle   = 200 // characters
)

// invitation answers with a file for calendars. All that it says stands in the request or in the address of the page: the server keeps
// nothing of a schedule, and a title passes through.
func (h *Handler) invitation(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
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
	e.Stamp, e.URL, e.UID = time.Now(), "https://"+r.Host+"/m/"+room+"?at="+at+"&for="+length+policy.LinkFragment(), room+"@"+r.Host
	e.Description = e.URL
	if code != "" {
		e.Description += "\n" + code
	}
	w.Header().Set("Content-Type", "text/calendar; charset=utf-8")
	w.Header().Set("Content-Disposition", `attachment; filename="meeting.ics"`)
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_, _ = w.Write(ical.Append(nil, e)) // a client that went away is none of ours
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
	if text := q.Get("for"); text != "" {
		if minutes, err = strconv.Atoi(text); err != nil || minutes < 1 || minutes > longestMinutes {
			return bad("parameter for: want minutes, from 1 to "+strconv.Itoa(longestMinutes), "")
		}
	}
	e.End = e.Start.Add(time.Duration(minutes) * time.Minute)
	e.Summary = strings.TrimSpace(q.Get("title"))
	if !utf8.ValidString(e.Summary) || utf8.RuneCountInString(e.Summary) > longestTitle {
		return bad("parameter title: want at most "+strconv.Itoa(longestTitle)+" characters", "")
	}
	if e.Summary == "" {
		e.Summary = "Sotto"
	}
	return e, nil
}
