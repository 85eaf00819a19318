package meetings

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/internal/system/capability"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

func TestOnlySottoLogsItsSetupCommand(t *testing.T) {
	for program, want := range map[edition.Edition]bool{edition.Full: true, edition.Edge: false} {
		var log strings.Builder
		fanOut{fallback: errors.New(capability.KernelForwardingRemedy)}.report(program, slog.New(slog.NewTextHandler(&log, nil)), obs.NewMetrics("test"))
		if strings.Contains(log.String(), "`sotto setup") != want {
			t.Errorf("%s logs %s", program, &log)
		}
	}
}
