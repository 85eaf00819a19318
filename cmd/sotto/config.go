package main

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/settings"
	"github.com/sotto-edge/sotto/internal/systemd"
)

type configCommand struct {
	Print  configPrint  `cmd:"" default:"1" help:"Print the annotated configuration with its defaults."`
	Check  configCheck  `cmd:"" help:"Validate a configuration file and the SOTTO_ variables, and report all errors with line numbers."`
	Import configImport `cmd:"" help:"Convert coturn's turnserver.conf, and list the options that cannot be carried over."`
}

type configPrint struct{}

// Run prints the default configuration.
func (configPrint) Run(env environment) error {
	fmt.Fprint(env.out, config.Document(config.Default()))
	return nil
}

type configCheck struct {
	File      string `arg:"" optional:"" help:"Configuration file (default: the variable SOTTO_CONFIG, /etc/sotto/sotto.toml if it exists, or only the environment)."`
	Data      string `help:"Data directory; overrides server.data_dir." placeholder:"DIR"`
	Effective bool   `help:"Print every value with its source, and with secrets masked."`
	Offline   bool   `help:"Do not check certificates, directories and addresses: the configuration is for another machine."`
}

// Run validates the file and the environment as serve would read them.
func (c configCheck) Run(env environment) error {
	c.File = cmp.Or(c.File, env.getenv(configVariable))
	if _, err := os.Stat(systemd.ConfigFile); err == nil && c.File == "" && c.Data == "" {
		c.File = systemd.ConfigFile
	}
	report, err := config.Read(c.File, systemd.AddEnvironment(c.File, env.environ))
	if err != nil {
		return err
	}
	if !c.Offline {
		// Without a home directory there is no default; serve is then given -data.
		dir, _ := config.ResolveDataDir(cmp.Or(c.Data, report.Config.Server.DataDir), env.getenv, env.uid)
		report = settings.Load(report, dir)
		appliance.Preflight(context.Background(), report, dir)
		if err := systemd.CheckDirectory(dir); err != nil && systemd.Manages(c.File) {
			report.Warn(config.Problem{Key: "server.data_dir", What: err.Error()})
		}
	}
	if err = report.Err(); err != nil {
		fmt.Fprintln(env.err, err)
	}
	report.WriteWarnings(env.err)
	switch {
	case err != nil:
		return failed{1}
	case c.Effective:
		fmt.Fprint(env.out, report.Effective())
	default:
		fmt.Fprintf(env.out, "%s is valid\n", cmp.Or(c.File, "the configuration"))
	}
	return nil
}
