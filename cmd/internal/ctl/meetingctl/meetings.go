// Package meetingctl has the commands of `sotto ctl` for meetings, their tokens, recordings and streams.
package meetingctl

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
)

// Conferences is `sotto ctl conferences`.
type Conferences struct {
	List  conferencesList  `cmd:"" default:"1" help:"List active meetings."`
	Open  conferencesOpen  `cmd:"" help:"Create a room and print its link."`
	Get   conferencesGet   `cmd:"" help:"Show a meeting and its participants."`
	End   conferencesEnd   `cmd:"" help:"End a meeting for all participants. Its room, link and schedule stay."`
	Close conferencesClose `cmd:"" help:"Close a room for good: end its meeting, link and code, and cancel its schedule."`

	ResetLinks conferencesResetLinks `cmd:"" help:"End all host, join, rejoin, viewer and ingest tokens and the stream keys of a room, and print a new host token. The meeting link and code stay."`
}

// Participants is `sotto ctl participants`.
type Participants struct {
	List   participantsList   `cmd:"" help:"List the participants of a meeting."`
	Remove participantsRemove `cmd:"" help:"Remove a participant from a meeting."`
}

// Encryption is `sotto ctl encryption`.
type Encryption struct {
	Get encryptionGet `cmd:"" default:"withargs" help:"Show a room's encryption policy and its link."`
	Set encryptionSet `cmd:"" help:"Set a room's encryption policy. Required and zero-trust cannot be lowered."`
}

// Recording is `sotto ctl recording`.
type Recording struct {
	Get   recordingGet   `cmd:"" default:"withargs" help:"Show the status of a meeting's recording."`
	Start recordingStart `cmd:"" help:"Start recording a meeting. All participants are notified."`
	Stop  recordingStop  `cmd:"" help:"Stop recording a meeting. All participants are notified."`

	List     recordingList     `cmd:"" help:"List stored recordings, newest first."`
	Download recordingDownload `cmd:"" help:"Download a recording as one video, or as an archive of its tracks."`
	Delete   recordingDelete   `cmd:"" help:"Delete a recording from every node and from the bucket. It cannot be restored."`
}

