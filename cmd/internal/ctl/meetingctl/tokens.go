package meetingctl

import (
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
)

// Tokens is `sotto ctl tokens`.
type Tokens struct {
	Join   tokensJoin   `cmd:"" help:"Issue a token for joining a room."`
	Opener tokensOpener `cmd:"" help:"Issue a token for creating meetings."`
}

// WHIP is `sotto ctl whip`.
type WHIP struct {
	Token whipToken `cmd:"" help:"Issue a token for publishing to a room over WHIP, or for watching it over WHEP."`
}

type (
	tokensJoin struct {
		roomArg
		Role     string `help:"Role of the participant: host or participant." enum:"host,participant" default:"participant"`
		Name     string `help:"Display name; overrides the name that the participant enters."`
		Metadata string `help:"Application-defined text about the participant, visible to the clients in the meeting."`
	}
	tokensOpener struct {
		Name     string        `help:"Name of the token in the list of grants, such as that of its holder."`
		Lifetime time.Duration `help:"Lifetime of the token." default:"24h"`
	}
	whipToken struct {
		roomArg
		Watch    bool          `help:"Issue a WHEP (viewer) token instead of a WHIP (publisher) token."`
		Name     string        `help:"Display name of the publisher."`
		Lifetime time.Duration `help:"Lifetime of the token." default:"24h"`
	}
)

// Run issues a join token.
func (v tokensJoin) Run(c *ctl.Client) error {
	return issueToken(c, v.path("tokens"), map[string]any{"role": v.Role, "name": v.Name, "metadata": v.Metadata})
}

// Run issues a token for creating meetings.
func (v tokensOpener) Run(c *ctl.Client) error {
	return issueToken(c, "/opener-tokens", map[string]any{"name": v.Name, "lifetimeSeconds": int(v.Lifetime.Seconds())})
}

// Run issues a WHIP or WHEP token.
func (v whipToken) Run(c *ctl.Client) error {
	use := "publish"
	if v.Watch {
		use = "watch"
	}
	var out admin.IssuedStream
	body := map[string]any{"use": use, "name": v.Name, "lifetimeSeconds": int(v.Lifetime.Seconds())}
	return c.Call(http.MethodPost, v.path("stream-tokens"), body, &out, func(w io.Writer) {
		fmt.Fprintf(w, "url\t%s\ntoken\t%s\n", out.URL, out.Token)
		if out.Link != "" {
			fmt.Fprintf(w, "link\t%s\n", out.Link)
		}
		fmt.Fprintf(w, "expires\t%s\n", out.ExpiresAt.Local().Format(time.DateTime))
	})
}

func issueToken(c *ctl.Client, path string, body map[string]any) error {
	var out admin.Issued
	return c.Call(http.MethodPost, path, body, &out, func(w io.Writer) {
		fmt.Fprintf(w, "%s\nexpires %s\n", out.Token, out.ExpiresAt.Local().Format(time.DateTime))
	})
}
