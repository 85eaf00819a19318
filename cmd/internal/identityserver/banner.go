package identityserver

import (
	"fmt"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/known"
)

const claimHint = "`sotto ctl organisations list` shows the code that creates the first administrator"

// printBanner prints the start-up banner. Under an appliance, which has its own banner, it prints
// only how to create the first account. Only a terminal gets the claim code.
func (c Config) printBanner(claim string) {
	if daemon.WantsJSON() {
		c.printJSONBanner(claim)
	} else {
		c.printTextBanner(claim)
	}
}

func (c Config) printJSONBanner(claim string) {
	if claim != "" {
		daemon.PrintJSON(c.Stdout, "no account exists yet", "domain", c.Domain, "hint", claimHint)
	}
	if !run.Supervised() {
		daemon.PrintJSON(c.Stdout, "serving", "service", "identity", "domain", c.Domain, "socket_dir", c.SocketDir, "data", c.Data)
	}
}

func (c Config) printTextBanner(claim string) {
	var account string
	if claim != "" && daemon.MayShowSecrets(c.Stdout) {
		account = fmt.Sprintf("  Claim code   %s\n               sign up with this code to become the first administrator of %s\n", claim, c.Domain)
	} else if claim != "" {
		account = "  Accounts     none yet; " + claimHint + "\n"
	}
	if run.Supervised() {
		fmt.Fprint(c.Stdout, account)
		return
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n  Identity service for %s\n\n%s", c.Domain, account)
	fmt.Fprintf(&b, "  Serving      %s\n", c.SocketDir)
	fmt.Fprintf(&b, "  Data         %s\n", c.Data)
	if c.Endpoint.Cert == "" {
		fmt.Fprintf(&b, "  Certificate  %s (self-signed; give it to clients as their trust root)\n", known.CertificateFile(c.Data))
	}
	fmt.Fprintf(&b, "  Press Ctrl-C to stop.\n\n")
	fmt.Fprint(c.Stdout, b.String())
}
