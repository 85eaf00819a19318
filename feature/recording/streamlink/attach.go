package streamlink

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/control/tlscert"
)

// Attachment tells a child connector, which can read none of the appliance's files, how to reach
// the appliance. It has no destinations: the connector does not take those from the appliance's process.
type Attachment struct {
	URL, Token  string
	Addr        string // the local address of the HTTPS port, which URL may not resolve to
	Certificate []byte // that the port presents, in DER
}

// Attach sends the attachment whenever the child starts or the certificate changes, until the
// context ends.
func Attach(ctx context.Context, socket string, a Attachment, certificate *tlscert.Source) error {
	return servicelink.KeepDialing(ctx, socket, func(ctx context.Context, conn net.Conn) error {
		ctx, cancel := context.WithCancel(ctx)
		var reader sync.WaitGroup
		defer reader.Wait()
		defer conn.Close()
		reader.Go(func() {
			defer cancel()
			_, _ = io.Copy(io.Discard, conn) // until the child exits
		})
		for ctx.Err() == nil {
			changed := certificate.Changed()
			a.Certificate = certificate.Leaf().Raw
			_ = json.NewEncoder(conn).Encode(a) // the reader fails too
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
		return nil
	})
}

// ReceiveAttachments calls attached, which must not block, with the configuration of a Link once the
// first attachment has arrived, and keeps that configuration current. It returns when the context
// ends, or with an error when the connector must start again.
func ReceiveAttachments(ctx context.Context, l net.Listener, attached func(Config)) error {
	defer l.Close()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var latest atomic.Pointer[Attachment]
	receive := func(conn net.Conn) error {
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
		for decoder := json.NewDecoder(conn); ; {
			next := new(Attachment)
			if decoder.Decode(next) != nil {
				return nil // the appliance has stopped, and connects again when it starts
			}
			if previous := latest.Swap(next); previous == nil {
				attached(describeLink(&latest))
			} else if previous.Token != next.Token {
				return errors.New("the appliance's token has changed, restarting")
			}
		}
	}
	for {
		conn, err := l.Accept()
		if err == nil {
			err = receive(conn)
		}
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func describeLink(latest *atomic.Pointer[Attachment]) Config {
	return Config{
		URL: latest.Load().URL, Token: latest.Load().Token,
		Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, latest.Load().Addr)
		},
		// The certificate is pinned instead: it may be self-signed or from a private CA.
		TLS: &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true, VerifyConnection: func(state tls.ConnectionState) error {
			if !bytes.Equal(state.PeerCertificates[0].Raw, latest.Load().Certificate) {
				return errors.New("the HTTPS port presented a certificate that is not the appliance's")
			}
			return nil
		}},
	}
}
