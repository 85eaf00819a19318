package attach

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const restartTimeout = 2 * time.Second

// Config configures a Parent.
type Config struct {
	Dir        string          // data directory of the gateway
	Settings   config.SIP      // with ServerURL and ServerToken set
	ServerAddr string          // local address of the HTTPS port
	HTTPS, SIP *tlscert.Source // the same unless sip.cert_file is set
	// PublicAddresses is media.public_addresses, the default of sip.public_address.
	PublicAddresses []string
	Site            Site
}

// Parent is the appliance's end.
type Parent struct {
	cfg      Config
	restarts chan chan struct{} // Run closes each once the gateway has confirmed
}

// NewParent returns a Parent, which Run connects.
func NewParent(cfg Config) *Parent { return &Parent{cfg: cfg, restarts: make(chan chan struct{})} }

// Run connects to the gateway whenever it starts, until the context ends.
func (p *Parent) Run(ctx context.Context) error {
	return servicelink.KeepDialing(ctx, filepath.Join(p.cfg.Dir, datadir.SIPAttachSocket), p.sendAttachments)
}

// AnnounceRestart makes the gateway leave its calls to its next process. It does nothing if p is nil.
func (p *Parent) AnnounceRestart() error {
	if p == nil {
		return nil
	}
	confirmed, timeout := make(chan struct{}), time.After(restartTimeout)
	for restarts := p.restarts; ; restarts = nil {
		select {
		case restarts <- confirmed:
		case <-confirmed:
			return nil
		case <-timeout:
			return errors.New("the gateway does not respond")
		}
	}
}

// sendAttachments returns when the gateway exits or the context ends.
func (p *Parent) sendAttachments(ctx context.Context, conn net.Conn) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	var reader sync.WaitGroup
	defer reader.Wait()
	defer cancel()
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	confirmations := make(chan struct{}, 1)
	reader.Go(func() {
		defer cancel()
		if _, err := conn.Read(make([]byte, 1)); err == nil {
			confirmations <- struct{}{}
			_, _ = io.Copy(io.Discard, conn)
		}
	})
	next := attachment{Settings: p.cfg.Settings, PublicAddresses: p.cfg.PublicAddresses, Site: p.cfg.Site, ServerAddr: p.cfg.ServerAddr}
	var confirmed chan struct{}
	for ctx.Err() == nil {
		httpsChanged, sipChanged := p.cfg.HTTPS.Changed(), p.cfg.SIP.Changed()
		next.ServerCertificate = p.cfg.HTTPS.Leaf().Raw
		if next.Settings.TLSListen != "" {
			if next.KeyPair, err = p.cfg.SIP.PEM(); err != nil {
				return fmt.Errorf("certificate for SIP: %w", err)
			}
		}
		if json.NewEncoder(conn).Encode(next) != nil {
			break
		}
		select {
		case <-httpsChanged:
		case <-sipChanged:
		case confirmed = <-p.restarts:
			next.Restarting = true
		case <-confirmations:
			if next.Restarting = false; confirmed != nil {
				close(confirmed)
			}
		case <-ctx.Done():
		}
	}
	return nil
}
