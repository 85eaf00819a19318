package content

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/servicesettings"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	consentInterval = time.Second
	// refusedInterval is longer because the KMS audits each refused session.
	refusedInterval = 30 * time.Second
	// consentLifetime bounds how long an appliance that blocks the KMS can hide a withdrawal.
	consentLifetime = time.Minute
	consentTimeout  = 10 * time.Second
)

// States of a service.
const (
	stateStarting   = "waiting for the KMS"
	stateNoKey      = "not set up"
	stateRefused    = "the KMS refuses its account"
	stateNoConsent  = "no consent"
	stateNoSettings = "not configured"
	stateFailed     = "failed: " // followed by the cause
	stateRunning    = "running"
)

// KeyFile returns the file with the key of a service's account.
func KeyFile(dir, service string) string { return filepath.Join(dir, service+".key") }

// AccountName returns the name of a service's KMS account. It includes a part of the key, so that
// processes on several machines can have an account each.
func AccountName(service string, key ed25519.PublicKey) string {
	return fmt.Sprintf("content-%s-%x", service, key[:4])
}

// serviceRunner starts and stops one service as its consent changes.
type serviceRunner struct {
	Definition
	cfg Config
	env Env // Keys is nil until the key file exists

	group *run.Group // of the running service; owned by run

	mu      sync.Mutex
	state   string
	channel *channelServer // nil unless it is running
	active  context.Context
	check   func() error // Service.Check
}

func (r *serviceRunner) run(ctx context.Context) error {
	defer func() {
		if r.stopService(stateStarting); r.env.Keys != nil {
			_ = r.env.Keys.kms.Close() // never fails
		}
	}()
	var confirmed time.Time
	var lastErr string
	for {
		interval := consentInterval
		switch consented, err := r.checkConsent(ctx); {
		case ctx.Err() != nil:
			return nil
		case consented:
			confirmed, lastErr = time.Now(), ""
			if err := r.startService(ctx); err != nil {
				r.env.Log.Error("service failed", "err", err)
				r.stopService(r.describeFailure(err))
				interval = refusedInterval
			}
		case errors.Is(err, errNoSettings):
			r.stopService(stateNoSettings)
		case err == nil, errors.Is(err, servicesettings.ErrNoConsent):
			r.stopService(stateNoConsent)
		case errors.Is(err, errNoKeyFile):
			r.stopService(stateNoKey)
		case errors.Is(err, kmswire.Refuse(kmswire.StatusUnauthorized, "")):
			r.stopService(stateRefused)
			interval = refusedInterval
		default:
			if err.Error() != lastErr && !errors.Is(err, errDisconnected) {
				lastErr = err.Error()
				r.env.Log.Warn("cannot ask the KMS for consent", "err", err)
			}
			if time.Since(confirmed) > consentLifetime {
				r.stopService(stateStarting)
				interval = consentInterval / 5
			}
		}
		r.waitForChange(ctx, interval)
	}
}

// describeFailure returns the state after an error of startService. The appliance reads the state,
// so it omits the error of a service that has run, which may quote plaintext.
func (r *serviceRunner) describeFailure(err error) string {
	if r.group != nil {
		return stateFailed + "see the log"
	}
	return fmt.Sprintf("%s%.300s", stateFailed, strings.TrimPrefix(oneline.Format(err), r.Name+": "))
}

// waitForChange returns after the interval, or earlier if the key file is touched.
func (r *serviceRunner) waitForChange(ctx context.Context, interval time.Duration) {
	start := time.Now()
	for run.Sleep(ctx, min(interval, consentInterval)) {
		if info, err := os.Stat(KeyFile(r.cfg.Dir, r.Name)); err != nil || info.ModTime().After(start) || time.Since(start) >= interval {
			return
		}
	}
}

var (
	errNoKeyFile  = errors.New("content: no key file")
	errNoSettings = errors.New("it has no approved settings")
)

func (r *serviceRunner) checkConsent(ctx context.Context) (bool, error) {
	if r.env.Keys == nil {
		client, err := r.newKMSClient()
		if err != nil {
			return false, err
		}
		r.env.Keys = &Keys{kms: client, domain: r.cfg.Domain, keys: map[string]kmswire.Key{}}
	}
	ctx, cancel := context.WithTimeout(ctx, consentTimeout)
	defer cancel()
	consented, err := r.env.Keys.kms.Consented(ctx)
	if !consented || r.Settings == nil {
		return consented, err
	}
	err = r.reloadSettings(ctx)
	return err == nil, err
}

