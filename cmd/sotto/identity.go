package main

import (
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/identity"
	"github.com/sotto-edge/sotto/internal/atomicfile"
	"github.com/sotto-edge/sotto/internal/httptunnel"
	"github.com/sotto-edge/sotto/internal/run"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/internal/token"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/sealed"
)

// identityCommand is the other service on the customer's side of the trust boundary (docs/identity.md).
type identityCommand struct {
	Serve   identityServe   `cmd:"" help:"Run an identity service: accounts, devices and roles of one organisation or several."`
	Backup  identityBackup  `cmd:"" help:"Write accounts, and what signs tokens, into one encrypted file, also while it serves."`
	Restore identityRestore `cmd:"" help:"Put a backup back, or prove that it could be (-verify)."`
}

// identityServe runs one. As the KMS it has no configuration file of the appliance's.
type identityServe struct {
	Data     string    `help:"Data folder of the service [identity, in that of the appliance]." placeholder:"DIR"`
	Domain   string    `default:"localhost" help:"Its name, which is the mail domain of its first organisation." placeholder:"DOMAIN"`
	Database string    `help:"SQLite file, or address of a PostgreSQL [identity.db, in the data folder]." placeholder:"WHERE"`
	KMSRoots string    `name:"kms-roots" help:"PEM file of who certifies the key service, for the clients [none: there is no key service]." placeholder:"FILE"`
	Door     string    `help:"Folder for the sockets that the appliance and the key service use [beside the data folder, with -door behind its name]." placeholder:"DIR"`
	Admin    string    `help:"Unix socket for the operator [admin.sock, in the data folder]." placeholder:"PATH"`
	Listen   string    `help:"Address to serve HTTPS on, with --cert; not needed behind an appliance." placeholder:"HOST:PORT"`
	Backups  regularly `embed:"" prefix:"backup-"`
	reachable
}

// Names of the sockets.
const (
	identitySocket = "identity.sock" // HTTP, with what everybody on the machine may know
	sealedSocket   = "relay.sock"    // frames of clients that the appliance carries
	operatorSocket = "admin.sock"    // HTTP of the operator; in the data folder, the others at the door
)

// Run serves until SIGINT or SIGTERM.
func (c identityServe) Run(env environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	return c.serve(ctx, env)
}

// fill puts in what was left out.
func (c *identityServe) fill(env environment) error {
	if c.Data == "" {
		_, dir, err := location{}.load(env)
		if err != nil {
			return err
		}
		c.Data = identityDir(dir)
	}
	c.Database = cmp.Or(c.Database, filepath.Join(c.Data, "identity.db"))
	c.Door = cmp.Or(c.Door, identityDoor(c.Data))
	c.Admin = cmp.Or(c.Admin, filepath.Join(c.Data, operatorSocket))
	if c.Listen != "" && c.Cert == "" {
		return errors.New("identity: --listen needs --cert: browsers and other services trust no certificate that certifies itself")
	}
	return c.check()
}

func (c identityServe) serve(ctx context.Context, env environment) (err error) {
	if err := c.fill(env); err != nil {
		return err
	}
	log := serviceLogger(env)
	lock, err := lockData(c.Data)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.release()) }()
	seed, err := token.LoadSeed(filepath.Join(c.Data, "seed"))
	if err != nil {
		return err
	}
	database, err := store.Open(ctx, store.Config{Database: c.Database, Domains: []*store.Domain{identity.Domain}, Log: log})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, database.Close()) }()
	service, err := identity.Open(ctx, identity.Config{Name: c.Domain, Store: database, Shared: store.Remote(c.Database), Seed: seed, KeyService: c.keyService, Log: log})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, service.Close()) }()
	claim, err := service.Claim(ctx)
	if err != nil {
		return err
	}
	from := known.Config{Service: channel.ServiceIdentity, Dir: c.Data, Domain: c.Domain, CertFile: c.Cert, KeyFile: c.Key}
	by, err := known.Load(from)
	if err != nil {
		return err
	}
	through, err := sealed.New(sealed.Config{
		Answer: func(ctx context.Context, text []byte) []byte { return httptunnel.Answer(ctx, service, text) }, Log: log,
	}, by)
	if err != nil {
		return err
	}
	group := run.NewGroup(ctx)
	group.Go("identity", known.Keeping(from, by, through.SetIdentities, log))
	what, err := whichIdentity{c.Data, c.Database}.archived(env)
	if err == nil {
		err = c.Backups.start(group, "identity", what, log)
	}
	if err != nil {
		return errors.Join(err, group.Stop())
	}
	return errors.Join(c.open(group, service, through, claim, env, log), group.Wait())
}

