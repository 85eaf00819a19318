package backups

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	idleInterval   = time.Second
	activeInterval = 200 * time.Millisecond
	// partWait is how long the KMS waits for the other services. It follows a late one with another backup.
	partWait = 30 * time.Second
	// setWait is how long a set with a silent service counts as running.
	setWait = 5 * time.Minute
	// orderInterval is how often an order is repeated, for retries and for a service that has gained its lease.
	orderInterval = 5 * time.Second
	// markerInterval is how often the marker of a directory is checked.
	markerInterval = 3 * time.Second
	// repeatWait is how long a set that lacked space waits for its repetition, whose rate is limited.
	repeatWait = 70 * time.Second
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

// Coordinator writes the scheduled backups of one node as sets. The appliance's backup begins a set,
// the services follow it, and the KMS follows them, so that it has every key that they refer to.
//
// The turns are a function of the processes' status files. Leases copy those to every node, so the
// coordinators of a cluster agree without messages, and a restart loses nothing.
type Coordinator struct {
	node         Node
	log          *slog.Logger
	prepareUnits func(context.Context) error
	started      time.Time
	name         string // of the node; empty outside a cluster
	coreKey      string
	line         *currentLine

	mu          sync.Mutex
	history     []adminops.BackupSet // newest first
	configStamp string
}

// NewCoordinator must be called before the services start. prepareUnits makes root prepare the systemd
// units again.
func NewCoordinator(node Node, prepareUnits func(context.Context) error, log *slog.Logger) *Coordinator {
	c := &Coordinator{node: node, log: log, prepareUnits: prepareUnits, started: time.Now(), line: &currentLine{target: node.Core}}
	scheduled := len(node.Config.Backup.To) > 0
	err := markRecordingBackups(node.Core.Dir, scheduled && node.Config.Backup.Recordings)
	if scheduled {
		c.history, c.configStamp = node.ListSets(), stampConfiguration(node.ConfigFile)
		c.name, c.coreKey = readNodeName(node.Core.Dir), formatPublicKey(readCoreKey(node.Core.Dir))
		err = errors.Join(err, atomicfile.Put(locateNodeName(node.Core.Dir), []byte(c.name), 0o644))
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
	if !datadir.IsSeparated(n.Core.Dir) {
		n.SealConfiguration(c.log)
	}
	for _, to := range schedule.To {
		d, err := schedule.openWriter(to, n.Core, c.name)
		if err != nil {
			return err
		}
		d.prepare, d.recordings = c.prepareServices, n.describeRecordings().recordings
		for _, target := range targets {
			getOrder := func() order { return c.buildOrder(d, c.readParts(to), target.Name) }
			r := route{to: to, node: c.name, open: d.open, getOrder: getOrder, line: c.line}
			if err := schedule.startKeeper(group, target, r, n.Version, c.log); err != nil {
				return err
			}
		}
		group.Go("backup orders", func(ctx context.Context) error { return c.sendOrders(ctx, d) })
		group.Go("backup sets", func(ctx context.Context) error { return c.watchSets(ctx, d) })
		if !isBucket(to) {
			group.Go("backup marker", func(ctx context.Context) error { return c.watchMarker(ctx, d) })
		}
	}
	return nil
}

func (c *Coordinator) buildOrder(d *writer, parts partStatuses, service string) order {
	o := order{turn: parts.assignTurns(time.Now())[service], To: d.to, CoreKey: c.coreKey, Last: map[string]signedPart{}}
	for _, p := range parts {
		o.Last[p.service] = signedPart{p.SignedFile, p.Signer}
	}
	for _, p := range d.readCompleteSet().Parts {
		if p.Service == service {
			o.Pin = p.File
		}
	}
	return o
}

// sendOrders calls each service when its turn has come. One that is slow does not hold up the others.
func (c *Coordinator) sendOrders(ctx context.Context, d *writer) error {
	type delivery struct {
		busy      sync.Mutex
		after, at time.Time
	}
	var calls sync.WaitGroup
	defer calls.Wait()
	deliveries := map[string]*delivery{}
	var checked time.Time
	for interval := activeInterval; run.Sleep(ctx, interval); {
		parts, getLine := c.readParts(d.to), c.line.get
		if !parts[0].Checked.Equal(checked) { // the node with the lease may have begun a line
			checked, getLine = parts[0].Checked, c.line.refresh
		}
		line, err := getLine(ctx)
		if err != nil { // the appliance's own backup reports it
			interval = orderInterval
			continue
		}
		now := time.Now()
		for service, t := range parts.assignTurns(now) {
			last := cmp.Or(deliveries[service], &delivery{at: c.started.Add(time.Minute)}) // no overdue part precedes the first set
			if deliveries[service] = last; service == supervisor.Core || service == supervisor.Recordings || !last.busy.TryLock() {
				continue
			}
			calls.Go(func() {
				defer last.busy.Unlock()
				if !t.After.IsZero() && !t.After.Equal(last.after) && now.Truncate(time.Second).After(t.After) {
					c.refreshConfiguration(ctx)
				} else if t.After = last.after; now.Sub(last.at) < orderInterval {
					return
				}
				o := c.buildOrder(d, parts, service)
				if o.Line = line; d.sendOrder(ctx, c.node.Core.Dir, service, o) == nil { // its health check reports a service that is down
					last.after, last.at = t.After, now
				}
			})
		}
		if interval = idleInterval; now.Sub(parts.findStart()).Abs() < partWait {
			interval = activeInterval
		}
	}
	return nil
}

// watchSets records each set. One that lacked space is repeated once, because by then every service has pruned.
func (c *Coordinator) watchSets(ctx context.Context, d *writer) error {
	var repeated struct{ set, at time.Time }
	var last adminops.BackupSet
	for failing := false; run.Sleep(ctx, idleInterval); {
		var err error
		parts := c.readParts(d.to)
		set := parts.describeSet(d.to, c.name != "", time.Now())
		full := slices.ContainsFunc(set.Parts, func(p adminops.BackupPart) bool { return destination.ReportsFull(p.Error) })
		if set.State == adminops.BackupIncomplete && full && set.CreatedAt.After(repeated.at.Add(repeatWait)) {
			repeated.set, repeated.at = set.CreatedAt, pickLater(set.CreatedAt, time.Now())
			err = supervisor.RequestBackups(c.node.Core.Dir)
		}
		if full && set.CreatedAt.Equal(repeated.set) && time.Since(repeated.at) < repeatWait {
			set.State = adminops.BackupRunning
		}
		if !failing && set.State == last.State && isSameSet(set, last) {
			continue
		}
		if last = set; set.State == adminops.BackupComplete && !isSameSet(set, d.readCompleteSet()) {
			if err := c.finishSet(ctx, d, parts, set); ctx.Err() != nil {
				return nil
			} else if err != nil {
				set.State, set.Parts = adminops.BackupIncomplete, slices.Clone(set.Parts)
				set.Parts[0].State, set.Parts[0].Error = adminops.BackupIncomplete, err.Error()
			}
		}
		if err = errors.Join(err, c.saveSet(set)); err != nil && !failing {
			c.log.Error("cannot coordinate backups", "err", err)
		}
		failing = err != nil
	}
	return nil
}

// finishSet checks and signs a set whose parts are complete, and makes it the one that is never pruned.
// The first failure in a row begins another set.
func (c *Coordinator) finishSet(ctx context.Context, d *writer, parts partStatuses, set adminops.BackupSet) error {
	line, err := c.line.get(ctx)
	m := setManifest{Line: lineage.FormatID(line.ID), Node: c.name}
	for _, t := range c.node.ListTargets() {
		if i := slices.IndexFunc(parts, func(p partStatus) bool { return p.service == t.Name }); i >= 0 {
			m.addPart(t.locateBackups(c.name), parts[i])
		}
	}
	if !m.Began.After(line.From) && line.From.Before(time.Now()) {
		return nil // a restored lease has brought back the status of the parent line
	}
	if err := d.require(ctx); errors.Is(err, destination.ErrNoMarker) {
		return err // the files may be intact on a share that is not mounted, which has a fault of its own
	}
	if err == nil {
		c.forgetSwappedSets(ctx, d) // before the manifests of lost sets are pruned
		err = m.store(ctx, d.open, readCoreKey(c.node.Core.Dir), d.stateDir)
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil:
		c.markLostSets(ctx, d, parts)
		err = putJSON(locateState(d.stateDir, d.to, "set.json"), set, 0o600)
	case destination.ReadSetFailure(d.stateDir, d.to) == "":
		c.log.Error("a backup set has failed its check; repeating it", "to", d.to, "err", err)
		err = errors.Join(err, supervisor.RequestBackups(c.node.Core.Dir))
	}
	return errors.Join(err, destination.RecordSetFailure(d.stateDir, d.to, err))
}

// readCompleteSet returns the last complete set, or the zero value.
func (d *writer) readCompleteSet() (set adminops.BackupSet) {
	text, _ := os.ReadFile(locateState(d.stateDir, d.to, "set.json"))
	_ = json.Unmarshal(text, &set)
	return set
}

func (c *Coordinator) saveSet(set adminops.BackupSet) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.history = recordSet(c.history, set)
	return putJSON(locateHistory(c.node.Core.Dir), c.history, 0o600)
}

