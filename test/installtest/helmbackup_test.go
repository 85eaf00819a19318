//go:build linux

package installtest

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestChartMakesBackupsUnlessDeclined checks each component that has a database (C18).
func TestChartMakesBackupsUnlessDeclined(t *testing.T) {
	suite.Require(t, suite.Operations)
	suite.RequireTool(t, "helm")
	const bucket, credentials = "https://s3.example.net/backups/sotto?region=north", "/run/secret/backup-credentials"
	key := must.Get(age.GenerateX25519Identity())(t).Recipient().String()
	scheduled := "backup.key=" + key + ",backup.to=" + bucket
	const own = "core.config.backup.to={https://own/a},kms.args={--backup-to=https://own/a},identity.args={--backup-to=https://own/a}"
	render := func(values string) (string, error) {
		return tryRun(exec.Command(helm, "template", "sotto", chart, "--set=url=https://a,domain=a,image.repository=a,sip.enabled=true", "--set="+values))
	}

	for values, want := range map[string]string{
		"logFormat=json":                "backup.enabled=false",
		"backup=null":                   "backup.enabled=false", // as after helm upgrade --reuse-values
		"backup.key=" + key:             "set backup.key and backup.to",
		own:                             "sip would have no backups",
		scheduled + ",backup.to=/a":     "set backup.to to https://",
		scheduled + ",backup.key=AGE-S": "set backup.key to one public key",
	} {
		if out, err := render(values); err == nil || !strings.Contains(out, want) {
			t.Errorf("%s: got %.200q, want a refusal with %q", values, out, want)
		}
	}

	for values, want := range map[string][]string{
		scheduled:                  {"core", "identity", "kms", "sip"},
		scheduled + "," + own:      {"sip"},
		"backup.enabled=false":     nil,
		own + ",sip.enabled=false": nil,
	} {
		objects := parseObjects(t, must.Get(render(values))(t))
		var got []string
		for _, component := range components {
			settings := objects["ConfigMap/sotto-"+component].Data["sotto.toml"]
			for _, c := range objects["StatefulSet/sotto-"+component].Spec.Template.Spec.Containers {
				settings += strings.Join(c.Args, " ")
			}
			if contains(settings, key, bucket, credentials) == nil {
				got = append(got, component)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: the chart schedules the backups of %q, want %q", values, got, want)
		}
	}
}
