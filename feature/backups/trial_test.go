package backups

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestFilesOnlyRestoresRecordingsOfTrialCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m := h.machines[0]
		m.node.Config.Backup = config.Backup{}
		must.Succeed(t, os.RemoveAll(m.locateRecording(1)), trial.WriteConfig(m.node.Core.Dir, &config.Report{}))
		var out strings.Builder
		must.Succeed(t, Restore(t.Context(), RestoreConfig{Secret: Secret{KeyFile: h.keyFile}, From: h.to, FilesOnly: true}, m.node.ListTargets(), &out))
		if _, err := os.Stat(m.locateRecording(1)); err != nil {
			t.Error(err, out.String())
		}
	})
}
