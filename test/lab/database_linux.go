package lab

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/test/lab/pgserver"
)

// coreDatabase is the database of the appliances. initdb creates it, which saves a copy at each start.
const coreDatabase = "postgres"

const maxConnections = "max_connections=300"

// Database is the lab's PostgreSQL server.
type Database struct {
	// Primary is the machine of the first primary. It needs Config.Standby.
	Primary *Machine

	lab      *Lab
	hosts    string // as in a URL
	addr     netip.AddrPort
	password string
	server   *pgserver.Server
	standby  *pgserver.Server // may be nil
}

func newDatabase(l *Lab) (*Database, error) {
	if err := pgserver.Installed(); err != nil {
		return nil, fmt.Errorf("PostgreSQL is not installed (apt-get install postgresql): %w", err)
	}
	port, err := l.reaper.reservePort()
	d := &Database{lab: l, addr: netip.AddrPortFrom(l.host, port), password: rand.Text()}
	d.hosts = d.addr.String()
	if err == nil && l.cfg.Standby {
		err = d.addPrimaryMachine()
	}
	return d, err
}

func (d *Database) create(ctx context.Context) (err error) {
	if d.server, err = pgserver.Init(); err != nil {
		return err
	}
	d.server.Port = int(d.addr.Port())
	if d.Primary != nil {
		d.server.Enter = d.Primary.Do
	}
	// TCP needs a password, because other users of the machine can reach loopback.
	const access = "local all all trust\nlocal replication all trust\nhost all all all scram-sha-256\n"
	err = errors.Join(
		d.lab.reaper.addDirectory(d.server.Dir),
		os.WriteFile(filepath.Join(d.server.DataDir(), "pg_hba.conf"), []byte(access), 0o600))
	if err != nil {
		return err
	}
	if err := d.Start(); err != nil {
		return err
	}
	_, err = d.Query(ctx, "ALTER ROLE postgres PASSWORD '"+d.password+"'")
	if err == nil && d.Primary != nil {
		err = d.createStandby(ctx)
	}
	return err
}

// URL returns the URL of the appliances' database.
func (d *Database) URL() string { return d.formatURL(coreDatabase) }

func (d *Database) formatURL(name string) string {
	return fmt.Sprintf("postgres://postgres:%s@%s/%s?sslmode=disable", d.password, d.hosts, name)
}

// Create creates a further database and returns its URL.
func (d *Database) Create(ctx context.Context, name string) (string, error) {
	_, err := d.Query(ctx, fmt.Sprintf("CREATE DATABASE %q", name))
	return d.formatURL(name), err
}

// Query runs a statement in the appliances' database and returns what psql prints.
func (d *Database) Query(ctx context.Context, statement string) (string, error) {
	return d.server.Query(ctx, coreDatabase, statement)
}

// QueryIn is Query in another database.
func (d *Database) QueryIn(ctx context.Context, database, statement string) (string, error) {
	return d.server.Query(ctx, database, statement)
}

// Start starts the server again after Stop.
func (d *Database) Start() error {
	return d.server.Start("listen_addresses="+d.addr.Addr().String(), maxConnections)
}

// Stop shuts the server down, so that connections are closed and refused.
func (d *Database) Stop() { d.server.Stop() }

// TakeBaseBackup copies all databases with pg_basebackup.
func (d *Database) TakeBaseBackup() error { return d.server.TakeBaseBackup() }

// RestoreBaseBackup restarts the server from that copy.
func (d *Database) RestoreBaseBackup() error {
	return errors.Join(d.server.RestoreBaseBackup(), d.Start())
}

// Blackhole makes the server stop responding, without closing connections. Lab.Heal undoes it.
func (d *Database) Blackhole() error { return d.BlackholeFor(d.lab.Nodes...) }

// BlackholeFor is Blackhole for some nodes.
func (d *Database) BlackholeFor(nodes ...*Node) error {
	rule := fmt.Sprintf("-A INPUT -p tcp -s %s --sport %d -j DROP", d.addr.Addr(), d.addr.Port())
	return forEachNode(nodes, func(n *Node) error { return n.Filter(rule) })
}

func (d *Database) close() (err error) {
	for _, server := range []*pgserver.Server{d.server, d.standby} {
		if server != nil {
			err = errors.Join(err, server.Close())
		}
	}
	if d.Primary != nil {
		err = errors.Join(err, d.Primary.remove())
	}
	return err
}
