// Package kmsserver composes the KMS process, and implements the commands that work on the database
// of a KMS directly. Start with [Run].
package kmsserver

import (
	"cmp"
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/feature/messaging/content/dlp"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/idlememory"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/access"
	"github.com/sotto-edge/sotto/kms/approvals"
	"github.com/sotto-edge/sotto/kms/auditarchive"
	"github.com/sotto-edge/sotto/kms/candidate"
	"github.com/sotto-edge/sotto/kms/commands"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/dlpregistry"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/joincheck"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/restoremark"
	"github.com/sotto-edge/sotto/kms/rotation"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/sealkey"
	"github.com/sotto-edge/sotto/kms/servicesettings"
	"github.com/sotto-edge/sotto/kms/setupcode"
	"github.com/sotto-edge/sotto/kms/signin"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Config configures Run. The help of `sotto kms serve` describes each option and its default.
type Config struct {
	Data, Domain, Database string
	Unseal                 UnsealConfig
	Identity, Issuers      string            // the source of user tokens; at most one is set
	IdentityTokenFile      string            // has the verifier token of Identity
	PeerRoots              string            // PEM file
	Peers                  map[string]string // appliance URL by domain
	ServiceKeys            map[string]string // candidate.Registry.Files
	RotationDays           int
	AuditKeepDays          int

	Socket, OpsSocket, AccountsSocket string

	Endpoint service.Endpoint
	Syslog   Syslog
	Pilot    PilotFlags
	Limits   keyring.Limits
	Backups  backups.Schedule
	Version  string

	Stdout, Stderr io.Writer
}

// applyDefaults fills in the optional paths and validates the options.
func (c *Config) applyDefaults() error {
	if c.Issuers != "" && c.Identity != "" {
		return errors.New("kms: --issuers and --identity cannot be used together")
	}
	if min(c.Limits.ResourcesPerDay, c.Limits.KeysPerDay, c.Limits.InvitationsPerDay) < 0 {
		return errors.New("kms: a daily limit cannot be negative")
	}
	if c.RotationDays < 0 || c.RotationDays > rotation.MaxDays {
		return fmt.Errorf("kms: --rotation-days must be 0 to %d", rotation.MaxDays)
	}
	if n := c.AuditKeepDays; n != 0 && (n < auditarchive.MinDays || n > auditarchive.MaxDays) {
		return fmt.Errorf("kms: --audit-keep-days must be 0, or %d to %d", auditarchive.MinDays, auditarchive.MaxDays)
	}
	c.Unseal.KeyFile = cmp.Or(c.Unseal.KeyFile, datadir.KMSSealKey(c.Data))
	c.Issuers = cmp.Or(c.Issuers, filepath.Join(c.Data, "issuers.pem"))
	c.OpsSocket = cmp.Or(c.OpsSocket, datadir.KMSOpsSocket(c.Data))
	c.AccountsSocket = cmp.Or(c.AccountsSocket, datadir.KMSAccountsSocket(c.Data))
	if c.Endpoint.Relay == "" {
		c.Socket = cmp.Or(c.Socket, datadir.KMSSocket(c.Data))
	}
	return c.Endpoint.Validate()
}

// Run serves a KMS in this process; see service.Run.
func Run(ctx context.Context, c Config) error {
	if err := c.applyDefaults(); err != nil {
		return err
	}
	instance := service.InheritInstance(enrollment.Instance{
		Service: datadir.KindKMS, Domain: c.Domain, Dir: c.Data, Database: c.Database, ExternalCertificate: c.Endpoint.Cert != "",
	})
	c.Database = instance.Database
	defer idlememory.AllowUnmapping(nil)()
	return service.Run(ctx, service.Config{
		Dir: c.Data, ReadySocket: c.OpsSocket, Stderr: c.Stderr,
		Admit: func(ctx context.Context, log *slog.Logger) error { return instance.Await(ctx, c.OpsSocket, log) },
	}, func(ctx context.Context, p *service.Process) error { return c.start(ctx, p, instance) })
}

// commitGrace is how long a stopping KMS waits for its transactions, including the last audit entries.
const commitGrace = 8 * time.Second

// start opens the components and starts their tasks.
func (c Config) start(ctx context.Context, p *service.Process, instance enrollment.Instance) error {
	group, log := p.Group, p.Log
	marker := service.KMSData(c.Data, c.Database).LossMarker()
	marker.Store.Log = log
	database, err := marker.OpenStore(ctx, func(tx *store.Tx) error { return restoremark.Record(tx, c.Domain) })
	if err != nil {
		return err
	}
	p.OnClose(database.Close)
	setupCode := setupcode.Verifier{Dir: c.Data, Store: database}
	isNew, err := setupCode.IsNew(ctx)
	if err != nil {
		return err
	}
	c.Unseal.dependencies = p.Dependencies
	barrier, err := c.Unseal.OpenBarrier(ctx, database, c.Data, log)
	if err != nil {
		return err
	}
	p.OnClose(barrier.Seal)
	if isNew && c.offersSetupCode() {
		if err := c.printSetupCode(ctx, setupCode); err != nil {
			return err
		}
	}
	sink, err := c.Syslog.start(database, p.Dependencies, log)
	if err != nil {
		return err
	}
	if sink != nil {
		p.OnClose(sink.Close)
	}
	if err := restoremark.Apply(ctx, c.Data, c.Domain, database); err != nil {
		return err
	}
	var hooks instanceHooks
	keysCfg := keyring.Config{Host: c.Domain, Store: database, Barrier: barrier, Spool: filepath.Join(c.Data, "spool"), Sink: sink, Limits: c.Limits, Log: log}
	if store.Remote(c.Database) {
		keysCfg.Instances = &keyring.Instances{ServiceRemoved: hooks.endSessions, Sealed: hooks.dropFederatedKeys}
	}
	keys, err := keyring.Open(keysCfg)
	if err != nil {
		return err
	}
	p.OnClose(keys.Close)
	// The tasks must end before the closers run, but only Close ends their wait for a commit that no standby confirms.
	context.AfterFunc(ctx, func() { time.AfterFunc(commitGrace, func() { _ = keys.Close() }) })
	if err := keys.Resume(ctx); err != nil && !errors.Is(err, seal.ErrSealed) {
		return err
	}
	var server *kms.Server
	users, follower, err := c.loadUsers(func(user, device string) { server.Forget(user, device) }, func() { server.Rejudge() }, log)
	if err != nil {
		return err
	}
	writes := store.NewWriteProbe(database)
	group.Go("write probe", writes.Run)
	var loss supervisor.LossWatcher
	marker.Running = database
	loss.Start(group, marker, log)
	ready := loss.Guard(func() error { return errors.Join(writes.Ready(), keys.Ready(), users.Ready()) })
	var peerRoots *x509.CertPool
	if c.PeerRoots != "" {
		if peerRoots, err = certfile.LoadPeerPool(c.PeerRoots); err != nil {
			return err
		}
	}
	certs := known.Config{Dir: c.Data, Domain: c.Domain, CertFile: c.Endpoint.Cert, KeyFile: c.Endpoint.Key}
	identity, err := known.Load(certs)
	if err != nil {
		return err
	}
	if err := instance.Register(ctx, database); err != nil {
		return err
	}
	auditLog := access.NewAuditLog(keys, c.Domain, func() bool { sealed, _ := barrier.Sealed(); return sealed }, log)
	peers, err := c.openFederation(keys, certs, peerRoots, p.Dependencies, log)
	if err != nil {
		return err
	}
	p.OnClose(peers.close)
	var resources interface {
		kms.Keys
		kms.Resources
	} = keys
	var groups kms.Groups
	var transfers keyring.Transfers
	joins := joincheck.NewClient()
	loadCertificate := func() ([][]byte, crypto.Signer, error) { return known.Certificate(certs) }
	members := access.FollowMembers(access.MembersConfig{Host: c.Domain, Keyring: keys, Store: database, Follower: follower, Joins: joins, Certificate: loadCertificate, Federated: peerRoots != nil, Log: log})
	if members != nil {
		resources, groups, transfers = members, members, members.NewTransfers()
	}
	ledger := decision.Ledger{Host: c.Domain, Keyring: keys, Store: database, Sink: sink}
	candidates := candidate.Registry{Ledger: ledger, Files: c.ServiceKeys}
	router, primaryRoots, err := c.openPilot(p, ledger, barrier, certs)
	if err != nil {
		return err
	}
	signIns := signin.New(signin.Config{Host: c.Domain, Keyring: keys, Store: database, Sink: sink, Log: log})
	runner := &commands.Runner{
		Host: c.Domain, Keyring: keys, Store: database, Barrier: barrier, Lifetime: ctx, Refused: auditLog.AdminRefused,
		ServiceRemoved: hooks.endSessions, SignIns: signIns, Transfers: transfers, RunXMPPCommand: members.RunXMPPCommand, FindSourceEnd: members.FindSourceEnd,
		Candidates: candidates, Providers: dlpregistry.Registry{Ledger: ledger, Prepare: dlp.PrepareProvider},
		Settings: servicesettings.Registry{Ledger: ledger, Barrier: barrier, Schemas: service.ListSchemas()}, SetupCode: setupCode,
	}
	server, err = kms.New(kms.Config{Host: c.Domain}, kms.Parts{
		Keys: resources, Resources: resources, Tokens: access.WithServices(users, keys, candidates.ListInbound), Gate: users, Consents: keyring.ConsentReader{Keyring: keys},
		Journal: sessionJournal{auditLog, kms.LogJournal{Log: log}}, Peers: peerRoots, Abroad: peers.holder(), Log: log,
		Memberships: keys.Memberships, Groups: groups, OpenResources: newOpenResources(keys, members, certs), Roles: newRoles(keys, members, certs),
		Disclosures: keyring.DisclosureLog{Keyring: keys}, Sources: access.NewSources(keys, members, runner.Settings),
		Certifier: keyring.Certifier{Keyring: keys, Certificate: loadCertificate},
		SignIns:   signIns, Router: router, Primary: primaryRoots, Commands: runner,
	}, identity)
	if err != nil {
		return err
	}
	hooks.targets.Store(&hookTargets{server, peers.forget})
	auditGroup := run.NewGroup(context.WithoutCancel(ctx)) // ends after the sessions
	auditGroup.Go("audit log", auditLog.Run)
	p.OnClose(auditGroup.Stop)
	group.Go("identity", known.Keeping(certs, identity, server.SetIdentities, log))
	group.Go("users", users.Run)
	metrics := c.newMetrics(server, keys.Quotas, router, ready)
	moderators := newModeratorJob(keys, log)
	metrics.ExposeJob(moderators)
	group.Go("moderators", moderators.Run)
	if members != nil {
		group.Go("directory groups", members.Groups.Run)
		obs.Expose(metrics, "sotto_kms_groups", members.Groups.Stats)
		group.Go("leavers", members.Reconciler.Run)
		bots := newStrandedBotJob(keys, log)
		metrics.ExposeJob(bots)
		group.Go("stranded bots", bots.Run)
		obs.Expose(metrics, "sotto_kms_leavers", func() (leaver.Stats, error) { return members.Reconciler.Stats(), nil })
	}
	getArchiving := c.startJobs(p, metrics, rotation.Schedule{Ledger: ledger, Barrier: barrier, Days: c.RotationDays}, candidates)
	if err := p.ServeStatus(ready, runner.WithOperatorCommands(ops.New(ops.Config{
		Keyring: keys, Ready: ready, Metrics: metrics.Handler(), Log: log,
		Forget: func(account string) { server.Forget(account, "") }, Sealed: peers.forget, SignIns: signIns, Transfers: transfers,
	}))); err != nil {
		return err
	}
	proofs, err := newProofVerifier(ctx, database, store.Remote(marker.Store.Database))
	if err != nil {
		return err
	}
	accounts := ops.Administration{
		Host: c.Domain, Keyring: keys, Refused: auditLog.AdminRefused, Log: log, Visitors: issuer.Visitors{
			Tokens: users, Proofs: proofs,
			SignedOut: func(device string) bool { return users.Admit(ctx, wire.Caller{Device: device}) != nil },
		},
	}.Handler()
	accounts = approvals.WithSeal(ctx, database, approvals.WithDependencies(p.Dependencies, accounts))
	if err := p.ServeSocket(c.AccountsSocket, joins.AcceptLocal(group.Context(), approvals.WithSummary(keys, getArchiving, approvals.WithRewinds(database, accounts)))); err != nil {
		return err
	}
	target := backups.TargetOf(service.KMSData(c.Data, c.Database))
	target.Running = database
	if err := c.Backups.Start(group, target, c.Version, log); err != nil {
		return err
	}
	addHealth := func(s *approvals.Summary) {
		s.Backups, s.Archiving, s.Dependencies = string(c.checkBackups()), getArchiving(), p.Dependencies.List(ctx)
	}
	return c.acceptClients(group, server, func(ctx context.Context, to door.Relay) {
		joins.AttachRemote(ctx, to)
		approvals.SendReports(ctx, keys, database, addHealth, to)
	}, log)
}

// instanceHooks passes the changes of other KMS instances to the parts that are opened after the
// keyring. Until then there are no sessions and no federated keys.
type instanceHooks struct{ targets atomic.Pointer[hookTargets] }

type hookTargets struct {
	server        *kms.Server
	dropFederated func()
}

func (h *instanceHooks) endSessions(account string) {
	if t := h.targets.Load(); t != nil {
		t.server.Forget(account, "")
	}
}

func (h *instanceHooks) dropFederatedKeys() {
	if t := h.targets.Load(); t != nil {
		t.dropFederated()
	}
}

// loadUsers returns the configured source of user tokens, and its Follower if it is an identity service.
func (c Config) loadUsers(signedOut func(user, device string), keysChanged func(), log *slog.Logger) (access.Users, *issuer.Follower, error) {
	if c.Identity == "" {
		users, err := access.LoadIssuerFile(c.Issuers, keysChanged, log)
		return users, nil, err
	}
	verifierToken, err := servicelink.LoadToken("kms: --identity-token-file", c.IdentityTokenFile)
	if err != nil {
		return nil, nil, err
	}
	if verifierToken == "" && strings.HasPrefix(c.Identity, "https://") {
		return nil, nil, errors.New("kms: an https URL in --identity requires --identity-token-file, with the token of the identity service's --verifier-token-file")
	}
	users := access.FollowIdentity(access.IdentityConfig{
		Address: c.Identity, Token: verifierToken, StateFile: filepath.Join(c.Data, "issuer"), SignedOut: signedOut, KeysChanged: keysChanged, Log: log,
	})
	return users, users.Follower, nil
}

// sessionJournal writes session events to the audit chain and to the process log.
type sessionJournal struct {
	audit *access.AuditLog
	log   kms.LogJournal
}

// Opened implements kms.Journal.
func (j sessionJournal) Opened(ctx context.Context, caller wire.Caller) error {
	if err := j.audit.SessionOpened(caller); err != nil {
		return err
	}
	return j.log.Opened(ctx, caller)
}

// Refused implements kms.Journal.
func (j sessionJournal) Refused(ctx context.Context, caller wire.Caller, cause kms.Cause) {
	if j.audit.SessionRefused(caller, string(cause)) {
		j.log.Refused(ctx, caller, cause)
	}
}

// acceptClients opens the client socket and the relay connection, and prints the banner.
func (c Config) acceptClients(group *run.Group, server *kms.Server, report func(context.Context, door.Relay), log *slog.Logger) error {
	serve := func(ctx context.Context, conn link.Conn) { server.Serve(ctx, conn) }
	var addresses []string
	if c.Socket != "" {
		l, err := door.Unix(c.Socket)
		if err != nil {
			return err
		}
		group.Go("socket", door.Listening(l, serve))
		addresses = append(addresses, c.Socket)
	}
	relays, err := c.Endpoint.Relays("kms", c.nameAtRelay(), log)
	if err != nil {
		return err
	}
	for _, relay := range relays {
		relay.Report = report
		group.Go("relay "+relay.URL(), relay.Serve(serve))
		addresses = append(addresses, relay.URL())
	}
	if run.Supervised() { // the appliance has its own banner
		return nil
	}
	if daemon.WantsJSON() {
		attributes := []any{"service", "kms", "domain", c.Domain, "addresses", addresses, "data", c.Data}
		if !c.Unseal.withoutFile() {
			attributes = append(attributes, "seal_key_file", c.Unseal.KeyFile)
		}
		daemon.PrintJSON(c.Stdout, "serving", attributes...)
		return nil
	}
	fmt.Fprintf(c.Stdout, "\n  KMS for %s\n\n", c.Domain)
	for _, w := range addresses {
		fmt.Fprintf(c.Stdout, "  Serving      %s\n", w)
	}
	fmt.Fprintf(c.Stdout, "  Data         %s\n", c.Data)
	if file := c.Unseal.KeyFile; !c.Unseal.withoutFile() {
		if sealkey.IsProtected(file) {
			file = sealkey.LocateCredential(file).File
		}
		fmt.Fprintf(c.Stdout, "  Seal key     %s (all keys are lost without it; keep a copy elsewhere)\n", file)
	}
	if c.Endpoint.Cert == "" {
		fmt.Fprintf(c.Stdout, "  Certificate  %s (self-signed; give it to clients as their trust root)\n", known.CertificateFile(c.Data))
	}
	fmt.Fprintf(c.Stdout, "  Press Ctrl-C to stop.\n\n")
	return nil
}