// watchMarker begins a set when a directory loses its marker, which raises the fault, and when it is back.
func (c *Coordinator) watchMarker(ctx context.Context, d *writer) error {
	status, _ := regular.Read(d.stateDir, d.to) // zero until the first attempt
	for usable := status.Why == ""; ctx.Err() == nil; run.Sleep(ctx, markerInterval) {
		stalled, err := c.awaitCheck(ctx, d, func() error {
			if mount.Ping(d.to); ctx.Err() != nil { // the marker may be cached
				return ctx.Err()
			}
			return d.require(ctx)
		})
		if stalled && slices.ContainsFunc(c.readParts(d.to), func(p partStatus) bool { return p.Why != "" }) {
			usable = false
		}
		if usable == (err == nil) || ctx.Err() != nil {
			continue
		}
		if usable = err == nil; usable {
			c.prepareServices(ctx)
		} else if !errors.Is(err, destination.ErrNoMarker) {
			continue
		}
		if err := supervisor.RequestBackups(c.node.Core.Dir); err != nil {
			c.log.Error("cannot coordinate backups", "err", err)
		}
	}
	return nil
}

// refreshConfiguration has an edited configuration encrypted before the KMS's part carries it.
func (c *Coordinator) refreshConfiguration(ctx context.Context) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if stamp := stampConfiguration(c.node.ConfigFile); stamp != c.configStamp {
		c.configStamp = stamp
		c.prepareServices(ctx)
	}
}

// prepareServices encrypts the configuration. With systemd units, root does that, and also gives the
// appliance its directories in each destination.
func (c *Coordinator) prepareServices(ctx context.Context) {
	if !datadir.IsSeparated(c.node.Core.Dir) {
		c.node.SealConfiguration(c.log)
	} else if err := c.prepareUnits(ctx); err != nil {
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
