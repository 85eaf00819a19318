package cli

import (
	"cmp"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/kmsdomain"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/control/trial"
)

// ConfigVariable names the configuration file of a command that is given none.
const ConfigVariable = "SOTTO_CONFIG"

// Location selects the configuration file and the data directory.
type Location ctl.Location

// Load reads the configuration from the file and the environment, and resolves the data directory.
func (l Location) Load(env Environment) (config.Config, string, error) {
	report, err := l.readReport(env)
	if err != nil {
		return config.Config{}, "", err
	}
	return l.resolve(env, l.addStored(env, report))
}

// addStored returns a report with the settings that the console has stored.
func (l Location) addStored(env Environment, base *config.Report) *config.Report {
	dir, _ := config.ResolveDataDir(cmp.Or(l.Data, base.Config.Server.DataDir), env.Getenv, env.UID) // resolve reports the error
	return loadStored(env, base, dir)
}

func loadStored(env Environment, base *config.Report, dir string) *config.Report {
	report := settings.Load(base, dir)
	if report != base {
		for _, p := range env.Edition.ListProblems(report.Config) {
			report.Refuse(config.Problem{Key: p.Key, What: p.What + " (set in the console of sotto)"})
		}
	}
	return report
}

// readReport reads the file and the environment, and fills in the default that depends on the stored data.
func (l Location) readReport(env Environment) (*config.Report, error) {
	report, err := config.Read(l.Config, env.Environ)
	if err == nil {
		env.Edition.Restrict(report)
		dir, _ := config.ResolveDataDir(cmp.Or(l.Data, report.Config.Server.DataDir), env.Getenv, env.UID) // resolve reports it
		kmsdomain.Inherit(report, dir)
	}
	return report, err
}

// resolve returns the configuration of a valid report, and the data directory.
func (l Location) resolve(env Environment, report *config.Report) (config.Config, string, error) {
	if err := report.Err(); err != nil {
		return config.Config{}, "", err
	}
	cfg := report.Config
	if env.NoteConfig != nil {
		env.NoteConfig(cfg)
	}
	if l.Data != "" {
		cfg.Server.DataDir = l.Data
	}
	dir, err := config.ResolveDataDir(cfg.Server.DataDir, env.Getenv, env.UID)
	if err == nil {
		err = trial.CheckConfig(cfg, dir)
	}
	return cfg, dir, err
}

// NewClient returns the client of the admin API for the commands of `ctl`.
func (l Location) NewClient(env Environment, flags ctl.Flags) *ctl.Client {
	return &ctl.Client{
		Edition: env.Edition, Flags: flags, Streams: env.Streams(),
		Locate: func() (config.Config, string, error) { return l.Load(env) },
	}
}
