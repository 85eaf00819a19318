package backups

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/supervisor"
)

// forgetSwappedSets drops the sets that are on another disk. The disk counts as swapped if it has no trace
// of the last complete set: one that is merely damaged leaves its manifest or the appliance's part.
func (c *Coordinator) forgetSwappedSets(ctx context.Context, d *writer) {
	dir, err := d.open(manifestDir)
	if err != nil {
		return
	}
	manifests, err := dir.List(ctx)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return
	}
	files, err := d.place.List(ctx)
	isElsewhere := func(set adminops.BackupSet) bool {
		if set.Destination != d.to || set.State != adminops.BackupComplete || len(set.Parts) == 0 {
			return false
		}
		core, ok := backup.ParseName(set.Parts[0].File)
		return ok && !slices.Contains(files, core.String()) && !slices.ContainsFunc(manifests, func(name string) bool {
			m, _ := parseManifestName(name)
			return m.Began.Equal(core.Made)
		})
	}
	if err != nil || !isElsewhere(d.readCompleteSet()) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.history = slices.DeleteFunc(c.history, isElsewhere)
	c.log.Info("the backup destination was swapped or emptied; the sets that it lacks are no longer listed", "to", d.to)
}

// markLostSets marks the earlier sets as incomplete whose part of the appliance has vanished, or that
// need a full backup which its service has found unusable.
func (c *Coordinator) markLostSets(ctx context.Context, d *writer, parts partStatuses) {
	files, err := d.place.List(ctx)
	if err != nil {
		return // the next set tries again
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	var lost int
	for i := range c.history {
		set := &c.history[i]
		if set.Destination != d.to || set.State != adminops.BackupComplete || time.Since(set.CreatedAt) > ScheduleOf(c.node.Config.Backup).Keep {
			continue
		}
		for j := range set.Parts {
			if file := parts.findLostFile(set.Parts[j], files); file != "" {
				set.State, set.Parts[j].State, set.Parts[j].Error = adminops.BackupIncomplete, adminops.BackupIncomplete, file+" is missing or damaged"
			}
		}
		if set.State != adminops.BackupComplete {
			lost++
		}
	}
	if lost > 0 {
		c.log.Warn("earlier backup sets have missing or damaged files, and cannot be restored", "to", d.to, "sets", lost)
	}
}

// findLostFile returns a file that a part needs and that is known to be lost, or "".
func (parts partStatuses) findLostFile(part adminops.BackupPart, coreFiles []string) string {
	name, ok := backup.ParseName(part.File)
	if !name.On.IsZero() {
		name = name.Full()
	}
	switch {
	case ok && part.Service == supervisor.Core && !slices.Contains(coreFiles, part.File):
		return part.File
	case ok && slices.ContainsFunc(parts, func(p partStatus) bool { return p.service == part.Service && p.Unusable == name.String() }):
		return name.String()
	}
	return ""
}
