package main

import (
	"log/slog"
	"path/filepath"
	"slices"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A service that is added without a backup fails here.
func TestEveryServiceHasABackup(t *testing.T) {
	dir, parser := t.TempDir(), must.Get(kong.New(new(commands)))(t)
	schedule := backups.Schedule{Keys: []string{"age1"}, To: []string{"https://s3.invalid/bucket"}}
	for _, d := range service.Describe(config.Default(), dir) {
		if d.Data == nil || len(d.Data.Files) == 0 {
			t.Errorf("%s has no backup: describe its state in Data", d.Name)
			continue
		}
		for _, file := range d.JoinFiles {
			if !slices.ContainsFunc(backups.TargetOf(d.Data).Files, func(pattern string) bool { return must.Get(filepath.Match(pattern, file))(t) }) {
				t.Errorf("%s: %s is copied to new nodes, but is in no backup", d.Name, file)
			}
		}
		must.Succeed(t, schedule.ConfigureService(&d, dir, slog.Default()))
		if _, err := parser.Parse(d.Args); err != nil {
			t.Errorf("%s does not accept the schedule: %v", d.Name, err)
		}
	}
}
