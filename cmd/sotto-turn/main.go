// Command sotto-turn is Sotto's TURN relay alone: eBPF, ACME, metrics and the coturn import, without
// meetings and without a database. It reads the configuration file of sotto.
package main

import (
	"strings"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/turnctl"
	"github.com/sotto-edge/sotto/cmd/internal/turnonly"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

func main() {
	cli.Main(cli.Program{
		Edition: edition.TURN, Grammar: new(commands), Bindings: []kong.Option{kong.Bind(cli.Preflight(turnonly.Preflight)), kong.PostBuild(renameDefaultFile)},
		Description: "A TURN relay (RFC 8656) that forwards in the kernel.",
	}.Execute)
}

// renameDefaultFile corrects the help of the flags that this program shares with sotto.
func renameDefaultFile(k *kong.Kong) error {
	return kong.Visit(k.Model, func(node kong.Visitable, next kong.Next) error {
		if value, ok := node.(*kong.Value); ok {
			value.Help = strings.ReplaceAll(value.Help, systemd.ConfigFile, systemd.RelayConfigFile)
		}
		return next(nil)
	})
}

// commands is the root of the command line.
type commands struct {
	Setup   setupCommand           `cmd:"" help:"Start the packaged relay with a certificate and a secret, and print the settings for Synapse, Nextcloud Talk and Jitsi."`
	Serve   turnonly.Command       `cmd:"" help:"Run the TURN relay, with no other port open."`
	Doctor  turnonly.DoctorCommand `cmd:"" help:"Check this machine's ports, clock, certificate and addresses, and suggest fixes."`
	Test    turnonly.TestCommand   `cmd:"" help:"Test a TURN relay over each transport from this machine, and name the cause of a failure."`
	Ctl     ctlCommand             `cmd:"" help:"Issue credentials, and manage the allocations of a relay that runs with --admin."`
	Config  cli.ConfigCommand      `cmd:"" help:"Print the annotated default configuration, validate a file, or convert coturn's."`
	Kube    kubeCommand            `cmd:"" help:"Commands that the Helm chart runs."`
	Version cli.VersionCommand     `cmd:"" help:"Print the version and the revision. The same as --version."`
}

type ctlCommand struct {
	cli.Location
	ctl.Flags

	Turn  turnctl.Commands `cmd:"" help:"Manage the TURN server."`
	Ready ctl.Ready        `cmd:"" help:"Fail unless the server is ready, as a health check."`
}

// ProvideClient gives kong the argument of the commands.
func (c *ctlCommand) ProvideClient(env cli.Environment) *ctl.Client { return c.NewClient(env, c.Flags) }
