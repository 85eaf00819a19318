package supervisor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// Config configures a Set.
type Config struct {
	Descriptors Descriptors
	DataDir     string // of the appliance
	// Configure, if not nil, completes the arguments and the environment of a service before it starts.
	Configure func(*Descriptor) error
	// CurrentEnv is [run.ChildConfig.CurrentEnv] for every service.
	CurrentEnv func() []string
	Terminal   io.Writer // for services with Console
	Log        *slog.Logger
	Metrics    *obs.Metrics
}

// Set runs the services of an appliance as child processes, or watches them if systemd runs them.
// After Start its methods are safe for concurrent use.
type Set struct {
	cfg     Config
	members []*member
}

// member is the run-time state of one service.
type member struct {
	Descriptor
	tasks    []func(context.Context) error // see Set.Attach
	require  func() error                  // see Set.Require; nil: none
	child    atomic.Pointer[run.Child]     // nil: not started
	demanded atomic.Bool                   // EnableFile has been seen
	wake     chan struct{}
	turn     chan struct{} // see Set.Sequence; nil: the process starts at once

	unreadySince time.Time // zero while ready; owned by the caller of ListFaults
}

// NewSet returns a set that runs nothing until Start.
func NewSet(cfg Config) *Set {
	s := &Set{cfg: cfg}
	for _, d := range cfg.Descriptors {
		if d.Configured {
			s.members = append(s.members, &member{Descriptor: d, wake: make(chan struct{}, 1)})
		}
	}
	return s
}

// Descriptors returns the descriptors of all services, including those that are turned off.
func (s *Set) Descriptors() Descriptors { return s.cfg.Descriptors }

func (s *Set) findMember(name string) *member {
	for _, m := range s.members {
		if m.Name == name {
			return m
		}
	}
	return nil
}

// Attach adds a task, such as the appliance's end of a link, that starts when the service does and
// never if the service is turned off. Call it before Start.
func (s *Set) Attach(name string, task func(context.Context) error) {
	if m := s.findMember(name); m != nil {
		m.tasks = append(m.tasks, task)
	}
}

// Require makes the readiness of a service depend on a condition in the appliance. Call it before Start.
func (s *Set) Require(name string, check func() error) {
	if m := s.findMember(name); m != nil {
		m.require = check
	}
}

func (m *member) addRequirement(probe func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := probe(ctx); err != nil || m.require == nil {
			return err
		}
		return m.require()
	}
}

// Start runs the enabled services in the group, and later those that Demand finds enabled.
func (s *Set) Start(group *run.Group) error {
	for _, m := range s.members {
		if m.EnableFile != "" {
			group.Go(m.Name+" supervisor", func(ctx context.Context) error { return s.startOnDemand(ctx, group, m) })
		} else if err := s.startMember(group, m); err != nil {
			return fmt.Errorf("service %s: %w", m.Name, err)
		}
	}
	return nil
}

func (s *Set) startOnDemand(ctx context.Context, group *run.Group, m *member) error {
	for {
		if m.IsEnabled() {
			m.demanded.Store(true)
			err := s.startMember(group, m)
			if err == nil {
				return nil
			}
			s.cfg.Log.Error("cannot start a service", "process", m.Name, "err", err)
		}
		select {
		case <-m.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// Demand reports whether a service is enabled, and starts it if it has been enabled since Start.
// Requests that need the service call it, so that they need not wait for ListFaults.
func (s *Set) Demand(name string) bool {
	m := s.findMember(name)
	if m == nil || !m.IsEnabled() {
		return false
	}
	m.demanded.Store(true)
	select {
	case m.wake <- struct{}{}:
	default:
	}
	return true
}

func (s *Set) startMember(group *run.Group, m *member) (err error) {
	d, log := m.Descriptor, s.cfg.Log
	if s.cfg.Configure != nil {
		if err := s.cfg.Configure(&d); err != nil {
			return err
		}
	}
	uid, separated := 0, datadir.IsSeparated(s.cfg.DataDir)
	if !separated {
		if uid, err = d.Prepare(s.cfg.DataDir); err != nil {
			return err
		}
		if uid != 0 {
			if err := d.GrantOutputs(uid, 0); err != nil {
				log.Warn("service cannot be given its output directory", "process", d.Name, "err", err)
			}
		}
		if uid == 0 && os.Geteuid() == 0 {
			log.Warn("service runs as root: other users cannot traverse a parent of the data directory or write to its outputs, or this process lacks the capabilities to switch users", "process", d.Name, "data", s.cfg.DataDir)
		}
	}
	cfg := run.ChildConfig{
		Name: d.Name, Args: d.Args, Env: d.Env, User: uid, Ready: m.addRequirement(d.newProbe(s.cfg.DataDir).Check), Log: log,
		Prepare: func() error { return errors.Join(d.RestoreLossMarker(s.cfg.DataDir), d.AdoptFiles(uid)) }, CurrentEnv: s.cfg.CurrentEnv,
	}
	if uid == 0 || d.PrivilegedPort != 0 {
		cfg.Capabilities = d.Capabilities
	}
	if d.Console {
		cfg.Out, _ = s.cfg.Terminal.(*os.File) // nil if the output is not a file
	}
	child := run.NewChild(cfg)
	exposeChild(s.cfg.Metrics, child)
	m.child.Store(child)
	if separated {
		group.Go(d.Name, child.Watch)
	} else {
		group.Go(d.Name, func(ctx context.Context) error {
			if !m.awaitTurn(ctx) {
				return nil
			}
			return child.Run(ctx)
		})
		if d.PublicKeys.To != "" {
			group.Go(d.Name+" public keys", func(ctx context.Context) error {
				return servicekey.KeepCopying(ctx, d.PublicKeys.From, d.PublicKeys.To, log)
			})
		}
		if d.Certificate.To != "" {
			group.Go(d.Name+" certificate", func(ctx context.Context) error { return publishCertificate(ctx, d.Certificate, child, log) })
		}
	}
	if d.usesSQLite() {
		group.Go(d.Name+" loss marker", func(ctx context.Context) error { return d.keepMarkerCopy(ctx, s.cfg.DataDir, child, log) })
	}
	for _, task := range m.tasks {
		group.Go(d.Name+" link", task)
	}
	return nil
}

// Child returns the process of a service, or nil if it has not been started.
func (s *Set) Child(name string) *run.Child {
	if m := s.findMember(name); m != nil {
		return m.child.Load()
	}
	return nil
}

// NewProbe returns a new probe of a service, or nil if the service is turned off.
func (s *Set) NewProbe(name string) *Probe {
	if m := s.findMember(name); m != nil {
		return m.newProbe(s.cfg.DataDir)
	}
	return nil
}

// publishCertificate keeps the public copy of a certificate up to date until the context ends. The
// service creates the certificate when it first starts.
func publishCertificate(ctx context.Context, file FileCopy, child *run.Child, log *slog.Logger) error {
	tick := time.NewTicker(time.Minute)
	defer tick.Stop()
	for {
		changed := child.Changed()
		if err := certfile.Copy(file.From, file.To); err != nil && !errors.Is(err, fs.ErrNotExist) {
			log.Error("cannot publish the certificate of a service", "process", child.State().Name, "err", err) // meetings do not depend on it
		}
		select {
		case <-changed:
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}
