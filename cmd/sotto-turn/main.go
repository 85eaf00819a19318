// Command sotto-turn is Sotto's TURN relay alone: eBPF, ACME, metrics and the coturn import, without
// meetings and without a database. It reads the configuration file of sotto.
package main

import (
	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/turnctl"
	"github.com/sotto-edge/sotto/cmd/internal/turnonly"
	"github.com/sotto-edge/sotto/internal/control/edition"
)

func main() {
	cli.Main(cli.Program{
		Edition: edition.TURN, Grammar: new(commands), Bindings: []kong.Option{kong.Bind(cli.Preflight(turnonly.Preflight))},
		Description: "A TURN relay (RFC 8656) that forwards in the kernel.",
	}.Execute)
}

// commands is the root of the command line.
type commands struct {
	Serve   turnonly.Command     `cmd:"" help:"Run the TURN relay, with no other port open."`
	Test    turnonly.TestCommand `cmd:"" help:"Test a TURN relay over each transport from this machine, and name the cause of a failure."`
	Ctl     ctlCommand           `cmd:"" help:"Issue credentials, and manage the allocations of a relay that runs with --admin."`
	Config  cli.ConfigCommand    `cmd:"" help:"Print the annotated default configuration, validate a file, or convert coturn's."`
	Version cli.VersionCommand   `cmd:"" help:"Print the version and the revision. The same as --version."`
}

type ctlCommand struct {
	cli.Location
	ctl.Flags

	Turn turnctl.Commands `cmd:"" help:"Manage the TURN server."`
}

// ProvideClient gives kong the argument of the commands.
func (c *ctlCommand) ProvideClient(env cli.Environment) *ctl.Client { return c.NewClient(env, c.Flags) }
