package backups

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/adminops"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	idleInterval   = time.Second
	activeInterval = 200 * time.Millisecond
	// partWait is how long the KMS waits for the other services. It follows a late one with another backup.
	partWait = 30 * time.Second
	// setWait is how long a set with a silent service counts as running.
	setWait = 5 * time.Minute
	// grantWait is the time that root gets to prepare a destination that has just appeared.
	grantWait = 3 * time.Second
	// maxListedSets bounds the history of all destinations together.
	maxListedSets = 100
)

// Node describes the installation on one machine.
type Node struct {
	Config     config.Config
	ConfigFile string // empty: none
	Core       Target
	Services   supervisor.Descriptors
	Version    string // of this program
}

// Coordinator makes the scheduled backups of one node form sets. The appliance's backup begins a set,
// the services follow it, and the KMS follows them, so that it has every key that they refer to.
//
// The turns are a function of the processes' status files. Leases copy those to every node, so the
// coordinators of a cluster agree without messages, and a restart loses nothing.
type Coordinator struct {
	node         Node
	log          *slog.Logger
	prepareUnits func(context.Context) error
	started      time.Time

	published   turns
	history     []adminops.BackupSet   // newest first
	directories map[string]fs.FileInfo // of each destination; nil: it is missing
	configStamp string
}

// NewCoordinator publishes the first turns, and must be called before the services start. prepareUnits
// makes root prepare the systemd units again.
func NewCoordinator(node Node, prepareUnits func(context.Context) error, log *slog.Logger) *Coordinator {
	c := &Coordinator{node: node, log: log, prepareUnits: prepareUnits, started: time.Now(), directories: map[string]fs.FileInfo{}}
	scheduled := len(node.Config.Backup.To) > 0
	err := markRecordingBackups(node.Core.Dir, scheduled && node.Config.Backup.Recordings)
	if scheduled {
		c.published.Node, c.history, c.configStamp = readNodeName(node.Core.Dir), node.ListSets(), stampConfiguration(node.ConfigFile)
		c.published.CoreKey = formatPublicKey(readCoreKey(node.Core.Dir))
		c.detectNewDirectory()
		err = errors.Join(err, putJSON(locateTurns(node.Core.Dir), c.published, 0o644))
	}
	if err != nil {
		log.Error("cannot coordinate backups", "err", err)
	}
	return c
}

// Start runs the backups of the appliance and of its recordings, and orders those of the services.
func (c *Coordinator) Start(group *run.Group) error {
	n, schedule := c.node, ScheduleOf(c.node.Config.Backup)
	if len(schedule.To) == 0 {
		return nil
	}
	targets := []Target{n.describeCore()}
	if n.Config.Backup.Recordings {
		targets = append(targets, n.describeRecordings())
	}
	for _, target := range targets {
		if err := schedule.startKeepers(group, target, locateTurns(n.Core.Dir), n.Version, c.log); err != nil {
			return err
		}
	}
	if !datadir.IsSeparated(n.Core.Dir) {
		n.SealConfiguration(c.log)
	}
	group.Go("backup sets", c.run)
	group.Go("backup directories", c.watchDirectories)
	return nil
}

func (c *Coordinator) run(ctx context.Context) error {
	for interval, failing := activeInterval, false; run.Sleep(ctx, interval); {
		active, err := c.advanceSets(ctx, time.Now())
		if err != nil && !failing {
			c.log.Error("cannot coordinate backups", "err", err)
		}
		if interval, failing = idleInterval, err != nil; active {
			interval = activeInterval
		}
	}
	return nil
}

// advanceSets publishes the current turns, and reports whether a set has just begun.
func (c *Coordinator) advanceSets(ctx context.Context, now time.Time) (active bool, err error) {
	dir := c.node.Core.Dir
	next, history := turns{Node: c.published.Node, CoreKey: c.published.CoreKey, Parts: map[string]turn{}}, slices.Clone(c.history)
	for _, to := range c.node.Config.Backup.To {
		parts := c.readParts(to)
		for service, assigned := range parts.assignTurns(now) {
			next.Parts[formatTurnKey(service, to)] = assigned
		}
		set := parts.describeSet(to, next.Node != "", now)
		active = active || set.State == adminops.BackupRunning && now.Sub(set.CreatedAt) < partWait
		history = recordSet(history, set)
	}
	if !maps.Equal(next.Parts, c.published.Parts) {
		if stamp := stampConfiguration(c.node.ConfigFile); stamp != c.configStamp {
			c.configStamp = stamp
			c.prepareServices(ctx)
		}
		if err := putJSON(locateTurns(dir), next, 0o644); err != nil {
			return false, err
		}
		c.published = next
	}
	if !slices.EqualFunc(history, c.history, isSameSet) {
		if err := putJSON(locateHistory(dir), history, 0o600); err != nil {
			return false, err
		}
		c.history = history
	}
	return active, nil
}

// watchDirectories backs up to a destination once it has been created or mounted. It has a goroutine
// of its own, because a hung share blocks it.
func (c *Coordinator) watchDirectories(ctx context.Context) error {
	for run.Sleep(ctx, grantWait) {
		found := make(chan bool, 1)
		go func() { found <- c.detectNewDirectory() }()
		select {
		case <-ctx.Done():
		case appeared := <-found:
			if !appeared {
				continue
			}
			c.prepareServices(ctx)
			run.Sleep(ctx, grantWait)
			if err := supervisor.RequestBackups(c.node.Core.Dir); err != nil {
				c.log.Error("cannot coordinate backups", "err", err)
			}
		}
	}
	return nil
}

func (c *Coordinator) detectNewDirectory() (found bool) {
	for _, to := range ScheduleOf(c.node.Config.Backup).ListDirectories() {
		info, err := os.Stat(to)
		found = found || err == nil && !os.SameFile(info, c.directories[to])
		c.directories[to] = info
	}
	return found
}

// prepareServices gives each service its directory in every destination, and encrypts the configuration.
func (c *Coordinator) prepareServices(ctx context.Context) {
	var err error
	if dir := c.node.Core.Dir; datadir.IsSeparated(dir) {
		err = c.prepareUnits(ctx)
	} else {
		for _, d := range c.node.Services.Enabled() {
			err = errors.Join(err, ScheduleOf(c.node.Config.Backup).grantService(d, dir, c.log))
		}
		c.node.SealConfiguration(c.log)
	}
	if err != nil {
		c.log.Error("cannot prepare the backups of the services; restart Sotto", "err", err)
	}
}

func (c *Coordinator) readParts(to string) (parts partStatuses) {
	core := c.node.Core
	for _, process := range c.node.Services.ListBackupStates(core.Dir) {
		status, _ := regular.Read(process.Dir, to) // zero until the first attempt
		parts = append(parts, partStatus{process.Name, status})
	}
	if core.Markers.IsLost() { // the services go on without the appliance
		parts[0].Status = regular.Status{Tried: c.started.UTC(), Why: "suspended, because the database was lost"}
		text, _ := os.ReadFile(datadir.BackupRequest(core.Dir)) // its modification time can precede the request
		if requested, err := time.Parse(time.RFC3339Nano, strings.TrimSpace(string(text))); err == nil {
			parts[0].Tried = pickLater(parts[0].Tried, requested)
		}
	}
	return parts
}

func putJSON(file string, value any, mode fs.FileMode) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return atomicfile.Put(file, text, mode)
}
