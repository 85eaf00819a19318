package main

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/identityserver"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

type identityCommand struct {
	Serve   identityServe   `cmd:"" help:"Run an identity service: accounts, devices and roles of one or more organizations."`
	Invite  identityInvite  `cmd:"" help:"Print a single-use bundle with which another node joins this identity service."`
	Join    identityJoin    `cmd:"" help:"Add this node to an identity service on PostgreSQL, with the bundle from 'sotto identity invite'."`
	Backup  identityBackup  `cmd:"" help:"Write the accounts and token signing keys to an encrypted file. The service may be running."`
	Restore identityRestore `cmd:"" help:"Restore a backup of an identity service, or verify it (--verify)."`
}

// identityServe does not read the appliance's configuration file: it may run on another machine.
type identityServe struct {
	Data        string            `help:"Data directory of the service (default: identity in the appliance's data directory)." placeholder:"DIR"`
	Domain      string            `default:"localhost" help:"Name of the service, which is the email domain of its first organization." placeholder:"DOMAIN"`
	Database    string            `help:"SQLite file or PostgreSQL connection string (default: <data>/identity.db)." placeholder:"DATABASE"`
	KMSRoots    string            `name:"kms-roots" help:"CA certificates (PEM) that clients should trust for the KMS. If unset, clients are offered no KMS." placeholder:"FILE"`
	SocketDir   string            `name:"door" help:"Directory for the Unix sockets that the appliance and the KMS connect to (default: <data>-door)." placeholder:"DIR"`
	AdminSocket string            `name:"admin" help:"Unix socket for the operator (default: <data>/admin.sock)." placeholder:"PATH"`
	Listen      string            `help:"Address to serve HTTPS on. Requires --cert, --listen-cert or --listen-self-signed. Browsers behind an appliance do not need it." placeholder:"HOST:PORT"`
	ListenCert  string            `help:"Certificate chain (PEM) of --listen, reloaded when it changes (default: --cert)." placeholder:"FILE"`
	ListenKey   string            `help:"Private key (PEM) of --listen-cert." placeholder:"FILE"`
	SelfSigned  bool              `name:"listen-self-signed" help:"Without --cert and --listen-cert, serve --listen with the self-signed <data>/https/cert.pem."`
	TokenFile   string            `name:"verifier-token-file" help:"File with a token of at least 16 characters that a KMS must present on --listen to read account status and revocations. If unset, --listen serves them to nobody." placeholder:"FILE"`
	URL         string            `help:"Public URL of --listen. It is the OAuth issuer, and enables the OAuth endpoints." placeholder:"URL"`
	Appliance   string            `name:"appliance-url" help:"URL of the appliance, where users authorize applications. Required by --url." placeholder:"URL"`
	Public      bool              `name:"public-console" help:"Set this if the appliance has console.public: administrators must then add a second factor within 24 hours."`
	AuditDays   uint16            `name:"audit-keep-days" help:"Days after which audit records are deleted, except those that name an account under a legal hold. 0: never." placeholder:"DAYS"`
	PerSource   int               `name:"max-connections-per-source" default:"4096" help:"Maximum open connections to --listen from one IPv4 address or IPv6 /64. Loopback is exempt; 0 means no limit." placeholder:"4096"`
	Peers       string            `type:"existingfile" help:"CA certificates (PEM) trusted for the identity services of --peer." placeholder:"FILE"`
	Peer        map[string]string `name:"peer" help:"Federated installation, such as example.net=wss://meet.example.net. Its users and ours can look each other up by a whole email address. Repeatable." placeholder:"DOMAIN=URL"`
	Backups     scheduleFlags     `embed:"" prefix:"backup-"`
	MailLinkURL string            `name:"mail-link-url" help:"URL of the appliance, for the links in mail. Required by --mail-server." placeholder:"URL"`
	Mail        service.MailFlags `embed:"" prefix:"mail-"`
	endpointFlags
	databaseFileFlag
}

// Run serves until SIGINT or SIGTERM.
func (c identityServe) Run(env environment) error {
	dir, err := serviceDir(env, c.Data, "identity")
	if err != nil {
		return err
	}
	return identityserver.Run(context.Background(), identityserver.Config{
		Data: dir, Domain: c.Domain, Database: c.Database, KMSRoots: c.KMSRoots, PeerRoots: c.Peers, Peers: c.Peer, PublicConsole: c.Public,
		SocketDir: c.SocketDir, AdminSocket: c.AdminSocket, Listen: c.Listen, MaxConnectionsPerSource: c.PerSource,
		ListenCert: c.ListenCert, ListenKey: c.ListenKey, SelfSigned: c.SelfSigned, URL: c.URL, ApplianceURL: c.Appliance,
		VerifierTokenFile: c.TokenFile, AuditKeepDays: int(c.AuditDays), Mail: c.Mail, MailLinkURL: c.MailLinkURL,
		Endpoint: service.Endpoint(c.endpointFlags), Backups: backups.Schedule(c.Backups),
		Version: version, Stdout: env.Out, Stderr: env.Err,
	})
}

type identityStorageFlags struct {
	Config   string `help:"Configuration file of the appliance that runs the service. It supplies the defaults of --data and --database. Without --data, the default is the variable SOTTO_CONFIG or /etc/sotto/sotto.toml." placeholder:"FILE"`
	Data     string `help:"Data directory of the service (default: identity in the appliance's data directory)." placeholder:"DIR"`
	Database string `help:"SQLite file or PostgreSQL connection string (default: <data>/identity.db)." placeholder:"DATABASE"`
}

func (f identityStorageFlags) locate(env environment) (enrollment.Instance, error) {
	return instanceFlags{Config: f.Config, Data: f.Data, Database: f.Database}.locate(env, datadir.KindIdentity)
}

type identityBackup struct {
	identityStorageFlags
	backupFlags
}

// Run backs up an identity service.
func (c identityBackup) Run(env environment) error {
	in, err := c.locate(env)
	if err != nil {
		return err
	}
	return c.write(env, backups.TargetOf(service.IdentityData(in.Dir, in.Database)))
}

type identityRestore struct {
	identityStorageFlags
	restoreFlags
}

// Run restores or verifies a backup of an identity service.
func (c identityRestore) Run(env environment) error {
	in, err := c.locate(env)
	if err != nil {
		return err
	}
	return c.restore(env, backups.TargetOf(service.IdentityData(in.Dir, in.Database)))
}
