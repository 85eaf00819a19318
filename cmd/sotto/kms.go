package main

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/ctl/kmsctl"
	"github.com/sotto-edge/sotto/cmd/internal/kmsserver"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/kms/keyring"
)

type kmsCommand struct {
	Serve   kmsServe   `cmd:"" help:"Run a KMS for one email domain. Clients connect through an appliance or a Unix socket."`
	Audit   kmsAudit   `cmd:"" help:"List or verify the audit log of a KMS."`
	Init    kmsInit    `cmd:"" help:"Create the first root key, sealed by shares, a key file or a hardware module."`
	Reshare kmsReshare `cmd:"" help:"Replace the shares, key file or hardware module that unseals the root key. The KMS must be stopped."`
	Invite  kmsInvite  `cmd:"" help:"Print a single-use bundle with which another node joins this KMS."`
	Join    kmsJoin    `cmd:"" help:"Add this node to a KMS on PostgreSQL, with the bundle from 'sotto kms invite'."`

	Backup  kmsBackup  `cmd:"" help:"Write all wrapped keys to an encrypted file. The KMS may be running. The seal key is not included."`
	Restore kmsRestore `cmd:"" help:"Restore a backup of a KMS, or verify it (--verify)."`

	kmsctl.Commands
}

// kmsServe does not read the appliance's configuration file: it may run on another machine.
type kmsServe struct {
	Data     string            `help:"Data directory of the KMS (default: kms in the appliance's data directory)." placeholder:"DIR"`
	Domain   string            `default:"localhost" help:"Email domain whose keys the KMS holds." placeholder:"DOMAIN"`
	Database string            `help:"SQLite file or PostgreSQL connection string (default: <data>/kms.db)." placeholder:"DATABASE"`
	SealKey  string            `help:"Key file that unseals the root key. It must be outside the data directory, and is created on first start (default: <data>-seal/key)." placeholder:"FILE"`
	Identity string            `help:"Identity service whose users are accepted: a Unix socket or an https URL." placeholder:"SOCKET"`
	Token    string            `name:"identity-token-file" help:"File with the verifier token of the identity service, for an https URL in --identity." placeholder:"FILE"`
	Issuers  string            `help:"Ed25519 public keys (PEM) of token issuers, as an alternative to --identity. Reloaded when the file changes (default: <data>/issuers.pem)." placeholder:"FILE"`
	Peers    string            `type:"existingfile" help:"CA certificates (PEM) trusted for federated KMS peers. If unset, requests from peers are refused." placeholder:"FILE"`
	Peer     map[string]string `name:"peer" help:"KMS of another organization, such as example.net=wss://meet.example.net. Keys of that domain are fetched from it for local users. Repeatable." placeholder:"DOMAIN=URL"`
	Socket   string            `help:"Unix socket for clients (default: <data>/kms.sock, or none with --relay)." placeholder:"PATH"`
	Ops      string            `name:"ops-socket" help:"Unix socket for operators and health probes (default: <data>/ops.sock)." placeholder:"PATH"`
	Accounts string            `name:"accounts-socket" help:"Unix socket for administrators' requests that the appliance forwards (default: <data>/accounts.sock)." placeholder:"PATH"`
	Audit    syslogFlags       `embed:""`
	Limits   kmsLimitFlags     `embed:""`
	Backups  scheduleFlags     `embed:"" prefix:"backup-"`
	Unseal   unsealFlags       `embed:""`

	RotationDays  int               `default:"90" help:"Days after which the root key and the key-encryption keys are replaced. 0: no schedule."`
	AuditKeepDays int               `help:"Days after which audit records move from the database into compressed files in <data>/audit-archives. At least 7; 0: never." placeholder:"DAYS"`
	ServiceKeys   map[string]string `mapsep:"none" help:"File in which a local service (content, inbound, recorder, telephone, streaming or captions) lists its public keys, so that officers can approve them in the console. The appliance must not be able to write it. Repeatable." placeholder:"SERVICE=FILE"`
	kmsserver.PilotFlags
	endpointFlags
	databaseFileFlag
}

// kmsLimitFlags converts to keyring.Limits.
type kmsLimitFlags struct {
	ResourcesPerDay   int `default:"20000" help:"Resources that one account and its bots may create in a UTC day. 0: no limit."`
	KeysPerDay        int `default:"100000" help:"Keys that one account and its bots may create in a UTC day. 0: no limit."`
	InvitationsPerDay int `default:"100000" help:"Members that one account and its bots may add to resources in a UTC day. 0: no limit."`
}

// syslogFlags converts to kmsserver.Syslog.
type syslogFlags struct {
	Syslog      string `help:"Syslog server (TLS, RFC 5425) that receives every audit record, such as logs.example.org:6514." placeholder:"HOST:PORT"`
	SyslogRoots string `type:"existingfile" help:"CA certificates (PEM) trusted for the syslog server (default: the system's)." placeholder:"FILE"`
	SyslogCert  string `type:"existingfile" help:"Client certificate and private key (PEM) for the syslog server." placeholder:"FILE"`
}

// unsealFlags select an alternative to the seal key file.
type unsealFlags struct {
	Shares     bool   `help:"Unseal with shares, read from standard input, one per line."`
	Sealed     bool   `help:"Start sealed: no key is released until enough shares are submitted with 'sotto kms unseal'."`
	SealModule string `help:"Unseal with a hardware module: the command line of sotto-hsm, split at spaces." placeholder:"COMMAND"`
}

func (f unsealFlags) config(env environment, keyFile string) kmsserver.UnsealConfig {
	return kmsserver.UnsealConfig{KeyFile: keyFile, Shares: f.Shares, Sealed: f.Sealed, Module: f.SealModule, Stdin: env.In, Stderr: env.Err}
}

// Run serves until SIGINT or SIGTERM.
func (c kmsServe) Run(env environment) error {
	dir, err := serviceDir(env, c.Data, "kms")
	if err != nil {
		return err
	}
	return kmsserver.Run(context.Background(), kmsserver.Config{
		Data: dir, Domain: c.Domain, Database: c.Database, Unseal: c.Unseal.config(env, c.SealKey),
		Identity: c.Identity, IdentityTokenFile: c.Token, Issuers: c.Issuers, PeerRoots: c.Peers, Peers: c.Peer,
		Socket: c.Socket, OpsSocket: c.Ops, AccountsSocket: c.Accounts, RotationDays: c.RotationDays, AuditKeepDays: c.AuditKeepDays, ServiceKeys: c.ServiceKeys,
		Endpoint: service.Endpoint(c.endpointFlags), Syslog: kmsserver.Syslog(c.Audit), Backups: backups.Schedule(c.Backups),
		Pilot: c.PilotFlags, Limits: keyring.Limits(c.Limits), Version: version, Stdout: env.Out, Stderr: env.Err,
	})
}
