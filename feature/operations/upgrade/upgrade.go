// Package upgrade moves a node's meetings, sockets and services to a new process of the same node
// without ending the meetings. Package control/upgrade is the channel between the two processes.
//
// Call [CheckPredecessor] and [LockDataDir] first, and [Open] once the features are open. A successor then calls
// [Upgrader.Succeed].
package upgrade

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/supervisor"
	process "github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// Media is the media port, whose sockets both processes share during an upgrade.
type Media interface {
	// ListSockets returns the descriptors that the successor inherits, by name.
	ListSockets() map[string][]int
	// SetPaused and ReleaseSteering are called in the old process.
	SetPaused(bool)
	ReleaseSteering() error
	// StartReading and TakeSteering are called in the new one.
	StartReading()
	TakeSteering(context.Context)
}

// Relay is the TURN server, which the old process closes before the new one opens its ports.
type Relay interface {
	Ports() (plain, secure uint16)
	IsDraining() bool
	SetDraining(bool)
	SuspendMediaFilter()
	ResumeMediaFilter()
	Close() error
}

// Config is the state that an upgrade transfers, and the steps of the process that it triggers.
type Config struct {
	Process  *process.Process
	Lock     *dirlock.DirLock
	Settings config.Config
	Version  string
	Node     node.ID

	Plane    *member.MediaPlane
	Media    Media
	Relay    Relay
	Cluster  *member.Member // nil on a single node
	Services *supervisor.Set

	// StartRelay starts the new process's TURN server on the old one's ports.
	StartRelay func(plain, secure uint16) error
	// Announce tells local tools where the new process listens.
	Announce func() error
	// AnnounceRestart tells the child services that they will be restarted.
	AnnounceRestart func() error
	// StopExclusive and StartExclusive control the tasks that only one process may run.
	StopExclusive  func() error
	StartExclusive func()
	// SetServing records whether this process is the one that serves.
	SetServing func(bool)
	// Exit stops the old process.
	Exit func()

	Activity *activity.Log
	Log      *slog.Logger
}

// Upgrader replaces this process with a new one, and lets this one replace its predecessor.
type Upgrader struct {
	component.Parts

	ctx context.Context // ends when the process stops
	cfg Config
	// running is held during an upgrade, before Enable and after Disable.
	running    sync.Mutex
	enabled    atomic.Bool
	handedOver atomic.Bool
}

// Open returns an Upgrader that refuses upgrades until [Upgrader.Enable]. ctx ends when the process stops.
func Open(ctx context.Context, cfg Config) *Upgrader {
	u := &Upgrader{ctx: ctx, cfg: cfg}
	u.running.Lock()
	u.AddTask("upgrade", u.upgradeOnSignal())
	if cfg.Cluster != nil {
		cfg.Cluster.Links.Handle("POST "+upgradeLinkPath, u)
	}
	return u
}

// Succeed takes over from the predecessor.
func (u *Upgrader) Succeed(ctx context.Context) error {
	if err := u.cfg.Process.Predecessor().Follow(ctx, u.cfg.Version, &succession{cfg: &u.cfg}); err != nil {
		return err
	}
	u.cfg.SetServing(true)
	return nil
}

// Enable allows upgrades. Call it once the process serves.
func (u *Upgrader) Enable() {
	u.running.Unlock()
	u.enabled.Store(true)
}

// IsServing reports whether this process has started to serve, and has not handed over.
func (u *Upgrader) IsServing() bool { return u.enabled.Load() && !u.HandedOver() }

// Disable waits for a running upgrade, and refuses further ones.
func (u *Upgrader) Disable() { u.running.Lock() }

// HandedOver reports whether a successor has taken over.
func (u *Upgrader) HandedOver() bool { return u.handedOver.Load() }

// upgradeOnSignal returns a task that upgrades on each SIGUSR1.
func (u *Upgrader) upgradeOnSignal() func(context.Context) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1)
	return func(ctx context.Context) error {
		defer signal.Stop(signals)
		for {
			select {
			case <-signals:
				_, _ = u.upgrade(false, nil) // it logs the outcome
			case <-ctx.Done():
				return nil
			}
		}
	}
}

// UpgradeNode implements admin.Upgrader.
func (u *Upgrader) UpgradeNode(ctx context.Context, name string, force bool) (admin.NodeUpgrade, error) {
	if name != "self" && node.ID(name) != u.cfg.Node {
		return u.upgradeOtherNode(ctx, node.ID(name), force)
	}
	return u.upgrade(force, nil)
}

// upgrade replaces this process. It continues if the operator disconnects. Unless respond is nil,
// it gets the outcome before this process starts to stop.
func (u *Upgrader) upgrade(force bool, respond func(admin.NodeUpgrade, error)) (admin.NodeUpgrade, error) {
	result, err := u.tryUpgrade("", force, upgradedEvent)
	if respond != nil {
		respond(result, err)
	}
	if err == nil {
		u.cfg.Exit()
	}
	return result, err
}

// UpgradeTo replaces this process with an executable, which need not be installed yet.
func (u *Upgrader) UpgradeTo(executable string) error {
	_, err := u.tryUpgrade(executable, false, upgradedEvent)
	if err == nil {
		u.cfg.Exit()
	}
	return err
}

// ApplySettings replaces this process with one that reads the stored settings.
func (u *Upgrader) ApplySettings() error {
	_, err := u.tryUpgrade("", false, "settings.applied")
	if err == nil {
		u.cfg.Exit()
	}
	return err
}

const upgradedEvent = "server.upgraded"

// tryUpgrade audits a success as event, unless the version has changed.
func (u *Upgrader) tryUpgrade(executable string, force bool, event string) (admin.NodeUpgrade, error) {
	if !u.running.TryLock() {
		return admin.NodeUpgrade{}, errors.New("the server is already being upgraded, or is stopping")
	}
	defer u.running.Unlock()
	if u.handedOver.Load() {
		return admin.NodeUpgrade{}, errors.New("this process has just been replaced")
	}
	u.cfg.Log.Info("upgrade started")
	h := &handover{cfg: &u.cfg, handedOver: &u.handedOver, executable: executable, result: admin.NodeUpgrade{Node: string(u.cfg.Node), PreviousVersion: u.cfg.Version}}
	if err := h.run(u.ctx, force); err != nil {
		u.cfg.Log.Error("upgrade failed", "err", err)
		return admin.NodeUpgrade{}, err
	}
	r := h.result
	for _, warning := range r.Warnings {
		u.cfg.Log.Warn("upgrade needs attention", "reason", warning)
	}
	u.cfg.Log.Info("upgrade complete", "version", r.Version, "pid", r.PID, "meetings", r.Meetings, "sessions", r.Sessions, "pause_seconds", r.PauseSeconds)
	entry := activity.Entry{Kind: activity.Admin, Event: event}
	if event == upgradedEvent || r.Version != r.PreviousVersion {
		entry.Event, entry.Object = upgradedEvent, r.Version
	}
	u.cfg.Activity.Add(entry)
	return r, nil
}
