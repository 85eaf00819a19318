// Package edgesetup implements `sotto-edge setup`, which configures and starts sotto-edge.service.
//
// Call [Run]. It guarantees that:
//   - nothing is changed until the configuration, DNS and the ports have been checked;
//   - if the server does not start, it is started with the settings that last ran;
//   - a further run keeps the data and the operator's edits, and restarts the server only for a change.
package edgesetup

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// The names that deploy/edge uses.
const (
	unit     = systemd.Edge
	unitUser = "sotto"
	dataDir  = "/var/lib/sotto"
)

// Answers are the arguments of `sotto-edge setup`.
type Answers struct {
	Host string `arg:"" help:"DNS name of this machine, such as meet.example.org, with the port unless it is 443."`

	BehindProxy      bool              `help:"Listen on loopback behind a web server on this machine, and print its configuration."`
	KernelForwarding *bool             `negatable:"" help:"Forward media and TURN with eBPF, which saves CPU time and gives the server more privileges (default: no)."`
	Set              map[string]string `mapsep:"none" help:"Key of the configuration file, such as media.public_addresses=203.0.113.10. Repeatable." placeholder:"KEY=VALUE"`
	NoDNSCheck       bool              `name:"no-dns-check" help:"Continue even if the DNS name does not resolve."`
}

// Config configures Run.
type Config struct {
	Answers
	// Preflight adds to a report what the server would refuse on this machine.
	Preflight func(ctx context.Context, report *config.Report, dataDir string)
	// Examine runs the checks of doctor.
	Examine func(cfg config.Config, dataDir string) []doctor.Line
	// Stdout receives only the owner token, and Stderr the report.
	Stdout, Stderr io.Writer
}

func (c Config) report(label, format string, args ...any) {
	hostsetup.Report(c.Stderr, label, format, args...)
}

// Run sets the server up, and prints its owner token.
func Run(ctx context.Context, cfg Config) error {
	p, err := makePlan(ctx, cfg)
	if err != nil {
		return fmt.Errorf("setup: %w\nNothing was changed", err)
	}
	if err := p.install(ctx); err != nil {
		return fmt.Errorf("setup: %w", err)
	}
	if err := p.server.AwaitCertificate(ctx); err != nil {
		return err
	}
	if b := p.server.Config.Backup; len(b.To) > 0 {
		p.report("Backups", "every %d h to %s", b.EveryHours, strings.Join(b.To, ", "))
	}
	isOK := func(l doctor.Line) bool { return l.Status == doctor.OK }
	if findings := slices.DeleteFunc(append(p.Examine(p.server.Config, p.server.DataDir), ExamineBackupKey()...), isOK); len(findings) > 0 {
		fmt.Fprint(p.Stderr, edition.Edge.RenameCommands("\n`sotto doctor` reports:\n"+doctor.Print(findings)))
	}
	p.server.PrintProxyRecipes()
	token, err := atomicfile.Read(datadir.OwnerToken(p.server.DataDir), 1<<10)
	if err != nil {
		return err
	}
	fmt.Fprintf(p.Stderr, "\nSotto is set up. Open %s, and create meetings with this owner token:\n", p.server.Config.Server.URL)
	_, err = fmt.Fprintf(p.Stdout, "%s\n", bytes.TrimSpace(token))
	return err
}
