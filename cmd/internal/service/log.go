package service

import (
	"cmp"
	"io"
	"log/slog"
	"os"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// newLogger returns the logger of a service, and makes it the default of the libraries. An appliance
// that supervises the process reads its log as JSON and applies its own format and level.
func newLogger(w io.Writer) *slog.Logger {
	log, control := obs.NewLogger(w)
	format, level := "text", cmp.Or(os.Getenv(daemon.LogLevelVariable), "info")
	if run.Supervised() || daemon.WantsJSON() {
		format = "json"
	}
	if run.Supervised() && level != "debug" { // the appliance's level can be lowered by a reload
		level = "info"
	}
	if err := control.Set(format, level); err != nil {
		_ = control.Set(format, "info") // both are valid
		log.Warn("environment variable ignored", "name", daemon.LogLevelVariable, "err", err)
	}
	slog.SetDefault(log)
	return log
}
