package turnonly

import (
	"fmt"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// formatBanner returns where the relay listens, and how clients get credentials if the configuration has none.
func (p *turnProcess) formatBanner(adminURL string) string {
	var text strings.Builder
	fmt.Fprintf(&text, "\n  Sotto %s, TURN relay\n\n", p.opts.Version)
	fmt.Fprintf(&text, "  Relay        %s\n", strings.Join(p.relay.Describe().ClientURLs, "\n               "))
	if p.admin != nil {
		fmt.Fprintf(&text, "  Admin        %s, token in %s\n", adminURL, datadir.AdminToken(p.opts.DataDir))
	}
	fmt.Fprintf(&text, "  Data         %s\n", p.opts.DataDir)
	if !hasCredentials(p.opts.Config.TURN) {
		text.WriteString("\n  Clients need credentials: set turn.secrets or turn.users in the file of --config.\n" +
			"  With --admin, the command `ctl turn` can also issue them.\n")
	}
	return text.String() + "\n"
}
