package main

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/internal/atomicfile"
	"github.com/sotto-edge/sotto/internal/dpop"
	"github.com/sotto-edge/sotto/internal/issuer"
	"github.com/sotto-edge/sotto/internal/run"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

// kmsCommand is the customer's side of the trust boundary (docs/kms.md).
type kmsCommand struct {
	Serve   kmsServe   `cmd:"" help:"Run a KMS: the keys of one mail domain, for clients that a relay or a socket brings."`
	Audit   kmsAudit   `cmd:"" help:"Look at the audit of a KMS."`
	Init    kmsInit    `cmd:"" help:"Make the first root key, opened by shares, a file or a hardware module."`
	Reshare kmsReshare `cmd:"" help:"Let the root key be opened by other shares, another file or a module, and by the present ones no more."`

	Backup  kmsBackup  `cmd:"" help:"Write all keys, wrapped as they are, into one encrypted file, also while the KMS runs. What opens them is not in it."`
	Restore kmsRestore `cmd:"" help:"Put a backup of a KMS back, or prove that it could be (-verify)."`

	State    kmsState    `cmd:"" help:"What a running KMS has: ages of the keys that wrap others, numbers, consents, deletions; or what is known of a resource."`
	Rotate   kmsRotate   `cmd:"" help:"Make a new key on one of the levels, while the KMS serves."`
	Seal     kmsSeal     `cmd:"" help:"Have a running KMS forget all keys at once, until it is unsealed or started again."`
	Unseal   kmsUnseal   `cmd:"" help:"Bring shares to a running KMS that is sealed: they are read from the input, one a line."`
	Deletion kmsDeletion `cmd:"" help:"Delete the keys of a resource: it takes two officers, and 7 to 30 days."`
	Consent  kmsConsent  `cmd:"" help:"Let a type of plaintext service have keys, which takes two officers, or no more, which takes none."`
	Services kmsServices `cmd:"" help:"Accounts of plaintext services."`
	Officers kmsOfficers `cmd:"" help:"Who decides for the organisation."`
}

// kmsServe runs a KMS. It has no configuration file of the appliance's: it may stand on another machine, and knows nothing of meetings.
type kmsServe struct {
	Data     string            `help:"Data folder of the KMS [kms, in that of the appliance]." placeholder:"DIR"`
	Domain   string            `default:"localhost" help:"Mail domain whose keys it holds." placeholder:"DOMAIN"`
	Database string            `help:"SQLite file, or address of a PostgreSQL [kms.db, in the data folder]." placeholder:"WHERE"`
	SealKey  string            `help:"File with the key that opens all others, kept apart from the data folder; made when there is none [beside the data folder]." placeholder:"FILE"`
	Identity string            `help:"Identity service whose accounts count: its Unix socket, or an https URL." placeholder:"SOCKET"`
	Issuers  string            `help:"Instead of an identity service: PEM file of the public keys (Ed25519) of who makes tokens for this KMS; read again when it changes [issuers.pem, in the data folder]." placeholder:"FILE"`
	Peers    string            `type:"existingfile" help:"PEM file of who certifies the KMSes of other organisations; none may ask without." placeholder:"FILE"`
	Peer     map[string]string `name:"peer" help:"Another organisation's KMS, as example.net=wss://meet.example.net: its keys are fetched there for the users of this one. May be given again." placeholder:"DOMAIN=URL"`
	Socket   string            `help:"Unix socket to listen on [kms.sock, in the data folder, unless there is a relay]." placeholder:"PATH"`
	Ops      string            `name:"ops-socket" help:"Unix socket for its operators and for probes [ops.sock, in the data folder]." placeholder:"PATH"`
	Accounts string            `name:"accounts-socket" help:"Unix socket for administrators with an account, whom the appliance passes on [accounts.sock, in the data folder]." placeholder:"PATH"`
	Audit    syslog            `embed:""`
	Backups  regularly         `embed:"" prefix:"backup-"`
	By       sealedBy          `embed:""`
	reachable
}

// Run serves until SIGINT or SIGTERM.
func (c kmsServe) Run(env environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	if err := seal.Harden(); err != nil { // the whole process: nothing else runs in it
		return err
	}
	return c.serve(ctx, env)
}

