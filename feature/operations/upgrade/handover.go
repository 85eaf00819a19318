package upgrade

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sotto-edge/sotto/control/admin"
	process "github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/system/gcdefer"
	"github.com/sotto-edge/sotto/internal/version"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
)

const (
	successorStartTimeout = time.Minute      // includes database migrations
	upgradeStepTimeout    = 20 * time.Second // for a step during which media flows
	frozenStepTimeout     = 5 * time.Second  // for a step during which it does not
	// handshakeGrace is how long the old process stays for connections that it accepted last.
	handshakeGrace = 500 * time.Millisecond
)

// handover is the old process's side of one attempt to upgrade.
type handover struct {
	cfg        *Config
	handedOver *atomic.Bool
	executable string // empty: the installed one
	successor  *process.Successor
	edges      edgeHandover

	mu     sync.Mutex
	frozen []frozenMeeting
	result admin.NodeUpgrade
}

type frozenMeeting struct {
	*signaling.Meeting
	checkpoint signaling.Checkpoint
}

// run returns an error only if this process serves on.
func (h *handover) run(ctx context.Context, force bool) (err error) {
	losses := h.listLosses()
	if len(losses) > 0 && !force {
		return fmt.Errorf("%s; nothing has changed (-force upgrades anyway)", strings.Join(losses, "; "))
	}
	h.result.Warnings = losses
	if err := h.prepare(ctx); err != nil {
		return fmt.Errorf("%w; the running process continues unchanged", err)
	}
	defer h.successor.Close()
	if err := h.moveMeetings(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	h.handedOver.Store(true)
	h.cfg.SetServing(false)
	h.warn("hand over", h.cfg.Process.HandOver(h.successor))
	grace := time.After(handshakeGrace)
	defer func() { <-grace }()
	if h.cfg.Cluster != nil {
		h.warn("stop replication", h.cfg.Cluster.StopAnnouncing())
	}
	h.abandonFrozen()

	ctx = context.WithoutCancel(ctx)
	h.warn("close the TURN server", h.cfg.Relay.Close())
	if h.cfg.Cluster != nil {
		h.cfg.Cluster.Pause()
	}
	h.warn("start serving", h.do(ctx, upgradeStepTimeout, process.Serve, nil))
	h.warn("close the media steering", h.cfg.Media.ReleaseSteering())
	h.warn("announce the restart to the SIP gateway", h.cfg.AnnounceRestart())
	h.warn("stop the child services", h.cfg.StopExclusive())
	h.warn("start the child services", h.do(ctx, upgradeStepTimeout, process.Finish, nil))
	return nil
}

// listLosses returns what an upgrade would lose and the operator must therefore accept.
func (h *handover) listLosses() (losses []string) {
	if kms := h.cfg.Services.Child("kms"); kms != nil && h.cfg.Settings.KMS.Sealed && !strings.Contains(fmt.Sprint(kms.State().Why), seal.ErrSealed.Error()) {
		losses = append(losses, "the KMS restarts sealed, and its share holders must run `sotto kms unseal` again")
	}
	unmovable := slices.DeleteFunc(signaling.NewHandovers(h.cfg.Plane.Service).Meetings(), (*signaling.Meeting).Movable)
	if len(unmovable) > 0 {
		losses = append(losses, fmt.Sprintf("PERC meetings cannot be handed over, and the participants of %d must join again", len(unmovable)))
	}
	return losses
}

// prepare starts the successor and has it read a checkpoint of each meeting, while they continue.
func (h *handover) prepare(ctx context.Context) (err error) {
	starting, cancel := context.WithTimeoutCause(ctx, successorStartTimeout, fmt.Errorf("not ready after %s", successorStartTimeout))
	defer cancel()
	inheritance := describeInheritance(h.cfg)
	inheritance.Executable = h.executable
	if h.successor, err = h.cfg.Process.StartSuccessor(starting, inheritance); err != nil {
		return err
	}
	if !version.IsSupported(h.successor.Version) {
		h.successor.Kill()
		return fmt.Errorf("version %s is too old to take over in place: to downgrade, restore a backup", h.successor.Version)
	}
	h.result.Version, h.result.PID = h.successor.Version, h.successor.PID()
	err = h.do(ctx, upgradeStepTimeout, process.Check, func(ctx context.Context, m *signaling.Meeting) (signaling.Checkpoint, error) {
		return m.Export(ctx, sfu.ICEOnly)
	})
	if err != nil {
		return err
	}
	if err := h.suspendReplication(ctx); err != nil {
		h.successor.Kill()
		return fmt.Errorf("suspend replication: %w", err)
	}
	return nil
}

// moveMeetings freezes all meetings and has the successor continue them. They share their sockets,
// so they move together. After an error this process serves again.
func (h *handover) moveMeetings(ctx context.Context) error {
	gcdefer.Begin()
	h.cfg.Process.Sockets.Pause()
	signaling.NewHandovers(h.cfg.Plane.Service).SetClosed(true)
	h.cfg.Relay.SuspendMediaFilter() // freezing would make it forget the sessions' addresses
	h.edges.media = h.cfg.Plane.Cascade
	pausedAt := time.Now()
	h.cfg.Media.SetPaused(true)
	err := h.do(ctx, frozenStepTimeout, process.Import, h.freeze)
	recoverable := err != nil
	if err == nil {
		err = h.do(ctx, frozenStepTimeout, process.Activate, nil)
		recoverable = errors.Is(err, process.ErrNotDelivered)
	}
	if err == nil {
		h.result.PauseSeconds = time.Since(pausedAt).Seconds()
		return nil
	}

	h.abandonFrozen()
	outcome := "the running process has taken the meetings back"
	if !recoverable { // the successor may have sent packets, and their SRTP indices must not be used again
		outcome = "the running process continues, but participants must join again"
	} else if lost := h.takeBack(ctx); lost != nil {
		outcome = fmt.Sprintf("the running process continues, but some participants must join again (%v)", lost)
	}
	h.edges.resume()
	h.cfg.Media.SetPaused(false)
	h.cfg.Relay.ResumeMediaFilter()
	h.cfg.Process.Sockets.Resume()
	signaling.NewHandovers(h.cfg.Plane.Service).SetClosed(false)
	if h.cfg.Cluster != nil {
		h.cfg.Cluster.ResumeReplication()
	}
	return fmt.Errorf("%w; %s", err, outcome)
}

func (h *handover) freeze(ctx context.Context, m *signaling.Meeting) (signaling.Checkpoint, error) {
	checkpoint, err := m.Export(ctx, sfu.Freeze)
	if err != nil {
		select {
		case <-m.Done(): // frozen without a checkpoint
			m.Abandon()
		default:
		}
		return checkpoint, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.frozen = append(h.frozen, frozenMeeting{m, checkpoint})
	h.result.Meetings++
	h.result.Sessions += checkpoint.Sessions()
	return checkpoint, nil
}

// abandonFrozen sends the output that the checkpoints cover, and tells the clients to resume.
func (h *handover) abandonFrozen() {
	for _, m := range h.frozen {
		h.warn("commit the checkpoint of "+m.Room(), m.Commit(context.Background(), m.checkpoint))
		m.Abandon()
	}
}

// takeBack continues the abandoned meetings from their checkpoints.
func (h *handover) takeBack(ctx context.Context) error {
	errs := []error{h.edges.takeBack(ctx)}
	for _, m := range h.frozen {
		standby, err := signaling.NewHandovers(h.cfg.Plane.Service).Import(ctx, m.checkpoint)
		if err == nil {
			_, err = standby.Activate(ctx)
			err = errors.Join(err, standby.Close())
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// do performs a step. Unless export is nil, it first sends a checkpoint of each movable meeting.
func (h *handover) do(ctx context.Context, timeout time.Duration, step process.Step, export func(context.Context, *signaling.Meeting) (signaling.Checkpoint, error)) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("step %q took longer than %s", step, timeout))
	defer cancel()
	warnings, err := h.successor.Do(ctx, step, func(send func([]byte) error) error {
		if export == nil {
			return nil
		}
		var exports errgroup.Group
		exports.SetLimit(process.Concurrency)
		if step == process.Import {
			exports.Go(func() error { return h.edges.freeze(send, h.cfg.Log) })
		}
		for _, m := range signaling.NewHandovers(h.cfg.Plane.Service).Meetings() {
			exports.Go(func() error {
				checkpoint, err := export(ctx, m)
				switch {
				case errors.Is(err, signaling.ErrMeetingGone), errors.Is(err, signaling.ErrNotMovable):
					return nil
				case err != nil:
					return fmt.Errorf("export the meeting in %s: %w", m.Room(), err)
				}
				return send(checkpoint.Expose())
			})
		}
		return exports.Wait()
	})
	h.result.Warnings = append(h.result.Warnings, warnings...)
	return err
}

// warn adds an error that cannot undo the upgrade to the result.
func (h *handover) warn(operation string, err error) {
	if err != nil {
		h.result.Warnings = append(h.result.Warnings, operation+": "+oneline.Format(err))
	}
}

func (h *handover) suspendReplication(ctx context.Context) error {
	if h.cfg.Cluster == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, upgradeStepTimeout)
	defer cancel()
	return h.cfg.Cluster.SuspendReplication(ctx)
}
