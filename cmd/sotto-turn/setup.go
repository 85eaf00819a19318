package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/feature/turnserver/relaysetup"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/turn/coturn"
)

type setupCommand struct {
	Start           setupStart           `cmd:"" default:"withargs" help:"Configure and start the relay. 'start' may be omitted; 'sotto-turn setup start --help' lists the flags."`
	Invite          setupInvite          `cmd:"" help:"Print what another relay needs to take over this one's calls, with all secrets. Pipe it into 'setup join'."`
	Join            setupJoin            `cmd:"" help:"Join the relays of the invitation on standard input. On a member, copy the credentials and rules again."`
	Undo            setupUndo            `cmd:"" help:"Stop the relay, set its configuration aside, and go back to coturn if setup has replaced it."`
	CopyCertificate setupCopyCertificate `cmd:"" hidden:"" help:"Update the relay's copy of a certificate, for sotto-turn-certificate.service."`
}

type setupStart struct {
	Host       string            `arg:"" help:"DNS name of this machine, such as turn.example.org, or its public address."`
	For        string            `enum:"synapse,nextcloud,jitsi," default:"" placeholder:"APPLICATION" help:"Print only the settings for synapse, nextcloud or jitsi."`
	Coturn     string            `enum:"import,replace," default:"" placeholder:"ACTION" help:"Stop an installed coturn without asking, and import its configuration or replace it."`
	Cert       string            `type:"path" and:"certificate" placeholder:"FILE" help:"Certificate chain (PEM) that another program renews (default: a web server's, or one by ACME)."`
	Key        string            `type:"path" and:"certificate" placeholder:"FILE" help:"Private key of --cert."`
	MediaPorts []string          `placeholder:"PORTS" help:"UDP ports of media servers on this machine, such as 10000,20000-40000, or none (default: those of Janus and Jitsi Videobridge)."`
	Set        map[string]string `mapsep:"none" placeholder:"KEY=VALUE" help:"Further configuration key, such as turn.tls_listen=:443. Repeat it for several."`

	CoturnVersion coturn.Version `placeholder:"VERSION" help:"Version of coturn, such as 4.6.1, whose defaults apply to an import (default: that of the installed one)."`

	FloatingAddress hostaddr.Floating `placeholder:"ADDRESS" help:"Spare address in this machine's subnet that a standby can take over. Behind a 1:1 NAT, write PUBLIC/LOCAL."`
	NoKeepalived    bool              `help:"Leave moving the floating address to the cloud."`
}

// Run sets the relay up.
func (c setupStart) Run(env cli.Environment) error {
	cfg := relaysetup.Config{
		Host: c.Host, Application: c.For, Coturn: c.Coturn, CoturnVersion: c.CoturnVersion, Certificate: tlscert.Files{Cert: c.Cert, Key: c.Key},
		MediaPorts: c.MediaPorts, Set: c.Set, Stdout: env.Out, Stderr: env.Err,
		Floating: c.FloatingAddress, NoKeepalived: c.NoKeepalived, CanStartEngine: canStartEngine,
	}
	if in, ok := env.In.(*os.File); ok && term.IsTerminal(int(in.Fd())) {
		cfg.Confirm = func(question string) bool {
			fmt.Fprint(env.Err, question, " [y/N] ")
			answer, _ := bufio.NewReader(in).ReadString('\n') // no answer means no
			return strings.HasPrefix(strings.ToLower(strings.TrimSpace(answer)), "y")
		}
	}
	return relaysetup.Run(context.Background(), cfg)
}

func canStartEngine(relay config.Config) bool {
	relay.TURN.Enabled = true // this program relays whatever the key says
	return turnserver.ExamineEngine(relay).Name != ""
}

type setupUndo struct{}

// Run undoes the setup.
func (setupUndo) Run(env cli.Environment) error {
	return relaysetup.Undo(context.Background(), env.Err)
}

type setupCopyCertificate struct{}

// Run copies the certificate.
func (setupCopyCertificate) Run() error { return relaysetup.CopyCertificate() }