func kmsSocket(data string) string { return filepath.Join(data, "kms.sock") }

// kmsAccounts is the socket for people who look after keys with their accounts.
func kmsAccounts(data string) string { return filepath.Join(data, "accounts.sock") }

func kmsOps(data string) string { return filepath.Join(data, "ops.sock") }

// kmsSealKey is the file that opens everything: beside the data folder, never in it.
func kmsSealKey(data string) string { return filepath.Join(filepath.Clean(data)+"-seal", "key") }

// fill puts in what was left out.
func (c *kmsServe) fill(env environment) error {
	if c.Data == "" {
		_, dir, err := location{}.load(env)
		if err != nil {
			return err
		}
		c.Data = kmsDir(dir)
	}
	c.Database = cmp.Or(c.Database, filepath.Join(c.Data, "kms.db"))
	c.SealKey = cmp.Or(c.SealKey, kmsSealKey(c.Data))
	if c.Issuers != "" && c.Identity != "" {
		return errors.New("kms: --issuers or --identity, not both")
	}
	c.Issuers = cmp.Or(c.Issuers, filepath.Join(c.Data, "issuers.pem"))
	c.Ops, c.Accounts = cmp.Or(c.Ops, kmsOps(c.Data)), cmp.Or(c.Accounts, kmsAccounts(c.Data))
	if c.Relay == "" {
		c.Socket = cmp.Or(c.Socket, kmsSocket(c.Data))
	}
	return c.check()
}

func (c kmsServe) serve(ctx context.Context, env environment) (err error) {
	if err := c.fill(env); err != nil {
		return err
	}
	log := serviceLogger(env)
	lock, err := lockData(c.Data)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.release()) }()

	database, err := store.Open(ctx, store.Config{Database: c.Database, Domains: keyring.Domains(), Log: log})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, database.Close()) }()
	barrier, err := c.unseal(ctx, database, env, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, barrier.Seal()) }()
	sink, err := c.Audit.start(database, log)
	if err != nil {
		return err
	}
	if sink != nil {
		defer func() { err = errors.Join(err, sink.Close()) }()
	}
	keys, err := keyring.Open(keyring.Config{
		Host: c.Domain, Store: database, Barrier: barrier, Spool: filepath.Join(c.Data, "spool"), Sink: sink, Log: log,
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, keys.Close()) }()
	if err := keys.Resume(ctx); err != nil && !errors.Is(err, seal.ErrSealed) {
		return err
	}
	var server *kms.Server
	people, err := c.people(func(user, device string) { server.Forget(user, device) }, func() { server.Rejudge() }, log)
	if err != nil {
		return err
	}
	ready := func() error { return errors.Join(keys.Ready(), people.Ready()) }
	var peers *x509.CertPool
	if c.Peers != "" {
		if peers, err = loadRoots(c.Peers); err != nil {
			return err
		}
	}
	from := known.Config{Dir: c.Data, Domain: c.Domain, CertFile: c.Cert, KeyFile: c.Key}
	identity, err := known.Load(from)
	if err != nil {
		return err
	}
	book := newJournal(keys, c.Domain, log)
	book.sealed = func() bool { sealed, _ := barrier.Sealed(); return sealed }
	abroad, err := c.openAbroad(keys, from, peers, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, abroad.close()) }()
	server, err = kms.New(kms.Config{Host: c.Domain}, kms.Parts{
		Keys: keys, Resources: keys, Tokens: serviceTokens{people, keys}, Gate: people, Journal: book, Peers: peers, Abroad: abroad.holder(), Log: log,
	}, identity)
	if err != nil {
		return err
	}
	keeping := run.NewGroup(context.WithoutCancel(ctx)) // ends after the sessions
	keeping.Go("journal", book.keep)
	defer func() { err = errors.Join(err, keeping.Stop()) }()
	group := run.NewGroup(ctx)
	group.Go("readiness", readiness(ready, log))
	group.Go("identity", known.Keeping(from, identity, server.SetIdentities, log))
	group.Go("people", people.Run)
	for _, s := range []struct {
		name, path string
		handler    http.Handler
	}{
		{"operators", c.Ops, ops.New(ops.Config{
			Keyring: keys, Ready: ready, Metrics: c.metrics(server, ready), Log: log,
			Forget: func(account string) { server.Forget(account, "") }, Sealed: abroad.forget,
		})},
		{"administrators", c.Accounts, ops.Administration{
			Host: c.Domain, Keyring: keys, Refused: book.denied, Log: log, Visitors: issuer.Visitors{
				Tokens: people, Proofs: dpop.NewVerifier(dpop.Config{NonceOnly: store.Remote(c.Database)}),
				SignedOut: func(device string) bool { return people.Admit(ctx, wire.Caller{Device: device}) != nil },
			},
		}.Handler()},
	} {
		l, err := door.Unix(s.path)
		if err != nil {
			return errors.Join(err, group.Stop())
		}
		group.Go(s.name, serving(l, s.handler, log))
	}
	what, err := whichKMS{c.Data, c.Database}.archived(env)
	if err == nil {
		err = c.Backups.start(group, "kms", what, log)
	}
	if err != nil {
		return errors.Join(err, group.Stop())
	}
	return errors.Join(c.open(group, server, env, log), group.Wait())
}

