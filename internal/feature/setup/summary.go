package setup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/control/autocert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const (
	certificateTimeout = 45 * time.Second
	healthTimeout      = 15 * time.Second
)

// listFindings returns the lines of `sotto doctor` that are not ok.
func (in installer) listFindings(ctx context.Context) (findings []doctor.Line, _ error) {
	out, err := in.server.runCommand(ctx, "", "doctor", "--json")
	var lines []doctor.Line
	if decodeErr := json.Unmarshal([]byte(out), &lines); decodeErr != nil {
		return nil, errors.Join(err, decodeErr)
	}
	for _, line := range lines {
		if line.Status != doctor.OK {
			findings = append(findings, line)
		}
	}
	return findings, nil
}

// awaitCertificate does not fail without a certificate, because the appliance keeps trying.
func (in installer) awaitCertificate(ctx context.Context) error {
	p := in.plan
	name := autocert.Decide(p.appliance, datadir.TLS(p.dataDir)).Name
	if name == "" {
		if p.appliance.ACMEName() == "" && p.appliance.TLS.CertFile == "" && !p.BehindProxy {
			p.report("Certificate", "self-signed, because ACME needs a public DNS name; browsers show a warning.\n"+
				"To use your own, set tls.cert_file and tls.key_file.")
		}
		return nil
	}
	err := in.server.await(ctx, certificateTimeout, func() error {
		if autocert.ReadStatus(datadir.ACME(p.dataDir), name).Origin != tlscert.OriginACME {
			return errors.New("none yet")
		}
		return nil
	})
	if err != nil {
		p.report("Certificate", "none yet; Sotto keeps trying. Check that %s is reachable on TCP 443 or 80.", name)
	} else {
		p.report("Certificate", "issued for %s; it is renewed automatically", name)
	}
	return nil
}

func (in installer) reportFindings(ctx context.Context) error {
	// The health checks notice the approvals within seconds. What remains is among the findings.
	_ = in.server.await(ctx, healthTimeout, func() error { return callAdmin(ctx, in.plan.dataDir, http.MethodGet, "/readyz?strict", nil) })
	findings, err := in.listFindings(ctx)
	if len(findings) > 0 {
		fmt.Fprintf(in.plan.Stderr, "\n`sotto doctor` reports:\n%s", doctor.Print(findings))
	}
	return err
}

func (in installer) printNextSteps(signUpLink string) {
	p, url := in.plan, in.plan.appliance.Server.URL
	if public, err := parseHost(url); err == nil && p.BehindProxy {
		fmt.Fprint(p.Stderr, formatProxyRecipes(public, p.appliance.Server.Listen))
	}
	fmt.Fprintln(p.Stderr, "\nSotto is set up.")
	if !p.managed {
		p.report("Start it", "sotto serve --config %s", p.ConfigFile)
	}
	if signUpLink == "" {
		p.report("Sign in", "%s/sign-in", url)
	} else {
		p.report("Sign up", "%s\nChoose your password there. The link works once.", signUpLink)
	}
	if p.appliance.Console.Public {
		p.report("Console", "%s/console/\nIt needs a second factor: add one on your account page today.", url)
		return
	}
	host, port, _ := net.SplitHostPort(p.appliance.Server.AdminListen) // it has been validated
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	p.report("Console", "https://localhost:%s/console/ after `ssh -L %[1]s:%s THIS-MACHINE`", port, net.JoinHostPort(host, port))
}
