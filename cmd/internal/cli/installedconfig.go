package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// locateInstalledConfig returns the file of the program's units, which need not exist.
func locateInstalledConfig(env Environment) string {
	if _, err := os.Stat(systemd.RelayConfigFile); env.Edition == edition.TURN && !errors.Is(err, fs.ErrNotExist) {
		return systemd.RelayConfigFile
	}
	return systemd.ConfigFile
}

// findInstalledConfig returns "" unless that file is set up and can be read.
func findInstalledConfig(env Environment) (string, error) {
	file := locateInstalledConfig(env)
	if file == systemd.ConfigFile {
		return systemd.FindConfig()
	}
	if _, err := os.ReadFile(file); err != nil {
		return "", err
	}
	return file, nil
}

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
		file, err := findInstalledConfig(env)
		if err != nil {
			fmt.Fprintf(env.Err, "%s: %v; using the default configuration (run as root to manage the installation)\n", env.Edition, err)
		}
		config.Target.SetString(file)
	}
	env.Environ = systemd.AddEnvironment(config.Target.String(), env.Environ)
	command.Bind(env)
}
