package settings_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/test/lab/must"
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

func TestIgnoredSectionsKeepTheirRetention(t *testing.T) {
	base := must.Get(config.Read("", nil))(t)
	state := settings.State{Suspended: map[string]string{"history": "failed", "sip": "failed"}, Values: settings.Values{
		"history.keep_days": []byte("365"), "sip.cdr_keep_days": []byte("0"), "sip.max_calls": []byte("7"),
		"backup.keep_days": []byte("365"), "backup.every_hours": []byte("-1"),
	}}
	report, _ := state.Apply(base)
	must.Succeed(t, report.Err())
	if c := report.Config; c.History.KeepDays != 365 || c.SIP.KeepDays != 0 || c.Backup.KeepDays != 365 || c.SIP.MaxCalls == 7 {
		t.Errorf("want only the retention periods: %+v, %+v, %+v", c.History, c.SIP, c.Backup)
	}
	state.Values["backup.keep_days"] = []byte("1")
	report, _ = state.Apply(base)
	if c := report.Config; c.Backup.KeepDays != base.Config.Backup.KeepDays || c.History.KeepDays != 365 {
		t.Errorf("want only the invalid period ignored: %+v, %+v", c.Backup, c.History)
	}
}
