package kmsserver

import (
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"time"

	client "github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/pilot"
	"github.com/sotto-edge/sotto/kms/pilotlink"
	"github.com/sotto-edge/sotto/kms/relay"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

// secondaryTimeout is below the timeouts of clients, so that they get an answer.
const secondaryTimeout = 10 * time.Second

// PilotFlags pair the KMS with another of the same domain.
type PilotFlags struct {
	PrimaryRoots   string   `xor:"pilot" help:"Run as a secondary KMS, which serves only the KMS of the same domain that these certificates (PEM) authenticate." placeholder:"FILE"`
	SecondaryRoots string   `xor:"pilot" help:"Run as a primary KMS: forward requests for keys that it does not hold to the secondary KMS that these certificates (PEM) authenticate." placeholder:"FILE"`
	PilotUser      []string `help:"Account whose new spaces get their keys from the secondary KMS. Repeatable." placeholder:"ID"`
}

// openPilot returns kms.Parts.Router and kms.Parts.Primary.
func (c Config) openPilot(p *service.Process, ledger decision.Ledger, barrier *seal.Barrier, certs known.Config) (kms.Router, *x509.CertPool, error) {
	switch {
	case c.Pilot.SecondaryRoots == "" && len(c.Pilot.PilotUser) > 0:
		return nil, nil, errors.New("kms: --pilot-user requires --secondary-roots")
	case c.Pilot.PrimaryRoots != "":
		roots, err := certfile.LoadPeerPool(c.Pilot.PrimaryRoots)
		return pilot.Secondary{Ledger: ledger}, roots, err
	case c.Pilot.SecondaryRoots == "":
		return nil, nil, nil
	}
	roots, err := certfile.LoadPeerPool(c.Pilot.SecondaryRoots)
	if err != nil {
		return nil, nil, err
	}
	dial, err := c.newSecondaryDialer(p)
	if err != nil {
		return nil, nil, err
	}
	secondary, err := client.New(client.Config{
		Domain: c.Domain, Client: c.Domain, Roots: roots, Timeout: secondaryTimeout,
		Certificate: func() ([][]byte, crypto.Signer, error) { return known.Certificate(certs) },
		Dial:        func(ctx context.Context) (client.Conn, error) { return dial(ctx) },
	})
	if err != nil {
		return nil, nil, err
	}
	p.OnClose(secondary.Close)
	return &pilot.Primary{
		Ledger: ledger, Barrier: barrier, PilotUsers: c.Pilot.PilotUser, Log: p.Log,
		Forward: func(ctx context.Context, caller wire.Caller, r wire.Request) (*wire.Response, error) {
			return client.ForwardRequest(ctx, secondary, caller, r)
		},
		IssueTicket: newOpenResources(ledger.Keyring, nil, certs).IssueTicket, IssueRoles: newRoles(ledger.Keyring, nil, certs).IssueTicket,
	}, nil, nil
}

func (c Config) newSecondaryDialer(p *service.Process) (relay.Dial, error) {
	if c.Endpoint.Relay == "" {
		return pilotlink.AcceptConnections(p.Group, pilotlink.LocateSocket(c.Data))
	}
	relays, err := c.Endpoint.Relays("kms", pilotlink.NameSecondary(c.Domain), p.Log)
	return func(ctx context.Context) (conn link.Conn, err error) {
		for _, r := range relays {
			attempt, cancel := context.WithTimeout(ctx, secondaryTimeout/time.Duration(len(relays)))
			conn, err = r.DialAsClient(attempt)
			if cancel(); err == nil {
				break
			}
		}
		return conn, err
	}, err
}

// nameAtRelay returns the name under which the appliance relays to this KMS.
func (c Config) nameAtRelay() string {
	if c.Pilot.PrimaryRoots != "" {
		return pilotlink.NameSecondary(c.Domain)
	}
	return c.Domain
}
