package main

import (
	"fmt"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/internal/systemd"
)

// selectInstalledConfig sets an empty --config to the installed file, unless the command has been
// pointed at other data. A command that reads that file also gets the variables of the units.
func selectInstalledConfig(command *kong.Context, env environment) {
	var config *kong.Flag
	isElsewhere := env.getenv(configVariable) != "" || env.getenv("SOTTO_SERVER_DATA_DIR") != ""
	for _, flag := range command.Flags() {
		if flag.Name == "config" {
			config = flag
		}
		isElsewhere = isElsewhere || flag.Name == "data" && !flag.Target.IsZero()
	}
	if config == nil {
		return
	}
	if config.Target.IsZero() && !isElsewhere {
		file, err := systemd.FindConfig()
		if err != nil {
			fmt.Fprintf(env.err, "sotto: %v; using the default configuration (run as root to manage the installation)\n", err)
		}
		config.Target.SetString(file)
	}
	env.environ = systemd.AddEnvironment(config.Target.String(), env.environ)
	command.Bind(env)
}
