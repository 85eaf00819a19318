package enrollmenttest

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/identityserver"
	"github.com/sotto-edge/sotto/cmd/internal/kmsserver"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

// node is an instance in a directory of its own.
type node struct {
	enrollment.Instance
	t      *testing.T
	root   string
	shares string // unseal a KMS instead of its key file
}

func newNode(t *testing.T, kind datadir.Kind, database string) node {
	root, err := os.MkdirTemp("", "sotto-") // short, for the paths of sockets
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(root) })
	dir := filepath.Join(root, string(kind))
	return node{t: t, root: root, Instance: service.NewInstance(enrollment.Instance{Service: kind, Domain: "example.org", Dir: dir, Database: database, SealKey: datadir.KMSSealKey(dir)})}
}

type cancelOnWrite context.CancelFunc

func (c cancelOnWrite) Write(p []byte) (int, error) { c(); return len(p), nil }

// serve runs the service until it has printed its banner.
func (n node) serve() error {
	ctx, cancel := context.WithCancel(n.t.Context())
	defer cancel()
	if n.Service == datadir.KindIdentity {
		return identityserver.Run(ctx, identityserver.Config{Data: n.Dir, Domain: n.Domain, Database: n.Database, Stdout: cancelOnWrite(cancel), Stderr: io.Discard})
	}
	return kmsserver.Run(ctx, kmsserver.Config{
		Data: n.Dir, Domain: n.Domain, Database: n.Database, Identity: filepath.Join(n.root, "identity.sock"), Stdout: cancelOnWrite(cancel), Stderr: io.Discard,
		Unseal: kmsserver.UnsealConfig{Shares: n.shares != "", Stdin: strings.NewReader(n.shares), Stderr: io.Discard},
	})
}

func (n node) await(role enrollment.Role) error {
	n.Role = role
	return n.Await(n.t.Context(), "", slog.New(slog.DiscardHandler))
}

func (n node) invite(lifetime time.Duration) string {
	n.t.Helper()
	var out strings.Builder
	must.Succeed(n.t, n.Invite(n.t.Context(), lifetime, &out))
	return out.String()
}

func (n node) join(bundle string, force bool) error {
	return n.Join(n.t.Context(), bundle, force, io.Discard)
}

// readFiles returns the node's directories and regular files by relative path.
func (n node) readFiles() map[string]string {
	files := map[string]string{}
	must.Succeed(n.t, fs.WalkDir(os.DirFS(n.root), ".", func(path string, d fs.DirEntry, err error) error {
		var content []byte
		if err == nil && d.Type().IsRegular() {
			content, err = os.ReadFile(filepath.Join(n.root, path))
		}
		files[path] = string(content)
		return err
	}))
	return files
}

// refuse checks that an action fails with a message and leaves the node's files as they were.
func (n node) refuse(message string, action func() error) {
	n.t.Helper()
	before := n.readFiles()
	if err := action(); err == nil || !strings.Contains(err.Error(), message) {
		n.t.Errorf("got %v, want an error with %q", err, message)
	}
	if !maps.Equal(before, n.readFiles()) {
		n.t.Errorf("the refusal %q changed files", message)
	}
}

func forEachService(t *testing.T, test func(t *testing.T, first node)) {
	for _, service := range []datadir.Kind{datadir.KindKMS, datadir.KindIdentity} {
		t.Run(string(service), func(t *testing.T) {
			t.Parallel()
			first := newNode(t, service, storetest.Postgres.Fresh(t))
			must.Succeed(t, first.serve())
			test(t, first)
		})
	}
}

