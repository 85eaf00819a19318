package operationsctl

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/adminops"
)

type (
	historyList struct {
		Search string        `help:"Part of a name or a title; or an account ID, a room or a meeting link." placeholder:"TEXT"`
		Since  time.Duration `help:"Maximum age of meetings, such as 24h." placeholder:"DURATION"`
		Issues bool          `help:"Only meetings in which a participant had a network problem."`
		Limit  int           `help:"Maximum number of meetings, up to 200." default:"50"`
	}
	historyShow struct {
		Meeting string `arg:"" help:"ID of the meeting in the list."`
	}
	recentLogs struct {
		Node    string `help:"Only this node." placeholder:"NAME"`
		Process string `help:"Only appliance, or a service such as kms." placeholder:"NAME"`
		Level   string `help:"Lowest level: info, warn or error." enum:"info,warn,error" default:"info"`
		Search  string `help:"Only records that contain this text." placeholder:"TEXT"`
		Limit   int    `help:"Maximum number of records, up to 500." default:"100"`
	}
	storageUse struct{}
)

// printRow replaces control characters, because some cells are untrusted.
func printRow(w io.Writer, cells ...any) {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		texts[i] = strings.Join(strings.FieldsFunc(fmt.Sprint(cell), func(r rune) bool { return !strconv.IsGraphic(r) }), " ")
	}
	fmt.Fprintln(w, strings.Join(texts, "\t"))
}

func (v historyList) Run(c *ctl.Client) error {
	q := url.Values{"search": {v.Search}, "issues": {strconv.FormatBool(v.Issues)}, "limit": {strconv.Itoa(v.Limit)}}
	if v.Since > 0 {
		q.Set("since", time.Now().Add(-v.Since).UTC().Format(time.RFC3339))
	}
	var out adminops.PastMeetings
	return c.Call(http.MethodGet, "/history?"+q.Encode(), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "MEETING\tSTARTED\tDURATION\tPARTICIPANTS\tAFFECTED\tNAMES\tTITLE")
		for _, m := range out.Meetings {
			printRow(w, m.ID, ctl.FormatTime(m.StartedAt), m.LastSeenAt.Sub(m.StartedAt).Round(time.Second), m.Participants, m.Affected, strings.Join(m.Names, ", "), m.Title)
		}
	})
}

func (v historyShow) Run(c *ctl.Client) error {
	var out adminops.MeetingReport
	return c.Call(http.MethodGet, "/history/"+url.PathEscape(v.Meeting), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "NAME\tJOINED\tDURATION\tCONNECTION\tLOSS UP/DOWN\tRTT\tCAUSES")
		for _, p := range out.Participants {
			var causes []string
			for _, f := range p.Findings {
				causes = append(causes, fmt.Sprintf("%s (%d s)", f.Cause, f.Seconds))
			}
			printRow(w, p.Name, ctl.FormatTime(p.JoinedAt), p.LastSeenAt.Sub(p.JoinedAt).Round(time.Second), p.Rating,
				fmt.Sprintf("%.1f%%/%.1f%%", 100*p.Mean.UplinkLoss, 100*p.Mean.DownlinkLoss), fmt.Sprintf("%.0f ms", 1e3*p.Mean.RoundTripSeconds), strings.Join(causes, ", "))
		}
	})
}

func (v recentLogs) Run(c *ctl.Client) error {
	q := url.Values{"node": {v.Node}, "process": {v.Process}, "level": {v.Level}, "search": {v.Search}, "limit": {strconv.Itoa(v.Limit)}}
	var out adminops.RecentLogs
	return c.Call(http.MethodGet, "/logs?"+q.Encode(), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "TIME\tNODE\tPROCESS\tLEVEL\tMESSAGE")
		for _, r := range slices.Backward(out.Records) {
			printRow(w, r.At.Local().Format(time.DateTime), r.Node, r.Process, r.Level, r.Message+" "+r.Details)
		}
		ctl.PrintUnreachable(w, out.Unreachable)
	})
}

func (storageUse) Run(c *ctl.Client) error {
	var out adminops.StorageUse
	return c.Call(http.MethodGet, "/storage", nil, &out, func(w io.Writer) {
		fmt.Fprintf(w, "Database\t%.1f MB\nRecordings (%d)\t%.1f MB\n", float64(out.DatabaseBytes)/1e6, out.Recordings, float64(out.RecordingBytes)/1e6)
		for _, d := range out.Disks {
			fmt.Fprintf(w, "Disk of %s (%s)\t%.1f of %.1f GB free\n", d.Node, strings.Join(d.Holds, ", "), float64(d.FreeBytes)/1e9, float64(d.TotalBytes)/1e9)
		}
		ctl.PrintUnreachable(w, out.Unreachable)
	})
}
