// Package hostsetup has the steps that `sotto setup` and `sotto-edge setup` share. Edit the configuration
// as a [File], check the machine with a [Server], and then start the unit.
package hostsetup

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/autocert"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	certificateTimeout = 45 * time.Second
	pollInterval       = 200 * time.Millisecond
)

// Server is an appliance that is being set up. Its checks change nothing on the machine.
type Server struct {
	Config      config.Config
	DataDir     string
	BehindProxy bool
	Out         io.Writer // receives the report
}

// Report prints the result of a step.
func Report(out io.Writer, label, format string, args ...any) {
	for line := range strings.SplitSeq(fmt.Sprintf(format, args...), "\n") {
		fmt.Fprintf(out, "%-15s%s\n", label, line)
		label = ""
	}
}

// AwaitCertificate does not fail without a certificate, because the appliance keeps trying.
func (s Server) AwaitCertificate(ctx context.Context) error {
	name := autocert.Decide(s.Config, datadir.TLS(s.DataDir)).Name
	if name == "" {
		if s.Config.ACMEName() == "" && s.Config.TLS.CertFile == "" && !s.BehindProxy {
			Report(s.Out, "Certificate", "self-signed, because ACME needs a public DNS name; browsers show a warning.\n"+
				"To use your own, set tls.cert_file and tls.key_file.")
		}
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, certificateTimeout)
	defer cancel()
	for autocert.ReadStatus(datadir.ACME(s.DataDir), name).Origin != tlscert.OriginACME {
		if !run.Sleep(ctx, pollInterval) {
			Report(s.Out, "Certificate", "none yet; Sotto keeps trying. Check that %s is reachable on TCP 443 or 80.", name)
			return nil
		}
	}
	Report(s.Out, "Certificate", "issued for %s; it is renewed automatically", name)
	return nil
}