func TestJoin(t *testing.T) {
	forEachService(t, func(t *testing.T, first node) {
		hint := "sotto " + string(first.Service) + " join"
		second := newNode(t, first.Service, first.Database)
		second.refuse(hint, second.serve)
		second.refuse("has not run", func() error { return second.Invite(t.Context(), time.Hour, io.Discard) })

		bundle := first.invite(time.Hour)
		for message, bad := range map[string]string{
			"not a complete join bundle": "",
			"not a complete":             strings.Replace(bundle, "example.org", "example.org\x1b", 1),
			"truncated or altered":       strings.TrimSpace(bundle)[:strings.LastIndex(bundle, ":")+401],
			"expired":                    first.invite(time.Nanosecond),
			"for the domain example.net": strings.Replace(bundle, "example.org", "example.net", 1),
		} {
			second.refuse(message, func() error { return second.join(bad, true) })
		}

		elsewhere := newNode(t, first.Service, storetest.Postgres.Fresh(t))
		elsewhere.refuse("does not hold", func() error { return elsewhere.join(bundle, true) })
		elsewhere.refuse(hint, func() error { return elsewhere.await(enrollment.JoinedNode) })
		if domains, err := inspect(t, elsewhere.Database).PostgresDomains(t.Context()); err != nil || len(domains) > 0 {
			t.Errorf("refusals created tables: %v, %v", domains, err)
		}
		must.Succeed(t, elsewhere.serve())
		elsewhere.refuse("another database", func() error { return elsewhere.join(bundle, true) })
		elsewhere.refuse("before it joined the cluster", func() error { return elsewhere.await(enrollment.JoinedNode) })

		other := newNode(t, datadir.KindKMS, first.Database)
		if first.Service == datadir.KindKMS {
			other = newNode(t, datadir.KindIdentity, first.Database)
		}
		other.refuse(hint, func() error { return other.join(bundle, true) })
		other.refuse("the database belongs to", other.serve)

		var dump bytes.Buffer
		must.Succeed(t, inspect(t, first.Database).Dump(t.Context(), func(_ store.Table, values []any) error {
			for _, v := range values {
				if text, ok := v.(string); ok {
					dump.WriteString(text)
				}
			}
			return nil
		}))
		must.Succeed(t, second.join(bundle, false))
		must.Succeed(t, second.await(enrollment.JoinedNode))
		must.Succeed(t, second.serve())
		secrets := []string{"identity/seed", "identity/static-seed", "identity/certificate-key.pem"}
		if first.Service == datadir.KindKMS {
			secrets = []string{"kms-seal/key", "kms/static-seed", "kms/certificate-key.pem"}
		}
		for _, name := range secrets {
			secret := first.readFiles()[name]
			if secret == "" || second.readFiles()[name] != secret || strings.Contains(bundle+dump.String(), strings.TrimSpace(secret)) {
				t.Errorf("%s is missing, differs, or is readable in the bundle or the database", name)
			}
		}
		third := newNode(t, first.Service, first.Database)
		third.refuse("already used", func() error { return third.join(bundle, false) })
		must.Succeed(t, third.join(second.invite(time.Hour), false))

		third.Database = storetest.Postgres.Fresh(t)
		third.refuse("has used one before", third.serve)
		third.refuse("has used one before", func() error { return third.await(enrollment.JoinedNode) })
		must.Succeed(t, newNode(t, first.Service, third.Database).serve())
		third.refuse("database lost: ", third.serve)
	})
}

// A restore brings no membership, so its marker shows a loss until the first start.
func TestLossAfterRestore(t *testing.T) {
	forEachService(t, func(t *testing.T, n node) {
		original, marker := n.Database, n.Schema.Describe(n.Dir, n.Database).LossMarker()
		must.Succeed(t, os.Remove(filepath.Join(n.Dir, "membership.json")), marker.Write())
		n.Database = storetest.Postgres.Fresh(t)
		n.refuse("delete "+filepath.Join(n.Dir, "postgresql-used"), n.serve)

		empty := n.Database
		n.Database = original
		must.Succeed(t, n.serve())
		n.Database = empty
		must.Succeed(t, os.Remove(filepath.Join(n.Dir, "postgresql-used")), n.serve())

		// An earlier version wrote only this file.
		must.Succeed(t, os.Remove(filepath.Join(n.Dir, "postgresql-used")), os.WriteFile(filepath.Join(n.Dir, "membership.json"), []byte(`{"id":"s_1"}`), 0o600))
		n.Database = storetest.Postgres.Fresh(t)
		n.refuse("delete "+filepath.Join(n.Dir, "membership.json"), n.serve)
	})
}

