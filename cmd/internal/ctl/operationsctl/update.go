package operationsctl

import (
	"cmp"
	"fmt"
	"io"
	"net/http"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/adminops"
)

type (
	updateCommands struct {
		Status  updateStatus  `cmd:"" default:"1" help:"Show the available version and the state of its rollout."`
		Check   updateCheck   `cmd:"" help:"Fetch the update feed now."`
		Install updateInstall `cmd:"" help:"Start upgrading all nodes now, one at a time. This also retries a failed upgrade."`
	}
	updateStatus  struct{}
	updateCheck   struct{}
	updateInstall struct{}
)

// Run prints the status.
func (updateStatus) Run(c *ctl.Client) error { return callUpdate(c, http.MethodGet, "") }

// Run checks the feed.
func (updateCheck) Run(c *ctl.Client) error { return callUpdate(c, http.MethodPost, "/check") }

// Run starts the rollout.
func (updateInstall) Run(c *ctl.Client) error { return callUpdate(c, http.MethodPost, "/install") }

func callUpdate(c *ctl.Client, method, path string) error {
	var s adminops.UpdateStatus
	return c.Call(method, "/update"+path, nil, &s, func(w io.Writer) {
		for _, row := range [][2]string{
			{"Feed", cmp.Or(s.Feed, "none; set update.feed")},
			{"Checked", formatTimeOrNever(s.CheckedAt)},
			{"Check failed", s.CheckError},
			{"Available", cmp.Or(s.Available, "none")},
			{"Window", cmp.Or(s.Window, "none")},
			{"Report only", s.ReportOnly},
			{"Waiting", s.WaitingFor},
			{"Upgrading", s.Upgrading},
		} {
			if row[1] != "" {
				fmt.Fprintf(w, "%s:\t%s\n", row[0], row[1])
			}
		}
		if f := s.Failure; f != nil {
			fmt.Fprintf(w, "Failed:\t%s on %s at %s: %s\n", f.Version, f.Node, formatTimeOrNever(f.At), f.Error)
		}
		fmt.Fprintln(w, "\nNODE\tVERSION")
		for _, n := range s.Nodes {
			fmt.Fprintf(w, "%s\t%s\n", n.Name, n.Version)
		}
		if s.Requested {
			fmt.Fprintln(w, "\nThe nodes upgrade one at a time. `sotto ctl update` shows the progress.")
		}
	})
}
