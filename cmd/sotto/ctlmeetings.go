package main

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
)

type (
	roomArg struct {
		Room string `arg:"" help:"Room ID, as in the meeting link."`
	}

	conferencesList    struct{}
	conferencesOpen    struct{}
	conferencesGet     struct{ roomArg }
	conferencesClose   struct{ roomArg }
	participantsList   struct{ roomArg }
	participantsRemove struct {
		roomArg
		Participant string `arg:"" help:"Participant ID."`
	}
	recordingGet   struct{ roomArg }
	recordingStart struct{ roomArg }
	recordingStop  struct{ roomArg }
)

func (r roomArg) path(elements ...string) string {
	p := "/conferences/" + url.PathEscape(r.Room)
	for _, b := range elements {
		p += "/" + url.PathEscape(b)
	}
	return p
}

// Run lists the meetings.
func (conferencesList) Run(c *ctlCommand, env environment) error {
	var out struct{ Conferences []admin.Conference }
	return c.call(env, http.MethodGet, "/conferences", nil, &out, func(w io.Writer) {
		if len(out.Conferences) == 0 {
			fmt.Fprintln(w, "no active meetings")
			return
		}
		fmt.Fprintln(w, "ROOM\tPARTICIPANTS")
		for _, m := range out.Conferences {
			fmt.Fprintf(w, "%s\t%d\n", m.Room, len(m.Participants))
		}
	})
}

// Run creates a room.
func (conferencesOpen) Run(c *ctlCommand, env environment) error {
	var out admin.Meeting
	return c.call(env, http.MethodPost, "/conferences", nil, &out, func(w io.Writer) {
		fmt.Fprintf(w, "link\t%s\nroom\t%s\nhost token\t%s\n", out.URL, out.Room, out.HostToken)
	})
}

// Run shows one meeting.
func (v conferencesGet) Run(c *ctlCommand, env environment) error {
	var out admin.Conference
	return c.call(env, http.MethodGet, v.path(), nil, &out, func(w io.Writer) {
		printParticipants(w, out.Participants)
	})
}

// Run ends a meeting.
func (v conferencesClose) Run(c *ctlCommand, env environment) error {
	return c.call(env, http.MethodDelete, v.path(), nil, nil, func(w io.Writer) { fmt.Fprintln(w, "closed") })
}

// Run lists the participants of a meeting.
func (v participantsList) Run(c *ctlCommand, env environment) error {
	var out struct{ Participants []admin.Participant }
	return c.call(env, http.MethodGet, v.path("participants"), nil, &out, func(w io.Writer) { printParticipants(w, out.Participants) })
}

func printParticipants(w io.Writer, all []admin.Participant) {
	fmt.Fprintln(w, "ID\tNAME\tROLE\tCONNECTED\tJOINED\tADDRESS\tTRACKS")
	for _, p := range all {
		connected := "yes"
		if !p.Connected {
			connected = "no"
		}
		var tracks []string
		for _, t := range p.Tracks {
			name := t.Source + "/" + t.Codec
			if t.Muted {
				name += " (muted)"
			}
			tracks = append(tracks, name)
		}
		// Names are untrusted: quoting keeps control characters out of the terminal.

		fmt.Fprintf(w, "%s\t%q\t%s\t%s\t%s\t%s\t%s\n", p.ID, p.Name, p.Role, connected, p.Joined.Local().Format(time.TimeOnly), p.Remote, strings.Join(tracks, ", "))
	}
}

// Run removes a participant.
func (v participantsRemove) Run(c *ctlCommand, env environment) error {
	return c.call(env, http.MethodDelete, v.path("participants", v.Participant), nil, nil, func(w io.Writer) { fmt.Fprintln(w, "removed") })
}

// Run shows the recording of a meeting.
func (v recordingGet) Run(c *ctlCommand, env environment) error {
	return c.recording(env, http.MethodGet, v.roomArg)
}

// Run starts recording a meeting.
func (v recordingStart) Run(c *ctlCommand, env environment) error {
	return c.recording(env, http.MethodPut, v.roomArg)
}

// Run stops recording a meeting.
func (v recordingStop) Run(c *ctlCommand, env environment) error {
	return c.call(env, http.MethodDelete, v.path("recording"), nil, nil, func(w io.Writer) { fmt.Fprintln(w, "stopped") })
}

func (c *ctlCommand) recording(env environment, method string, r roomArg) error {
	var out admin.Recording
	return c.call(env, method, r.path("recording"), nil, &out, func(w io.Writer) {
		fmt.Fprintf(w, "directory\t%s\nstarted\t%s\ntracks\t%d\nbytes\t%d\npackets lost\t%d\n",
			out.ID, out.Started.Local().Format(time.DateTime), out.Tracks, out.Bytes, out.Lost)
	})
}