// reloadSettings stops a service whose settings have changed.
func (r *serviceRunner) reloadSettings(ctx context.Context) error {
	settings, err := servicesettings.Fetch(ctx, r.env.Keys.kms)
	switch {
	case err != nil:
		return err
	case settings == nil:
		return errNoSettings
	case !maps.Equal(settings, r.env.Settings):
		r.stopService(stateStarting)
		r.env.Settings = settings
	}
	return nil
}

// findFailure returns why a service with consent does not work, or nil.
func (r *serviceRunner) findFailure() error {
	r.mu.Lock()
	state, check := r.state, r.check
	r.mu.Unlock()
	switch {
	case state == stateNoSettings:
		return errNoSettings
	case state == stateRunning && check != nil:
		return check()
	}
	return nil
}

func (r *serviceRunner) newKMSClient() (*kms.Client, error) {
	keyFile, err := secretfile.Read(KeyFile(r.cfg.Dir, r.Name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errNoKeyFile
	} else if err != nil {
		return nil, err
	}
	defer clear(keyFile)
	key, _, err := kms.ServiceCredentials(r.cfg.Domain, r.Name, string(r.Type), keyFile)
	if err != nil {
		return nil, err
	}
	core := r.env.Core
	cfg := kms.Config{Domain: r.cfg.Domain, Client: "content", Dial: func(ctx context.Context) (kms.Conn, error) {
		conn, err := contentlink.DialTunnel(ctx, core, contentlink.KMSTunnel)
		if err != nil {
			return nil, err
		}
		return link.Stream(conn), nil
	}}
	cfg.LoadRoots = func() (*x509.CertPool, error) { return certfile.LoadPool(r.cfg.KMSRootsFile) }
	if cfg.Key, cfg.Token, err = kms.ServiceCredentials(r.cfg.Domain, AccountName(r.Name, key.Public().(ed25519.PublicKey)), string(r.Type), keyFile); err != nil {
		return nil, err
	}
	return kms.New(cfg)
}

// startService starts the service unless it is running. It returns the error of one that has failed.
func (r *serviceRunner) startService(ctx context.Context) error {
	if r.group != nil {
		if r.group.Context().Err() != nil {
			return r.group.Wait()
		}
		return nil
	}
	service, err := r.New(r.env)
	if err != nil {
		return err
	}
	r.group = run.NewGroup(ctx)
	if service.Run != nil {
		r.group.Go("service", service.Run)
	}
	if service.Consume != nil || service.Maintain != nil {
		feed := newFeedReader(r.Name, r.env, service.Consume)
		if service.Cursor != "" {
			feed.cursor = service.Cursor
		}
		r.group.Go("feed", func(ctx context.Context) error { return feed.followWithLease(ctx, service.Maintain) })
	}
	r.mu.Lock()
	r.check = service.Check
	r.mu.Unlock()
	r.setState(r.group.Context(), stateRunning, &channelServer{name: r.Name, env: r.env, operations: service.Operations})
	return nil
}

func (r *serviceRunner) stopService(state string) {
	r.setState(context.Background(), state, nil)
	if r.group != nil {
		_ = r.group.Stop() // startService reports a failure
		r.group = nil
	}
	if r.env.Keys != nil {
		r.env.Keys.wipe()
	}
}

func (r *serviceRunner) setState(active context.Context, state string, channel *channelServer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if state != r.state && state != stateNoKey && state != stateStarting {
		r.env.Log.Info("service state changed", "state", state)
	}
	r.state, r.channel, r.active = state, channel, active
}

func (r *serviceRunner) readState() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state
}

// answer passes a request to the service. The end of consent cancels it.
func (r *serviceRunner) answer(ctx context.Context, request contentlink.ForwardedRequest) (wire.ServiceResponse, error) {
	r.mu.Lock()
	state, channel, active := r.state, r.channel, r.active
	r.mu.Unlock()
	switch {
	case state == stateStarting || strings.HasPrefix(state, stateFailed):
		return wire.ServiceResponse{}, wire.Errorf(wire.CodeUnavailable, "the service is not running; repeat the request")
	case channel == nil:
		return wire.ServiceResponse{}, wire.NoConsent()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(active, cancel)()
	return channel.answer(ctx, request)
}
