package daemon

import (
	"log/slog"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/runningconfig"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// SaveStartedConfig keeps the file with which the server has started, for a rollback by setup.
func (o Options) SaveStartedConfig(started *config.Report, log *slog.Logger) {
	if o.hasRollback() {
		warnUnsaved(runningconfig.Save(o.DataDir, started.Document()), log)
	}
}

// SaveReloadedConfig updates that copy after a reload, which has not applied restartKeys.
func (o Options) SaveReloadedConfig(restartKeys []string, log *slog.Logger) {
	if o.hasRollback() {
		warnUnsaved(runningconfig.SaveReloaded(o.DataDir, o.Base().Document(), restartKeys), log)
	}
}

// hasRollback reports whether a setup command restarts this server. Others make no copy of the file's secrets.
func (o Options) hasRollback() bool {
	return o.Edition == edition.TURN && o.ConfigFile == systemd.RelayConfigFile || o.Edition == edition.Edge && o.ConfigFile == systemd.ConfigFile
}

func warnUnsaved(err error, log *slog.Logger) {
	if err != nil {
		log.Warn("no copy of this configuration was saved, so setup cannot go back to it", "err", err)
	}
}