// open opens the doors. What is wrong with them stops the group.
func (c kmsServe) open(group *run.Group, server *kms.Server, env environment, log *slog.Logger) error {
	serve := func(ctx context.Context, conn link.Conn) { server.Serve(ctx, conn) }
	fail := func(err error) error { return errors.Join(err, group.Stop()) }
	var where []string
	if c.Socket != "" {
		var l net.Listener
		l, err := door.Unix(c.Socket)
		if err != nil {
			return fail(err)
		}
		group.Go("socket", door.Listening(l, serve))
		where = append(where, c.Socket)
	}
	if c.Relay != "" {
		line, err := c.line("kms", c.Domain, log)
		if err != nil {
			return fail(err)
		}
		group.Go("relay", line.Dialling(serve))
		where = append(where, line.URL)
	}
	fmt.Fprintf(env.out, "\n  KMS of %s\n\n", c.Domain)
	for _, w := range where {
		fmt.Fprintf(env.out, "  Serving      %s\n", w)
	}
	fmt.Fprintf(env.out, "  Data         %s\n", c.Data)
	if !c.By.set() {
		fmt.Fprintf(env.out, "  Seal key     %s: without it no key can be read; keep a copy elsewhere\n", c.SealKey)
	}
	if c.Cert == "" {
		fmt.Fprintf(env.out, "  Certificate  %s certifies itself: hand it to the clients\n", known.CertificateFile(c.Data))
	}
	fmt.Fprintf(env.out, "  Ctrl-C stops.\n\n")
	return nil
}

// unseal opens the root key with the file that is kept apart, and makes both when the database is new. A file that is missing beside
// a database that has keys is not replaced: it would open none.
func (c kmsServe) unseal(ctx context.Context, database *store.Store, env environment, log *slog.Logger) (*seal.Barrier, error) {
	barrier := seal.New(time.Now)
	if c.By.Sealed {
		return barrier, nil
	}
	keeper, err := c.By.keeper(env, c.SealKey, c.Data)
	fresh := !c.By.set() && errors.Is(err, fs.ErrNotExist)
	if fresh {
		if err = atomicfile.Folder(filepath.Dir(c.SealKey)); err == nil {
			keeper, err = seal.NewFile(c.SealKey, c.Data)
		}
	}
	if err != nil {
		return nil, err
	}
	err = barrier.Unseal(ctx, database, keeper)
	if errors.Is(err, seal.ErrNoRoot) && !c.By.set() {
		log.Info("root key made", slog.String("seal_key", c.SealKey))
		if err = barrier.Init(ctx, database, keeper); err == nil {
			err = barrier.Unseal(ctx, database, keeper)
		}
	} else if err != nil && fresh {
		err = errors.Join(fmt.Errorf("kms: %s was missing, and the database has keys that only it opens: put it back: %w", c.SealKey, err), os.Remove(c.SealKey))
	}
	if err != nil {
		return nil, errors.Join(err, keeper.Close())
	}
	return barrier, nil
}

func loadRoots(file string) (*x509.CertPool, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s: no certificate in PEM", file)
	}
	return roots, nil
}
