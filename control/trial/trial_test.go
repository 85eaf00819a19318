package trial_test

import (
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestCopyNamesNothingOfTheOriginal(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, os.WriteFile(trial.LocateConfig(dir), []byte("# an operator's own file\n"), 0o600), trial.CheckConfig(config.Default(), dir))

	exits := []string{
		"SOTTO_STORE_DATABASE=host=/original", "SOTTO_IDENTITY_DATABASE=host=/original", "SOTTO_KMS_SOCKET=/original/kms.sock",
		"SOTTO_BACKUP_TO=/original", "SOTTO_RECORDING_DIRECTORY=/original", "SOTTO_SERVER_LISTEN=:443",
	}
	original := must.Get(config.Read("", append(exits, "SOTTO_KMS_DOMAIN=example.org", "SOTTO_IDENTITY_DOMAIN=example.org")))(t)
	must.Succeed(t, trial.WriteConfig(dir, original), settings.Seed(dir, map[string]any{
		"backup.to": []string{"/mnt/original"}, "sip.enabled": true, "recording.keep_days": 900,
	}))
	report := settings.Load(must.Get(config.Read(trial.LocateConfig(dir), nil))(t), dir)
	must.Succeed(t, report.Err(), trial.CheckConfig(report.Config, dir))
	if c := report.Config; len(c.Backup.To)+len(report.Warnings) > 0 || c.SIP.Enabled || c.KMS.Domain != "" || c.Identity.Domain != "example.org" || c.Recording.KeepDays != 900 {
		t.Errorf("the copy has %+v and the warnings %v", c, report.Warnings)
	}
	for _, variable := range exits {
		cfg := must.Get(config.Read(trial.LocateConfig(dir), []string{variable}))(t).Config
		if err := trial.CheckConfig(cfg, dir); err == nil || !strings.Contains(err.Error(), "is a trial copy") {
			t.Errorf("%s: %v", variable, err)
		}
	}
}
