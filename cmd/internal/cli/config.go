package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// Preflight adds to a report what the server would refuse on this machine. dir is empty if it is not known.
type Preflight func(ctx context.Context, report *config.Report, dir string)

// ConfigCommand is `config`.
type ConfigCommand struct {
	Print  configPrint  `cmd:"" default:"1" help:"Print the annotated configuration with its defaults."`
	Check  configCheck  `cmd:"" help:"Validate a configuration file and the SOTTO_ variables, and report all errors with line numbers."`
	Import configImport `cmd:"" help:"Convert coturn's turnserver.conf, and list the options that cannot be carried over."`
}

type configPrint struct{}

// Run prints the default configuration.
func (configPrint) Run(env Environment) error {
	fmt.Fprint(env.Out, env.Edition.FormatDefaults())
	return nil
}

type configCheck struct {
	File      string `arg:"" optional:"" help:"Configuration file (default: the variable SOTTO_CONFIG, /etc/sotto/sotto.toml if it exists, or only the environment)." placeholder:"FILE"`
	Data      string `help:"Data directory; overrides server.data_dir." placeholder:"DIR"`
	Effective bool   `help:"Print every value with its source, and with secrets masked."`
	Offline   bool   `help:"Do not check certificates, directories and addresses: the configuration is for another machine."`
}

// Run validates the file and the environment as serve would read them.
func (c configCheck) Run(env Environment, preflight Preflight) error {
	c.File = cmp.Or(c.File, env.Getenv(ConfigVariable))
	installed := locateInstalledConfig(env)
	if _, err := os.Stat(installed); err == nil && c.File == "" && c.Data == "" {
		c.File = installed
	}
	report, err := config.Read(c.File, systemd.AddEnvironment(c.File, env.Environ))
	if err != nil {
		return err
	}
	env.Edition.Restrict(report)
	if !c.Offline {
		// Without a home directory there is no default; serve is then given --data.
		dir, _ := config.ResolveDataDir(cmp.Or(c.Data, report.Config.Server.DataDir), env.Getenv, env.UID)
		report = loadStored(env, report, dir)
		preflight(context.Background(), report, dir)
		if err := systemd.CheckDirectory(dir); err != nil && systemd.Manages(c.File) {
			report.Warn(config.Problem{Key: "server.data_dir", What: err.Error()})
		}
	}
	if err = report.Err(); err != nil {
		fmt.Fprintln(env.Err, err)
	}
	report.WriteWarnings(env.Err)
	switch {
	case err != nil:
		return Failed{Code: 1}
	case c.Effective:
		fmt.Fprint(env.Out, report.Effective())
	default:
		fmt.Fprintf(env.Out, "%s is valid\n", cmp.Or(c.File, "the configuration"))
	}
	return nil
}
