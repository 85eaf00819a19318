package appsctl

import (
	"fmt"
	"io"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

// PageSize is the default size of a page of bots, integrations or approvals.
const PageSize = 100

// PrintContinuation says how to continue after the last row of a full page.
func PrintContinuation(w io.Writer, row int, id string) {
	if row == PageSize-1 {
		fmt.Fprintf(w, "(continue with -after %s)\n", id)
	}
}

// DescribeAllowed names the state of an app.
func DescribeAllowed(allowed bool) string {
	if allowed {
		return "allowed"
	}
	return "denied"
}

// PrintBots prints a table of bots.
func PrintBots(w io.Writer, list wire.Bots) {
	fmt.Fprintln(w, "ID\tNAME\tADDRESS\tOWNER\tSTATE\tLAST SEEN")
	for i, b := range list.Bots {
		state := DescribeAllowed(b.Allowed)
		if b.Allowed && b.KeyEnded != "" {
			state = "stopped (" + b.KeyEnded + ")"
		}
		seen := "never"
		if !b.Seen.IsZero() {
			seen = b.Seen.Format(time.RFC3339)
		}
		fmt.Fprintf(w, "%s\t%q\t%s\t%s\t%s\t%s\n", b.ID, b.Name, b.Email, b.OwnerEmail, state, seen)
		PrintContinuation(w, i, b.ID)
	}
}

// PrintIntegrations prints a table of integrations.
func PrintIntegrations(w io.Writer, list wire.Integrations) {
	fmt.Fprintln(w, "ID\tNAME\tOWNER\tSTATE\tUSERS")
	for i, g := range list.Integrations {
		fmt.Fprintf(w, "%s\t%q\t%s\t%s\t%d\n", g.ID, g.Name, g.OwnerEmail, DescribeAllowed(g.Allowed), g.Users)
		PrintContinuation(w, i, g.ID)
	}
}

// PrintApprovals prints a table of approvals.
func PrintApprovals(w io.Writer, list wire.Approvals) {
	fmt.Fprintln(w, "APPROVAL\tINTEGRATION\tUSER\tCREATED")
	for i, a := range list.Approvals {
		fmt.Fprintf(w, "%s\t%q\t%s\t%s\n", a.ID, a.Name, a.Email, a.Created.Format(time.RFC3339))
		PrintContinuation(w, i, a.ID)
	}
}
