package cli

import (
	"fmt"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// selectInstalledConfig sets an empty --config to the installed file, unless the command has been
// pointed at other data. A command that reads that file also gets the variables of the units.
func selectInstalledConfig(command *kong.Context, env Environment) {
	var config *kong.Flag
	isElsewhere := env.Getenv(ConfigVariable) != "" || env.Getenv("SOTTO_SERVER_DATA_DIR") != ""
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
			fmt.Fprintf(env.Err, "%s: %v; using the default configuration (run as root to manage the installation)\n", env.Edition, err)
		}
		config.Target.SetString(file)
	}
	env.Environ = systemd.AddEnvironment(config.Target.String(), env.Environ)
	command.Bind(env)
}
