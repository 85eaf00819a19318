//go:build linux

// Package patronitest runs PostgreSQL under Patroni, with etcd, on machines of a lab. Call [Start].
package patronitest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/pgserver"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Config describes a Patroni cluster.
type Config struct {
	// Servers run PostgreSQL and Patroni, and Etcd the members of etcd.
	Servers, Etcd []*lab.Machine
	// Settings is Patroni's dynamic configuration, in YAML.
	Settings string
}

// Cluster is a running Patroni cluster. Its servers trust every client in the lab's network.
type Cluster struct {
	Config

	t   *testing.T
	dir string
}

// serverConfig selects version 2 of etcd's API; docs/operate/storage.md#database-failover says why.
const serverConfig = `scope: sotto
name: db%[1]d
restapi: {listen: "%[2]s:8008", connect_address: "%[2]s:8008"}
etcd: {hosts: "%[3]s"}
watchdog: {mode: "off"}
bootstrap:
  initdb: [{encoding: UTF8}, {locale: C.UTF-8}, data-checksums, no-sync]
  dcs:
    %[4]s
postgresql:
  listen: "%[2]s:5432"
  connect_address: "%[2]s:5432"
  data_dir: "%[5]s/db%[1]d"
  pgpass: "%[5]s/pgpass%[1]d"
  basebackup: [{checkpoint: fast}, no-sync]
  parameters: {unix_socket_directories: "", shared_buffers: 16MB, dynamic_shared_memory_type: mmap}
  pg_hba: ["host all all 198.18.0.0/15 trust", "host replication all 198.18.0.0/15 trust"]
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
`

// Start runs the cluster until the test ends, and returns once it has a synchronous standby.
func Start(t *testing.T, cfg Config) *Cluster {
	t.Helper()
	c := &Cluster{Config: cfg, t: t, dir: lab.TempDir(t)}
	user := must.Get(pgserver.Command("postgres"))(t).SysProcAttr.Credential
	must.Succeed(t, os.Chown(c.dir, int(user.Uid), int(user.Gid)))
	for _, m := range slices.Concat(cfg.Etcd, cfg.Servers) {
		c.Boot(m)
	}
	c.AwaitStandby()
	return c
}

// Boot starts the cluster's programs on a machine, also after its PowerOff.
func (c *Cluster) Boot(m *lab.Machine) {
	if slices.Contains(c.Etcd, m) {
		clients, peers := fmt.Sprintf("http://%s:2379", m.Addr), fmt.Sprintf("http://%s:2380", m.Addr)
		process := c.startProgram(m, suite.RequireTool(c.t, "etcd"), "--name", m.Addr.String(), "--data-dir", filepath.Join(c.dir, m.Addr.String()),
			"--listen-client-urls", clients, "--advertise-client-urls", clients, "--enable-v2", "--pre-vote", "--logger=zap", "--log-level=error",
			"--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers,
			"--initial-cluster", joinAddresses("%s=http://%[1]s:2380", c.Etcd))
		c.t.Cleanup(process.Kill)
	}
	if i := slices.Index(c.Servers, m); i >= 0 {
		file := filepath.Join(c.dir, m.Addr.String()+".yml")
		must.Succeed(c.t, os.WriteFile(file, fmt.Appendf(nil, serverConfig, i+1, m.Addr, joinAddresses("%s:2379", c.Etcd),
			strings.ReplaceAll(c.Settings, "\n", "\n    "), c.dir), 0o644))
		c.startProgram(m, suite.RequireTool(c.t, "patroni"), file)
		c.t.Cleanup(func() { must.Succeed(c.t, m.PowerOff()) }) // PostgreSQL leaves Patroni's process group
	}
}

// startProgram runs a program as the user of PostgreSQL, and with its programs in the path.
func (c *Cluster) startProgram(m *lab.Machine, program string, args ...string) *lab.Process {
	cmd := must.Get(pgserver.Command("postgres", args...))(c.t)
	cmd.Path, cmd.Args[0] = program, program
	process := lab.StartProcess(c.t, m, cmd)
	log := filepath.Join(c.t.ArtifactDir(), fmt.Sprintf("%s-%s-%d.log", filepath.Base(program), m.Addr, process.PID()))
	c.t.Cleanup(func() { lab.WriteFile(c.t, log, process.Output()) })
	return process
}

func joinAddresses(format string, machines []*lab.Machine) string {
	var parts []string
	for _, m := range machines {
		parts = append(parts, fmt.Sprintf(format, m.Addr))
	}
	return strings.Join(parts, ",")
}

// URL returns the URL of the database that has the name of its role.
func (c *Cluster) URL(role string) string {
	return fmt.Sprintf("postgres://%s@%s/%[1]s?sslmode=disable", role, joinAddresses("%s", c.Servers))
}

// CreateDatabase creates a role and its database, and returns the URL.
func (c *Cluster) CreateDatabase(role string) string {
	ctx := must.Context(c.t)
	conn := must.Get(pgx.Connect(ctx, c.URL("postgres")+"&target_session_attrs=read-write"))(c.t)
	defer conn.Close(ctx)
	for _, statement := range []string{"CREATE ROLE %q LOGIN", "CREATE DATABASE %q OWNER %[1]q"} {
		must.Get(conn.Exec(ctx, fmt.Sprintf(statement, role)))(c.t)
	}
	return c.URL(role)
}

// HasRole asks the Patroni of a server whether it is the "primary" or a "sync" standby.
func HasRole(ctx context.Context, server *lab.Machine, role string) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	request := must.GetOrPanic(http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s:8008/%s", server.Addr, role), nil))
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
}

// AwaitStandby waits until Patroni would promote a standby if the primary failed, and returns both.
func (c *Cluster) AwaitStandby() (primary, standby *lab.Machine) {
	c.t.Helper()
	must.Eventually(c.t, func() error {
		primary, standby = nil, nil
		for _, m := range c.Servers {
			if HasRole(c.t.Context(), m, "primary") {
				primary = m
			} else if HasRole(c.t.Context(), m, "sync") {
				standby = m
			}
		}
		if primary == nil || standby == nil {
			<-time.After(500 * time.Millisecond) // each request costs Patroni a thread and a query
			return errors.New("there is no primary with a synchronous standby")
		}
		return nil
	})
	return primary, standby
}
