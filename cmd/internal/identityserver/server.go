// Package identityserver composes the process of the identity service. Start with [Run].
package identityserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/providers"
	"github.com/sotto-edge/sotto/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/net/httptunnel"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/idlememory"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/sealed"
)

// Config configures Run. The help of `sotto identity serve` describes each option and its default.
type Config struct {
	Data, Domain, Database  string
	KMSRoots                string            // PEM file
	PeerRoots               string            // PEM file
	Peers                   map[string]string // appliance URL by domain
	SocketDir, AdminSocket  string
	Listen                  string // address for HTTPS; empty: none
	MaxConnectionsPerSource int    // to Listen; 0: no limit
	ListenCert, ListenKey   string // PEM files; empty: those of Endpoint
	SelfSigned              bool   // Listen may do without either
	VerifierTokenFile       string // empty: Listen serves the status list and revocations to nobody
	URL, ApplianceURL       string // the OAuth issuer and the origin of its pages; empty: no OAuth endpoints
	PublicConsole           bool   // as in identity.Config
	AuditKeepDays           int

	Mail        service.MailFlags
	MailLinkURL string

	Endpoint service.Endpoint
	Backups  backups.Schedule
	Version  string

	Stdout, Stderr io.Writer

	verifierToken string // set by applyDefaults
}

// applyDefaults fills in the optional paths and validates the options.
func (c *Config) applyDefaults() (err error) {
	c.SocketDir = cmp.Or(c.SocketDir, datadir.IdentitySockets(c.Data))
	c.AdminSocket = cmp.Or(c.AdminSocket, filepath.Join(c.Data, datadir.IdentityAdminSocket))
	if c.Listen != "" && c.Endpoint.Cert == "" && c.ListenCert == "" && !c.SelfSigned {
		return errors.New("identity: --listen requires --cert or --listen-cert, because browsers and other services do not trust a self-signed certificate")
	}
	if err := c.validateListener(); err != nil {
		return err
	}
	if c.MaxConnectionsPerSource < 0 {
		return errors.New("identity: --max-connections-per-source must be 0 (no limit) or more")
	}
	if c.verifierToken, err = servicelink.LoadToken("identity: --verifier-token-file", c.VerifierTokenFile); err != nil {
		return err
	}
	return c.Endpoint.Validate()
}

// Run serves an identity service in this process; see service.Run.
func Run(ctx context.Context, c Config) error {
	if err := c.applyDefaults(); err != nil {
		return err
	}
	instance := service.InheritInstance(enrollment.Instance{
		Service: datadir.KindIdentity, Domain: c.Domain, Dir: c.Data, Database: c.Database, ExternalCertificate: c.Endpoint.Cert != "",
	})
	c.Database = instance.Database
	defer idlememory.AllowUnmapping(nil)()
	return service.Run(ctx, service.Config{
		Dir: c.Data, ReadySocket: c.AdminSocket, Stderr: c.Stderr,
		Admit: func(ctx context.Context, log *slog.Logger) error { return instance.Await(ctx, c.AdminSocket, log) },
	}, func(ctx context.Context, p *service.Process) error { return c.start(ctx, p, instance) })
}

