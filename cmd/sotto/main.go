// Command sotto is the appliance with every feature, and its tools, in one binary. This package only parses
// flags and prints results; the packages under cmd/internal compose the processes.
package main

import (
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/bench"
	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/clihelp"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/appsctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/kmsctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/messagingctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/operationsctl"
	"github.com/sotto-edge/sotto/cmd/internal/features"
	"github.com/sotto-edge/sotto/cmd/internal/sdkcommand"
	"github.com/sotto-edge/sotto/cmd/internal/turnonly"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	build "github.com/sotto-edge/sotto/internal/version"
)

func main() { cli.Main(execute) }

// execute runs one command line and returns the exit code.
func execute(args []string, env environment) int {
	return appliance.Execute(cli.Program{
		Edition: edition.Full, Grammar: selectGrammar(args),
		Description: "An edge media appliance: video meetings, TURN relay, key management and accounts in one binary.",
		Bindings:    []kong.Option{kong.BindToProvider(newKMSEnvironment), kong.Bind(bench.Terminal{Out: env.Out, Err: env.Err})},
		Prepare:     func(command *kong.Context) error { return resolveServiceDatabase(command, env.Getenv) },
	}, features.All{}, args, env)
}

// Most commands use these types.
type (
	environment = cli.Environment
	location    = cli.Location
)

var version = build.String()

func newKMSEnvironment(env environment) kmsctl.Environment {
	return kmsctl.Environment{Streams: env.Streams(), Locate: func(l ctl.Location) (config.Config, string, error) { return location(l).Load(env) }}
}

// commands is the root of the command line.
type commands struct {
	Serve      appliance.ServeCommand `cmd:"" help:"Run the appliance. No flags are needed on a laptop."`
	TURN       turnonly.Command       `cmd:"" name:"turn" help:"Run only the TURN relay, with no other port open."`
	SIP        sipCommand             `cmd:"" name:"sip" help:"Run and back up a SIP gateway, apart from the appliance."`
	Bench      bench.Commands         `cmd:"" help:"Run a benchmark: start the server as a child process, apply load and report the results."`
	KMS        kmsCommand             `cmd:"" name:"kms" help:"Run and manage the key management service (KMS), on the appliance's machine or a separate one."`
	Identity   identityCommand        `cmd:"" help:"Run and back up the identity service (accounts, devices and roles), on the appliance's machine or a separate one."`
	Apps       appsctl.Apps           `cmd:"" help:"Create bots and approve integrations, signed in as a user."`
	Content    contentCommand         `cmd:"" help:"Enable and run the plaintext services of messaging, such as search."`
	Inbound    inboundCommand         `cmd:"" help:"Run the service for incoming webhooks and mail, apart from the appliance."`
	Connectors connectorCommands      `embed:""`
	Backup     backupCommand          `cmd:"" help:"Back up the appliance, its services and its configuration to backup.to, or to a directory."`
	Restore    restoreCommand         `cmd:"" help:"Restore the appliance and its services from a backup set, or verify one (--verify)."`
	Setup      setupCommand           `cmd:"" help:"Set up this machine with 'sotto setup you@example.org', or prepare and join a cluster."`
	Migrate    migrateCommand         `cmd:"" help:"Move the databases of a stopped appliance and its services from SQLite to the PostgreSQL databases in its configuration."`
	Doctor     doctorCommand          `cmd:"" help:"Check this machine's ports, buffers, clock, certificate and addresses, and suggest fixes."`
	Ctl        ctlCommand             `cmd:"" help:"Manage a running appliance: meetings, TURN, accounts and logs."`
	Config     cli.ConfigCommand      `cmd:"" help:"Print the annotated default configuration, validate a file, or convert coturn's."`
	Version    cli.VersionCommand     `cmd:"" help:"Print the version and the revision. The same as --version."`

	RecoveryKit  recoveryKitCommand         `cmd:"" help:"Print a current recovery kit, with the secrets that a restore needs."`
	VerifyClient operationsctl.VerifyClient `cmd:"" help:"Compare the web client that a server sends with the signed manifest of a release."`
	Compliance   messagingctl.Compliance    `cmd:"" help:"Search, export and archive messages, and list DLP alerts, as a compliance officer."`

	Unit unitCommand `cmd:"" help:"Run the appliance's services as systemd units, each as its own user. The Debian package uses this."`
	Kube kubeCommand `cmd:"" help:"Prepare the secrets and the pods of the Helm chart."`

	Shell shellCommands `embed:""`
}

// connectorCommands run the services that take part in meetings.
type connectorCommands struct {
	Recording recordingCommand `cmd:"" help:"Decrypt the recording of an end-to-end encrypted meeting, or run the recording connector."`
	Streaming streamingCommand `cmd:"" help:"Run a streaming connector, apart from the appliance."`
	Captions  captionsCommand  `cmd:"" help:"Run a captions connector, apart from the appliance."`
}

// shellCommands generate the completions and the manual page.
type shellCommands struct {
	Completion    clihelp.Completion    `cmd:"" help:"Print the completion script for a shell."`
	CompleteWords clihelp.CompleteWords `cmd:"" hidden:"" help:"Print the completions of a command line. The completion scripts use this."`
	SDK           sdkcommand.Command    `cmd:"" name:"sdk" help:"Write the npm package of the TypeScript SDK."`
	Man           manCommand            `cmd:"" help:"Print the manual page in roff format."`
}

type manCommand struct{}

// Run prints sotto(1).
func (manCommand) Run(parsed *kong.Context) error { return clihelp.PrintManPage(parsed, version) }

// selectGrammar returns the root of the command line. For a server, it has only the top-level command
// that args names: the model of all of them takes 6 MB to build, and leaves the heap fragmented.
func selectGrammar(args []string) any {
	if slices.Contains(args[:min(2, len(args))], "serve") {
		field, ok := reflect.TypeFor[commands]().FieldByNameFunc(func(name string) bool { return strings.ToLower(name) == args[0] })
		if ok {
			return reflect.New(reflect.StructOf([]reflect.StructField{field})).Interface()
		}
	}
	return new(commands)
}
