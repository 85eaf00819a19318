package sipctl

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/feature/sip/trace"
)

type sipTrace struct {
	ID     string `arg:"" optional:"" help:"ID of a call, or a SIP Call-ID, whose messages to show."`
	Search string `help:"Only traces with this text in the caller, callee, peer address or Call-ID." placeholder:"TEXT"`
	Method string `help:"Only traces that start with this method (default: all but OPTIONS)." placeholder:"METHOD"`
	Failed bool   `help:"Only requests that were refused or have no final response."`
	Limit  int    `default:"50" help:"Number of traces to list, at most 1000."`
}

// Run lists the traces, or shows the messages of one call.
func (v sipTrace) Run(c *client) error {
	query := url.Values{"id": {v.ID}, "search": {v.Search}, "method": {v.Method}, "failed": {strconv.FormatBool(v.Failed)}, "limit": {strconv.Itoa(v.Limit)}}
	var list sipapi.TraceList
	err := c.Call(http.MethodGet, c.buildPath(query, "traces"), nil, &list, func(w io.Writer) {
		if v.ID != "" {
			slices.SortFunc(list.Traces, func(a, b trace.Trace) int { return a.StartedAt.Compare(b.StartedAt) })
			for _, t := range list.Traces {
				printMessages(w, t)
			}
			return
		}
		fmt.Fprintln(w, "UPDATED\tCALL-ID\tDIRECTION\tMETHOD\tFROM\tTO\tPEER\tRESULT")
		for _, t := range list.Traces {
			result := "no final response"
			if t.Status != 0 {
				result = fmt.Sprint(t.Status, " ", t.Reason)
			}
			printRow(w, t.UpdatedAt, t.CallID, t.Direction, t.Method, t.From, t.To, t.Peer, result)
		}
	})
	if err == nil && !c.JSON && v.ID != "" && len(list.Traces) == 0 {
		return fmt.Errorf("ctl: no gateway has messages of %q; a gateway keeps only recent ones, until it restarts", v.ID)
	}
	return err
}

func printMessages(w io.Writer, t trace.Trace) {
	for _, m := range t.Messages {
		verb := "received from"
		if m.Sent {
			verb = "sent to"
		}
		fmt.Fprintf(w, "--- %s %s %s %s over %s", m.Time.Local().Format("2006-01-02 15:04:05.000"), t.Gateway, verb, m.Peer, m.Transport)
		if m.Repeats > 0 {
			fmt.Fprintf(w, ", %d times", m.Repeats+1)
		}
		if m.Fault != "" {
			fmt.Fprintf(w, ", malformed: %s", m.Fault)
		}
		fmt.Fprintf(w, "\n%s\n\n", m.Text)
	}
	if t.Omitted > 0 {
		fmt.Fprintf(w, "--- %d messages after the twentieth were dropped\n\n", t.Omitted)
	}
}