// start opens the components and starts their tasks.
func (c Config) start(ctx context.Context, p *service.Process, instance enrollment.Instance) error {
	group, log := p.Group, p.Log
	seed, err := secretfile.LoadSeed(datadir.Seed(c.Data))
	if err != nil {
		return err
	}
	marker := service.IdentityData(c.Data, c.Database).LossMarker()
	marker.Store.Log = log
	database, err := marker.OpenStore(ctx, repairRewind)
	if err != nil {
		return err
	}
	p.OnClose(database.Close)
	certs := known.Config{Service: channel.ServiceIdentity, Dir: c.Data, Domain: c.Domain, CertFile: c.Endpoint.Cert, KeyFile: c.Endpoint.Key}
	peers, closePeers, err := c.openPeers(certs, p.Dependencies)
	if err != nil {
		return err
	}
	p.OnClose(closePeers)
	trustRoot, err := loadOwnRoot(certs)
	if err != nil {
		return err
	}
	restoreGC := idlememory.CollectEagerly() // the API's schemas are most of the live heap
	cfg := identity.Config{
		OAuthIssuer: c.URL, ApplianceURL: c.ApplianceURL, PublicConsole: c.PublicConsole, Mail: config.Mail(c.Mail), MailLinkURL: c.MailLinkURL, TrustRoot: trustRoot,
		Name: c.Domain, Store: database, Shared: store.Remote(marker.Store.Database), Seed: seed, KeyService: c.kmsRoots, Peers: peers, Log: log,
		AuditRetention: time.Duration(c.AuditKeepDays) * 24 * time.Hour,
	}
	cfg.Dependencies = p.Dependencies
	svc, err := identity.Open(ctx, cfg)
	restoreGC()
	if err != nil {
		return err
	}
	p.OnClose(svc.Close)
	claim, err := svc.Claim(ctx)
	if err != nil {
		return err
	}
	identities, err := known.Load(certs)
	if err != nil {
		return err
	}
	if err := instance.Register(ctx, database); err != nil {
		return err
	}
	var relayToken string
	if c.Endpoint.RelayTokenFile != "" {
		if relayToken, err = textfile.ReadToken(c.Endpoint.RelayTokenFile); err != nil {
			return fmt.Errorf("--relay-token-file: %w", err)
		}
	}
	public := tokens.RestrictStatus(svc, relayToken)
	channelServer, err := sealed.New(sealed.Config{
		Answer: func(ctx context.Context, text []byte) []byte { return httptunnel.Answer(ctx, public, text) }, Log: log,
	}, identities)
	if err != nil {
		return err
	}
	group.Go("identity", known.Keeping(certs, identities, channelServer.SetIdentities, log))
	var ready func() error // nil: the service checks its SQLite file itself
	if store.Remote(c.Database) {
		writes := store.NewWriteProbe(database)
		group.Go("write probe", writes.Run)
		var loss supervisor.LossWatcher
		marker.Running = database
		loss.Start(group, marker, log)
		ready = loss.Guard(writes.Ready)
		group.Go("shared state", sharedstate.NewPurgeJob(database, log).Run)
	}
	p.ReportStorage(service.IdentityData(c.Data, c.Database), nil)
	target := backups.TargetOf(service.IdentityData(c.Data, c.Database))
	target.Running = database
	if err := c.Backups.Start(group, target, c.Version, log); err != nil {
		return err
	}
	return c.acceptClients(p, svc, channelServer, claim, ready)
}

func repairRewind(tx *store.Tx) error {
	if err := core.SkipLostChanges(tx, time.Now()); err != nil {
		return err
	}
	return providers.SkipLostRevisions(tx, time.Now())
}

// loadOwnRoot returns the self-signed certificate, or nil if a CA has issued the service's certificate.
func loadOwnRoot(certs known.Config) ([]byte, error) {
	chain, _, err := known.Certificate(certs)
	if err != nil || certs.CertFile != "" {
		return nil, err
	}
	return chain[len(chain)-1], nil
}

// kmsRoots returns the trust roots of an organisation's KMS. It reads the file on every call,
// because the KMS may start later than this service.
func (c Config) kmsRoots(domain string) [][]byte {
	if c.KMSRoots == "" || domain != c.Domain {
		return nil
	}
	roots, _ := certfile.Load(c.KMSRoots) // none until the file exists
	return roots
}

// acceptClients opens the sockets and the relay connection, and prints the banner.
func (c Config) acceptClients(p *service.Process, svc *identity.Service, channelServer *sealed.Server, claim string, ready func() error) error {
	group, log := p.Group, p.Log
	if _, err := os.ReadFile(c.KMSRoots); errors.Is(err, os.ErrPermission) {
		log.Error("clients cannot use the KMS; make kms.roots_file readable by the user of this service", "err", err)
	}
	if err := errors.Join(os.MkdirAll(c.SocketDir, 0o755), os.Chmod(c.SocketDir, 0o755)); err != nil {
		return err
	}
	public := filepath.Join(c.SocketDir, datadir.IdentitySocket)
	if err := p.ServeSocket(public, tokens.AdmitAppliance(svc.Open())); err != nil {
		return err
	}
	if err := os.Chmod(public, 0o666); err != nil { // every request authenticates itself
		return err
	}
	if run.Supervised() { // the appliance continues its banner once the status socket answers
		c.printBanner(claim)
	}
	if err := p.ServeStatus(ready, svc.Operator()); err != nil {
		return err
	}
	serve := func(ctx context.Context, conn link.Conn) { channelServer.Serve(ctx, conn) }
	l, err := door.Unix(filepath.Join(c.SocketDir, datadir.IdentityRelaySocket))
	if err != nil {
		return err
	}
	group.Go("sealed", door.Listening(l, serve))
	if err := os.Chmod(filepath.Join(c.SocketDir, datadir.IdentityRelaySocket), 0o666); err != nil {
		return err
	}
	if c.Listen != "" {
		handler := tokens.RestrictToVerifiers(tokens.OmitRoles(identity.WithOAuth(svc, svc)), c.verifierToken)
		if err := c.serveHTTPS(group, handler, log); err != nil {
			return err
		}
	}
	relays, err := c.Endpoint.Relays("identity", c.Domain, log)
	if err != nil {
		return err
	}
	for _, relay := range relays {
		group.Go("relay "+relay.URL(), relay.Serve(serve))
	}
	if !run.Supervised() {
		c.printBanner(claim)
	}
	return nil
}