func inspect(t *testing.T, database string) *store.Store {
	db, err := store.Inspect(t.Context(), store.Config{Database: database})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = db.Close() })
	return db
}

// A node that has run its own service on SQLite joins only with force, and loses no file.
func TestJoinReplacesOwnService(t *testing.T) {
	forEachService(t, func(t *testing.T, first node) {
		second := newNode(t, first.Service, "")
		must.Succeed(t, second.serve())
		second.refuse("sotto migrate", func() error { return second.await(enrollment.FirstNode) })
		second.refuse("join`", func() error { return second.await(enrollment.JoinedNode) })
		second.Database = first.Database
		second.refuse("-force", second.serve)
		bundle := first.invite(time.Hour)
		second.refuse("-force", func() error { return second.join(bundle, false) })

		before := second.readFiles()
		must.Succeed(t, second.join(bundle, true))
		kept := map[string]bool{}
		for _, content := range second.readFiles() {
			kept[content] = true
		}
		for name, content := range before {
			if !kept[content] {
				t.Errorf("%s was lost", name)
			}
		}
		must.Succeed(t, second.serve())
	})
}

// A new certificate on one node stops the others until they join again.
func TestReplaceSecrets(t *testing.T) {
	forEachService(t, func(t *testing.T, first node) {
		second := newNode(t, first.Service, first.Database)
		must.Succeed(t, second.join(first.invite(time.Hour), false))
		must.Succeed(t, os.Remove(filepath.Join(first.Dir, "certificate.pem")))
		first.refuse("lacks the secrets", func() error { return first.await(enrollment.FirstNode) })
		must.Succeed(t, first.ReplaceSecrets(t.Context(), io.Discard))
		second.refuse("were replaced", second.serve)
		must.Succeed(t, first.await(enrollment.JoinedNode))
		must.Succeed(t, first.serve())
		second.refuse("certificate.pem differs", second.serve)
		second.refuse("restore a backup", second.serve)
		must.Succeed(t, second.join(first.invite(time.Hour), true))
		must.Succeed(t, second.serve())
	})
}

// The bundle of a KMS that is sealed with shares has no seal: the new node needs the shares.
func TestJoinWithShares(t *testing.T) {
	first := newNode(t, datadir.KindKMS, storetest.Postgres.Fresh(t))
	var printed, message strings.Builder
	must.Succeed(t, kmsserver.Init(t.Context(), kmsserver.Location{Data: first.Dir, Database: first.Database}, kmsserver.NewSeal{NewShares: "2/3"}, &printed))
	for _, share := range regexp.MustCompile(`(?m)^  \d  (.*)$`).FindAllStringSubmatch(printed.String(), -1) {
		first.shares += share[1] + "\n"
	}
	must.Succeed(t, first.serve())

	second := newNode(t, datadir.KindKMS, first.Database)
	must.Succeed(t, second.Join(t.Context(), first.invite(time.Hour), false, &message))
	if _, found := second.readFiles()["kms-seal/key"]; found || !strings.Contains(message.String(), "sotto kms unseal") {
		t.Errorf("seal key written: %v; message: %s", found, &message)
	}
	if err := second.serve(); err == nil {
		t.Error("the KMS started without shares")
	}
	second.shares = first.shares
	must.Succeed(t, second.serve())
}

func TestInterruptedFirstMigrationContinues(t *testing.T) {
	n := newNode(t, datadir.KindIdentity, storetest.Postgres.Fresh(t))
	db := must.Get(store.Inspect(t.Context(), service.IdentityData(n.Dir, n.Database).Store()))(t)
	must.Get(db.Versions(t.Context()))(t) // creates only the tables of schema versions
	must.Succeed(t, db.Close(), n.serve())
}
