package main

import (
	"fmt"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/internal/systemd"
)

// selectInstalledConfig sets an empty --config to the installed file, unless the command has been
// pointed at other data.
func selectInstalledConfig(command *kong.Context, env environment) {
	var config *kong.Flag
	for _, flag := range command.Flags() {
		switch {
		case flag.Name == "config":
			config = flag
		case flag.Name == "data" && !flag.Target.IsZero():
			return
		}
	}
	if config == nil || !config.Target.IsZero() || env.getenv(configVariable) != "" || env.getenv("SOTTO_SERVER_DATA_DIR") != "" {
		return
	}
	file, err := systemd.FindConfig()
	if err != nil {
		fmt.Fprintf(env.err, "sotto: %v; using the default configuration (run as root to manage the installation)\n", err)
	}
	config.Target.SetString(file)
}
