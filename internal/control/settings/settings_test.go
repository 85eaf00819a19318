package settings_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/settings"
	"github.com/sotto-edge/sotto/internal/lab/must"
)

func TestLoadTrustsNothing(t *testing.T) {
	dir, base := t.TempDir(), must.Get(config.Read("", nil))(t)
	must.Succeed(t, settings.Seed(dir, map[string]any{
		"recording.enabled": true, "recording.directory": dir, "streaming.max_streams": 9, "streaming.destinations": []string{"a=" + dir},
	}))
	report := settings.Load(base, dir)
	if r := report.Config.Recording; report.Err() != nil || !r.Enabled || r.Directory != "" {
		t.Errorf("recording: %+v, %v", r, report.Err())
	}
	if s := report.Config.Streaming; len(s.Destinations) > 0 || s.MaxStreams == 9 || len(report.Warnings) != 1 {
		t.Errorf("the invalid section was not ignored with a warning: %+v, %v", s, report.Warnings)
	}

	linked := t.TempDir()
	must.Succeed(t, os.Symlink(filepath.Join(dir, settings.FileName), filepath.Join(linked, settings.FileName)))
	if report := settings.Load(base, linked); report.Err() != nil || report.Config.Recording.Enabled || len(report.Warnings) != 1 {
		t.Errorf("a symbolic link was not ignored with a warning: %v, %v", report.Err(), report.Warnings)
	}
}