// keyService returns who certifies the key service of an organisation: it may start later than this one.
func (c identityServe) keyService(domain string) [][]byte {
	if c.KMSRoots == "" || domain != c.Domain {
		return nil
	}
	roots, _ := certificates(c.KMSRoots) // none while it is not there
	return roots
}

// open opens the doors. What is wrong with them stops the group.
func (c identityServe) open(group *run.Group, service *identity.Service, through *sealed.Server, claim string, env environment, log *slog.Logger) error {
	fail := func(err error) error { return errors.Join(err, group.Stop()) }
	if err := errors.Join(os.MkdirAll(c.Door, 0o755), os.Chmod(c.Door, 0o755)); err != nil {
		return fail(err)
	}
	for _, s := range []struct {
		path    string
		handler http.Handler
		mode    os.FileMode
	}{
		{filepath.Join(c.Door, identitySocket), service.Open(), 0o666}, // whoever sends something here proves who he is
		{c.Admin, service.Operator(), 0o600},
	} {
		l, err := door.Unix(s.path)
		if err != nil {
			return fail(err)
		}
		group.Go(filepath.Base(s.path), serving(l, s.handler, log))
		if err := os.Chmod(s.path, s.mode); err != nil {
			return fail(err)
		}
	}
	serve := func(ctx context.Context, conn link.Conn) { through.Serve(ctx, conn) }
	l, err := door.Unix(filepath.Join(c.Door, sealedSocket))
	if err != nil {
		return fail(err)
	}
	group.Go("sealed", door.Listening(l, serve))
	if err := os.Chmod(filepath.Join(c.Door, sealedSocket), 0o666); err != nil {
		return fail(err)
	}
	if c.Listen != "" {
		if err := c.https(group, service, log); err != nil {
			return fail(err)
		}
	}
	if c.Relay != "" {
		dial, err := c.line("identity", c.Domain, log)
		if err != nil {
			return fail(err)
		}
		group.Go("relay", dial.Dialling(serve))
	}
	c.greet(claim, env)
	return nil
}

// greet prints what somebody needs who has just started it; beside an appliance, which greets by itself, the claim code alone.
func (c identityServe) greet(claim string, env environment) {
	if run.Supervised() {
		if claim != "" {
			fmt.Fprintf(env.out, "  Claim code   %s\n               makes who signs up with it the administrator of %s\n\n", claim, c.Domain)
		}
		return
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n  Identity service of %s\n\n", c.Domain)
	if claim != "" {
		fmt.Fprintf(&b, "  Claim code   %s\n               asked for when the first account is made: that of the administrator\n", claim)
	}
	fmt.Fprintf(&b, "  Serving      %s\n", c.Door)
	fmt.Fprintf(&b, "  Data         %s\n", c.Data)
	if c.Cert == "" {
		fmt.Fprintf(&b, "  Certificate  %s certifies itself: hand it to the clients\n", known.CertificateFile(c.Data))
	}
	fmt.Fprintf(&b, "  Ctrl-C stops.\n\n")
	fmt.Fprint(env.out, b.String())
}

// certificates reads those of a PEM file.
func certificates(file string) ([][]byte, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return inPEM(file, text)
}

// ofService reads the certificate that a service has made for itself. Its folder is its own: it could have put anything there.
func ofService(dir string) ([][]byte, error) {
	file := known.CertificateFile(dir)
	text, err := atomicfile.Read(file, 64<<10)
	if err != nil {
		return nil, err
	}
	return inPEM(file, text)
}

func inPEM(file string, text []byte) ([][]byte, error) {
	var out [][]byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			out = append(out, block.Bytes)
		}
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("%s: no certificate in PEM", file)
	}
	return out, nil
}

// https serves those who come without an appliance between.
func (c identityServe) https(group *run.Group, h http.Handler, log *slog.Logger) error {
	l, err := net.Listen("tcp", c.Listen)
	if err != nil {
		return err
	}
	server := newHTTP(h, log)
	group.Go("https", func(ctx context.Context) error {
		defer context.AfterFunc(ctx, func() { _ = server.Close() })()
		return ended(server.ServeTLS(l, c.Cert, c.Key))
	})
	return nil
}

// serving serves HTTP on a listener until the context ends.
func serving(l net.Listener, h http.Handler, log *slog.Logger) func(context.Context) error {
	server := newHTTP(h, log)
	return func(ctx context.Context) error {
		defer context.AfterFunc(ctx, func() { _ = server.Close() })()
		return ended(server.Serve(l))
	}
}

func newHTTP(h http.Handler, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler: h, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: 30 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 16 << 10,
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}

func ended(err error) error {
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}
