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
)

const healthTimeout = 15 * time.Second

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
	p.describeServer().PrintProxyRecipes()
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
