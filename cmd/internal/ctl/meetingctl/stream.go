package meetingctl

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

// Stream is `sotto ctl stream`.
type Stream struct {
	Get        streamGet        `cmd:"" default:"withargs" help:"Show the state of a meeting's stream."`
	Start      streamStart      `cmd:"" help:"Start streaming a meeting. All participants see a broadcast, and end-to-end encryption pauses."`
	Stop       streamStop       `cmd:"" help:"Stop streaming a meeting."`
	Connectors streamConnectors `cmd:"" help:"List the streaming connectors, and how to approve them."`
	Token      streamToken      `cmd:"" help:"Print the token of streaming connectors on other machines."`
}

// Captions is `sotto ctl captions`.
type Captions struct {
	Token captionsToken `cmd:"" help:"Print the token of captions connectors on other machines."`
}

type (
	captionsToken    struct{}
	streamConnectors struct{}
	streamToken      struct{}
	streamGet        struct{ roomArg }
	streamStop       struct{ roomArg }
	streamStart      struct {
		roomArg
		Destination string `arg:"" help:"Name in streaming.destinations."`
		KeyFile     string `help:"File with the stream key, if the destination needs one." placeholder:"FILE"`
	}
)

// Run shows a stream.
func (v streamGet) Run(c *ctl.Client) error {
	var s admin.LiveStream
	return c.Call(http.MethodGet, v.path("stream"), nil, &s, func(w io.Writer) {
		fmt.Fprintf(w, "destination\t%s\nstate\t%s\nstarted\t%s\n", s.Destination, s.State, s.Started.Local().Format(time.DateTime))
		fmt.Fprintf(w, "connector\t%s\nend-to-end encrypted\t%t\n", s.Connector, s.Encrypted)
		if s.Reason != "" {
			fmt.Fprintf(w, "reason\t%s: %s\n", s.Reason, s.Detail)
		}
	})
}

// Run starts a stream and waits until the destination has accepted it.
func (v streamStart) Run(c *ctl.Client) error {
	body := map[string]string{"destination": v.Destination}
	if v.KeyFile != "" {
		key, err := textfile.ReadToken(v.KeyFile)
		if err != nil {
			return err
		}
		body["key"] = key
	}
	client, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	path := "/admin/v1" + v.path("stream")
	if _, err := client.Do(http.MethodPut, path, body); err != nil {
		return err
	}
	s := admin.LiveStream{State: "starting"}
	for tick := time.Tick(250 * time.Millisecond); s.State == "starting"; {
		<-tick
		if err := client.Get(path, &s); err != nil {
			return err
		}
	}
	if s.State == "failed" {
		return fmt.Errorf("ctl: the stream failed (%s): %s", s.Reason, s.Detail)
	}
	return streamGet{v.roomArg}.Run(c)
}

// Run stops a stream.
func (v streamStop) Run(c *ctl.Client) error {
	return c.Call(http.MethodDelete, v.path("stream"), nil, nil, ctl.PrintLine("stopped"))
}

// Run lists the connectors.
func (streamConnectors) Run(c *ctl.Client) error {
	var list struct{ Connectors []admin.StreamingConnector }
	return c.Call(http.MethodGet, "/streaming/connectors", nil, &list, func(w io.Writer) {
		fmt.Fprintln(w, "NAME\tSTREAMS\tCERTIFIED\tDESTINATIONS")
		for _, s := range list.Connectors {
			fmt.Fprintf(w, "%s\t%d/%d\t%t\t%s\n", s.Name, s.Streams, s.MaxStreams, s.Certified, strings.Join(s.Destinations, ", "))
		}
		for _, s := range list.Connectors {
			if !s.Certified {
				fmt.Fprintf(w, "\nTo approve %s, two officers each run:\n%s\n", s.Name, s.Approval)
			}
		}
	})
}

// Run prints the token.
func (streamToken) Run(c *ctl.Client) error { return printToken(c, "/streaming/token") }

// Run prints the token.
func (captionsToken) Run(c *ctl.Client) error { return printToken(c, "/captions/token") }

func printToken(c *ctl.Client, path string) error {
	var body struct{ Token string }
	return c.Call(http.MethodGet, path, nil, &body, func(w io.Writer) { fmt.Fprintln(w, body.Token) })
}