type (
	roomArg struct {
		Room string `arg:"" help:"Room ID, as in the meeting link, or its reference, as in the log."`
	}

	conferencesList struct{}
	conferencesOpen struct {
		Encryption string `help:"Encryption policy: off, preferred, required or zero-trust (default: encryption.default of the configuration)." enum:",off,preferred,required,zero-trust" default:""`
		Unguarded  bool   `help:"Let an encoder, or any other client without end-to-end encryption, end the meeting's encryption without a host's permission."`
	}
	conferencesGet     struct{ roomArg }
	conferencesEnd     struct{ roomArg }
	conferencesClose   struct{ roomArg }
	participantsList   struct{ roomArg }
	participantsRemove struct {
		roomArg
		Participant string `arg:"" help:"Participant ID."`
	}
	encryptionGet struct{ roomArg }
	encryptionSet struct {
		roomArg
		Policy string `arg:"" help:"Encryption policy: off, preferred, required or zero-trust." enum:"off,preferred,required,zero-trust"`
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
func (conferencesList) Run(c *ctl.Client) error {
	var out struct {
		Conferences []admin.Conference
		Unreachable []string
	}
	return c.Call(http.MethodGet, "/conferences", nil, &out, func(w io.Writer) {
		defer ctl.PrintUnreachable(w, out.Unreachable)
		if len(out.Conferences) == 0 {
			fmt.Fprintln(w, "no active meetings")
			return
		}
		clustered := out.Conferences[0].Node != ""
		fmt.Fprintln(w, "ROOM\tPARTICIPANTS\tENCRYPTION"+ctl.ColumnsIf(clustered, "NODE", "STANDBY")+"\tREFERENCE")
		for _, m := range out.Conferences {
			fmt.Fprintf(w, "%s\t%d\t%s%s\t%s\n", m.Room, len(m.Participants), describeEncryption(m.Encryption), ctl.ColumnsIf(clustered, m.Node, cmp.Or(m.Standby, "none")), m.Reference)
		}
	})
}

// Run creates a room.
func (v conferencesOpen) Run(c *ctl.Client) error {
	query := url.Values{}
	if v.Encryption != "" {
		query.Set("encryption", v.Encryption)
	}
	if v.Unguarded {
		query.Set("guarded", "false")
	}
	target := url.URL{Path: "/conferences", RawQuery: query.Encode()}
	var out admin.Meeting
	return c.Call(http.MethodPost, target.String(), nil, &out, func(w io.Writer) {
		fmt.Fprintf(w, "link\t%s\nroom\t%s\nhost token\t%s\n", out.URL, out.Room, out.HostToken)
	})
}

// Run shows one meeting.
func (v conferencesGet) Run(c *ctl.Client) error {
	var out admin.Conference
	return c.Call(http.MethodGet, v.path(), nil, &out, func(w io.Writer) {
		printParticipants(w, out.Participants)
		fmt.Fprintf(w, "\nencryption: %s\n", describeEncryption(out.Encryption))
		if out.Node != "" {
			fmt.Fprintf(w, "node: %s\nstandby: %s\n", out.Node, cmp.Or(out.Standby, "none"))
		}
	})
}

// describeEncryption says "end-to-end" only under the policy that refuses connectors, because the admin
// API does not report whether one holds the keys.
func describeEncryption(e admin.MeetingEncryption) string {
	label := "by participants"
	if e.Policy == "zero-trust" {
		label = "end-to-end"
	}
	if e.Guarded {
		e.Policy += ", guarded"
	}
	if e.EndToEnd {
		return label + " (" + e.Policy + ")"
	}
	var causes []string
	for _, c := range e.Causes {
		if c.Name != "" {
			c.Kind += fmt.Sprintf(" %q", c.Name)
		}
		causes = append(causes, c.Kind)
	}
	return "hop-by-hop (" + e.Policy + "), caused by " + strings.Join(causes, ", ")
}

// Run shows the encryption policy of a room.
func (v encryptionGet) Run(c *ctl.Client) error {
	return callEncryption(c, http.MethodGet, v.roomArg, nil)
}

// Run sets the encryption policy of a room.
func (v encryptionSet) Run(c *ctl.Client) error {
	return callEncryption(c, http.MethodPut, v.roomArg, map[string]string{"policy": v.Policy})
}

func callEncryption(c *ctl.Client, method string, r roomArg, body any) error {
	var out admin.RoomEncryption
	return c.Call(method, r.path("encryption"), body, &out, func(w io.Writer) {
		fmt.Fprintf(w, "policy\t%s\nlink\t%s\n", out.Policy, out.URL)
		if out.Guarded {
			fmt.Fprintln(w, "guarded\tyes")
		}
	})
}

// Run ends a meeting.
func (v conferencesEnd) Run(c *ctl.Client) error {
	return c.Call(http.MethodPost, v.path("end"), nil, nil, func(w io.Writer) { fmt.Fprintln(w, "ended") })
}

// Run closes a room.
func (v conferencesClose) Run(c *ctl.Client) error {
	return c.Call(http.MethodDelete, v.path(), nil, nil, func(w io.Writer) { fmt.Fprintln(w, "closed") })
}

// Run lists the participants of a meeting.
func (v participantsList) Run(c *ctl.Client) error {
	var out struct{ Participants []admin.Participant }
	return c.Call(http.MethodGet, v.path("participants"), nil, &out, func(w io.Writer) { printParticipants(w, out.Participants) })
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
func (v participantsRemove) Run(c *ctl.Client) error {
	return c.Call(http.MethodDelete, v.path("participants", v.Participant), nil, nil, func(w io.Writer) { fmt.Fprintln(w, "removed") })
}

// Run shows the recording of a meeting.
func (v recordingGet) Run(c *ctl.Client) error {
	return callRecording(c, http.MethodGet, v.roomArg)
}

// Run starts recording a meeting.
func (v recordingStart) Run(c *ctl.Client) error {
	return callRecording(c, http.MethodPut, v.roomArg)
}

// Run stops recording a meeting.
func (v recordingStop) Run(c *ctl.Client) error {
	return c.Call(http.MethodDelete, v.path("recording"), nil, nil, func(w io.Writer) { fmt.Fprintln(w, "stopped") })
}

func callRecording(c *ctl.Client, method string, r roomArg) error {
	var out admin.Recording
	return c.Call(method, r.path("recording"), nil, &out, func(w io.Writer) {
		fmt.Fprintf(w, "directory\t%s\nstarted\t%s\ntracks\t%d\nbytes\t%d\npackets lost\t%d\n",
			out.ID, out.Started.Local().Format(time.DateTime), out.Tracks, out.Bytes, out.Lost)
	})
}
