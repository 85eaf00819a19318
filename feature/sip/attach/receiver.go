package attach

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"sync/atomic"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
)

// errSettingsChanged ends a gateway that has outlived its appliance, so that its service manager
// starts it with the new settings.
var errSettingsChanged = errors.New("sip: the server's settings have changed, restarting")

// received is an attachment with its key pair parsed.
type received struct {
	attachment
	keyPair tls.Certificate
}

// Receiver is the gateway's end. Settings, Link and GetCertificate are valid once Attached is closed.
type Receiver struct {
	latest        atomic.Pointer[received]
	first         chan struct{} // closed once latest is set
	expectRestart func()
}

// NewReceiver returns a Receiver that calls expectRestart when the process is about to be replaced.
func NewReceiver(expectRestart func()) *Receiver {
	return &Receiver{first: make(chan struct{}), expectRestart: expectRestart}
}

// Attached returns a channel that is closed when the first settings have arrived.
func (r *Receiver) Attached() <-chan struct{} { return r.first }

// Settings returns the gateway's settings.
func (r *Receiver) Settings() config.SIP { return r.latest.Load().Settings }

// ListPublicAddresses returns the entries of media.public_addresses.
func (r *Receiver) ListPublicAddresses() []string { return r.latest.Load().PublicAddresses }

// DescribeSite returns the site of the appliance.
func (r *Receiver) DescribeSite() Site { return r.latest.Load().Site }

// GetCertificate returns the current certificate for SIP over TLS.
func (r *Receiver) GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	return &r.latest.Load().keyPair, nil
}

// Link returns the configuration of the gateway's link to the appliance.
func (r *Receiver) Link() phonelink.Config {
	settings := r.Settings()
	return phonelink.Config{
		URL: settings.ServerURL, Token: settings.ServerToken, Dial: r.dialServer,
		// The certificate is pinned instead: it may be self-signed or from a private CA.
		TLS: &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true, VerifyConnection: r.verifyServer},
	}
}

func (r *Receiver) dialServer(ctx context.Context, network, _ string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, r.latest.Load().ServerAddr)
}

func (r *Receiver) verifyServer(state tls.ConnectionState) error {
	if !bytes.Equal(state.PeerCertificates[0].Raw, r.latest.Load().ServerCertificate) {
		return errors.New("sip: the HTTPS port presented a certificate that is not the server's")
	}
	return nil
}

// Serve serves one connection at a time until the context ends or the settings change.
func (r *Receiver) Serve(ctx context.Context, l net.Listener) error {
	defer l.Close()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	for {
		conn, err := l.Accept()
		if err == nil {
			err = r.receiveFrom(ctx, conn)
		}
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (r *Receiver) receiveFrom(ctx context.Context, conn net.Conn) (err error) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	for decoder := json.NewDecoder(conn); ; {
		next := new(received)
		if decoder.Decode(&next.attachment) != nil {
			return nil // the appliance has stopped, and connects again when it starts
		}
		if len(next.KeyPair) > 0 {
			if next.keyPair, err = tls.X509KeyPair(next.KeyPair, next.KeyPair); err != nil {
				return fmt.Errorf("sip: certificate from the server: %w", err)
			}
		}
		if next.Restarting {
			r.expectRestart()
			_, _ = conn.Write([]byte{1}) // the next read reports a closed connection
		}
		switch previous := r.latest.Swap(next); {
		case previous == nil:
			close(r.first)
		case !reflect.DeepEqual(previous.Settings, next.Settings) || !slices.Equal(previous.PublicAddresses, next.PublicAddresses) || previous.Site != next.Site:
			r.expectRestart()
			return errSettingsChanged
		}
	}
}
