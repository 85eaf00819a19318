package lab

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// services are the child services that join by commands of their own.
var services = []string{"kms", "identity"}

// CreateServiceDatabases gives the KMS and the identity service a role and a database each, and
// returns the configuration that names them.
func (l *Lab) CreateServiceDatabases(ctx context.Context) (toml string, err error) {
	d := l.Database
	for _, name := range services {
		for _, statement := range []string{
			"CREATE ROLE sotto_%s LOGIN PASSWORD '" + d.password + "-%[1]s'",
			"CREATE DATABASE sotto_%s OWNER sotto_%[1]s",
			"REVOKE CONNECT ON DATABASE sotto_%s FROM PUBLIC",
		} {
			if _, err := d.Query(ctx, fmt.Sprintf(statement, name)); err != nil {
				return "", err
			}
		}
		toml += fmt.Sprintf("%s.database = \"postgres://sotto_%[1]s:%s-%[1]s@%[3]s/sotto_%[1]s?sslmode=disable\"\n", name, d.password, d.hosts)
	}
	return toml, nil
}

// configureServices puts the services of all nodes, present and future, on PostgreSQL.
func (l *Lab) configureServices(ctx context.Context) (err error) {
	if l.servicesTOML, err = l.CreateServiceDatabases(ctx); err != nil {
		return err
	}
	return forEachNode(l.Nodes, func(n *Node) error { return n.Configure(l.servicesTOML) })
}

// JoinServices adds a node to the KMS and the identity service that a member runs.
func JoinServices(ctx context.Context, n, member *Node) error {
	if err := WaitForServices(ctx, member); err != nil {
		return err
	}
	for _, name := range services {
		bundle, err := member.Run(ctx, name, "invite", "-config", member.ConfigFile)
		if err != nil {
			return err
		}
		file := n.DataDir + "-" + name + ".bundle"
		if err := os.WriteFile(file, []byte(bundle), 0o600); err != nil {
			return err
		}
		_, err = n.Run(ctx, name, "join", "-config", n.ConfigFile, file)
		if err := errors.Join(err, os.Remove(file)); err != nil {
			return err
		}
	}
	return nil
}

// WaitForServices waits until a node's KMS and identity service are ready.
func WaitForServices(ctx context.Context, n *Node) error {
	return must.Poll(ctx, func() error {
		_, body, err := n.Request(ctx, http.MethodGet, "/readyz", nil)
		for _, name := range services {
			if err == nil && !strings.Contains(string(body), name+": ready") {
				err = fmt.Errorf("%s: %s", n.Name, body)
			}
		}
		return err
	})
}
