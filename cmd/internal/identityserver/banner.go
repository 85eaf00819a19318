package identityserver

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/known"
)

// printedClaimFile holds the digest of the claim code that was printed last.
const printedClaimFile = "claim-printed"

const claimHint = "`sotto ctl organisations list` shows the code that creates the first administrator"

// printBanner prints the start-up banner. Under an appliance, which has its own banner, it prints
// only the claim code. A code is printed at one start only.
func (c Config) printBanner(claim string) {
	file, digest := filepath.Join(c.Data, printedClaimFile), fmt.Sprintf("%x\n", sha256.Sum256([]byte(claim)))
	printed, _ := atomicfile.Read(file, 1<<10) // empty at the first start
	isNew := claim != "" && string(printed) != digest
	if daemon.WantsJSON() {
		c.printJSONBanner(claim, isNew)
	} else {
		c.printTextBanner(claim, isNew)
	}
	if isNew {
		_ = atomicfile.Put(file, []byte(digest), 0o600) // at worst, the code is printed again
	}
}

func (c Config) printJSONBanner(claim string, isNew bool) {
	if isNew {
		daemon.PrintJSON(c.Stdout, "claim code created", "domain", c.Domain, "claim_code", claim, "hint", claimHint)
	} else if claim != "" {
		daemon.PrintJSON(c.Stdout, "no account exists yet", "domain", c.Domain, "hint", claimHint)
	}
	if !run.Supervised() {
		daemon.PrintJSON(c.Stdout, "serving", "service", "identity", "domain", c.Domain, "socket_dir", c.SocketDir, "data", c.Data)
	}
}

func (c Config) printTextBanner(claim string, isNew bool) {
	var account string
	if isNew {
		account = fmt.Sprintf("  Claim code   %s  (printed only once)\n               sign up with this code to become the first administrator of %s\n", claim, c.Domain)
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
