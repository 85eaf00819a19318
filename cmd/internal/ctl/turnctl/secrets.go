package turnctl

import (
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
)

type turnSecrets struct{}

// Run lists the shared secrets by their fingerprints.
func (turnSecrets) Run(c *ctl.Client) error {
	var out struct {
		Secrets     []admin.RelaySecret
		Unreachable []string
	}
	return c.Call(http.MethodGet, "/turn/secrets", nil, &out, func(w io.Writer) {
		defer ctl.PrintUnreachable(w, out.Unreachable)
		if len(out.Secrets) == 0 {
			fmt.Fprintln(w, "no shared secrets")
			return
		}
		fmt.Fprintln(w, "REALM\tPOSITION\tFINGERPRINT\tALLOCATIONS\tLAST USED")
		for _, s := range out.Secrets {
			lastUsed := "not since the start"
			if !s.LastUsed.IsZero() {
				lastUsed = s.LastUsed.Local().Format(time.DateTime)
			}
			count := fmt.Sprint(s.Allocations)
			if len(out.Unreachable) > 0 && s.Allocations == 0 {
				count = "unknown"
			} else if len(out.Unreachable) > 0 {
				count += " or more"
			}
			fmt.Fprintf(w, "%s\t%d\t%s\t%s\t%s\n", s.Realm, s.Position, s.Fingerprint, count, lastUsed)
		}
	})
}
