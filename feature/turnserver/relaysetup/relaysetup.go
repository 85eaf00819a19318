// Package relaysetup implements `sotto-turn setup`, which configures and starts the unit of the package
// sotto-turn.
//
// Call [Run], or [Join] on a further relay. It guarantees that:
//   - nothing is changed until the configuration is valid;
//   - if the relay does not start, it is started with the settings that last ran, or coturn runs again;
//   - a further run keeps the secret and the operator's edits, and finishes a run that was killed;
//   - the configurations of coturn and of web servers are only read.
package relaysetup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/turn/coturn"
)

// The names that deploy/turn uses.
const (
	configDir = "/etc/sotto-turn"
	dataDir   = "/var/lib/sotto-turn"
	unitGroup = "sotto-turn"
)

// Config holds the operator's choices.
type Config struct {
	// Host is the DNS name or the address that clients use.
	Host string
	// Application selects the settings to print; empty: those of all applications.
	Application string
	// Coturn is "import" or "replace"; empty: ask if coturn is installed.
	Coturn string
	// CoturnVersion selects the defaults of an import; zero: ask the installed program.
	CoturnVersion coturn.Version
	Certificate   tlscert.Files
	// MediaPorts are the UDP ports or ranges of media servers on this machine, or "none"; empty: detect them.
	MediaPorts []string
	Set        map[string]string
	// Floating becomes the relay's floating address, unless it is zero. With NoKeepalived, the cloud moves it.
	Floating     hostaddr.Floating
	NoKeepalived bool
	// CanStartEngine reports whether the engine of a configuration starts on this machine.
	CanStartEngine func(config.Config) bool
	// Confirm asks a question; nil: there is no terminal.
	Confirm func(question string) bool
	// Stdout receives the applications' settings, and Stderr the report.
	Stdout, Stderr io.Writer
}

func (c Config) report(subject, format string, args ...any) {
	const width = 13
	fmt.Fprintf(c.Stderr, "%-*s%s\n", width, subject, strings.ReplaceAll(fmt.Sprintf(format, args...), "\n", "\n"+strings.Repeat(" ", width)))
}

// Run sets the relay up, and prints the settings for its applications.
func Run(ctx context.Context, cfg Config) error {
	if err := checkUnit(ctx); err != nil {
		return err
	}
	p, err := makePlan(ctx, cfg)
	if err != nil {
		return err
	}
	if err := p.install(ctx); err != nil {
		return err
	}
	p.report("Relay", "running with %s; %s", systemd.RelayConfigFile, describeEngine(ctx))
	if err := p.installKeepalived(ctx); err != nil {
		return err
	}
	if err := p.awaitFloating(ctx); err != nil {
		return err
	}
	endpoints := listEndpoints(p.relay.TURN, p.awaitCertificate(ctx))
	p.report("Firewall", "open %s", describePorts(p.relay))
	if p.Floating != (hostaddr.Floating{}) {
		p.report("", "%s", p.describeClusterPorts())
		p.report("Standby", "on another machine, run `ssh THIS-RELAY sotto-turn setup invite | sotto-turn setup join`")
	}
	if len(endpoints) > 0 {
		p.report("Test", "from outside your network, run\n%s", formatTestCommand(p.Host, endpoints, len(p.relay.TURN.Secrets) > 0))
	}
	if len(p.relay.TURN.Secrets) == 0 {
		p.report("Credentials", "only the users in turn.users; Synapse, Nextcloud Talk and Jitsi need turn.secrets")
		return nil
	}
	_, err = io.WriteString(p.Stdout, formatSettings(p.Application, p.Host, p.relay.TURN.Secrets[0], endpoints))
	return err
}

func checkUnit(ctx context.Context) error {
	if os.Geteuid() != 0 {
		return errors.New("run setup as root")
	}
	file := systemd.ReadProperty(ctx, systemd.RelayUnit, "FragmentPath")
	switch {
	case file == "":
		return errors.New("setup needs systemd and the units of the package sotto-turn; without them, run `sotto-turn serve --config FILE`")
	case !strings.Contains(systemd.ReadProperty(ctx, systemd.RelayUnit, "ExecStart"), systemd.RelayConfigFile):
		return fmt.Errorf("%s does not read %s; move your configuration there, remove your own unit or override, and run `systemctl daemon-reload`",
			file, systemd.RelayConfigFile)
	}
	return nil
}

func isActive(ctx context.Context, unit string) bool {
	return systemd.Control(ctx, "is-active", unit) == nil
}
