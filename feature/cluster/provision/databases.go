package provision

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
)

// database is that of the appliance or of one service.
type database struct{ service, key, url, sqliteFile string }

func (l Layout) listDatabases() []database {
	all := []database{{supervisor.Core, "store.database", l.Config.Store.Database, datadir.CoreDatabase(l.DataDir)}}
	for _, d := range l.Services.Enabled() {
		if d.Data.HasDatabase() {
			local := *d.Data
			local.Database = ""
			all = append(all, database{d.Name, d.Name + ".database", d.Data.Database, local.Store().Database})
		}
	}
	return all
}

// PrepareDatabases gives the appliance and each enabled service a role, a database and a passfile,
// and sets their keys in the configuration. It leaves a key that names another database. It calls
// migrate if there is data in SQLite to move.
func (n Node) PrepareDatabases(ctx context.Context, s *Server, migrate func(Layout) error) error {
	l, err := n.Load()
	if err != nil {
		return err
	}
	doc, err := n.readDocument()
	if err != nil {
		return err
	}
	_, running := dirlock.ReadInstance(l.DataDir)
	databases, hasData := l.listDatabases(), false
	if sip := l.Config.SIP; !sip.Enabled && sip.Database != "" { // before a restore, the console's settings are missing
		databases = append(databases, database{service: "sip", key: "sip.database", url: sip.Database})
	}
	for _, db := range databases {
		passfile := filepath.Join(filepath.Dir(n.ConfigFile), db.service+".pgpass")
		target := s.FormatURL(db.service, "", url.Values{"passfile": {passfile}})
		if db.url != "" && db.url != target {
			fmt.Fprintf(n.Out, "%s is already set to another URL, and stays unchanged.\n", db.key)
			continue
		}
		if _, err := os.Lstat(db.sqliteFile); err == nil {
			if hasData = true; running {
				return fmt.Errorf("stop this node first, so that %s can be moved to PostgreSQL", db.sqliteFile)
			}
		}
		if err := n.createDatabase(ctx, l, s, db.service, passfile); err != nil {
			return err
		}
		owned := passfile
		if secretfile.IsCredential(passfile) {
			owned = datadir.OfService(l.DataDir, db.service)
		}
		if err := dirowner.Run(owned, func() error { return Execute(ctx, target, "SELECT") }); err != nil {
			return fmt.Errorf("%s: the owner of %s must be able to read it and any sslrootcert: %w", db.key, passfile, err)
		}
		if db.url == "" {
			if err := doc.Set(db.key, target); err != nil {
				return err
			}
		}
		fmt.Fprintf(n.Out, "The database %s is ready.\n", s.FormatName(db.service))
	}
	if err := errors.Join(n.setSIPKey(l, doc), s.CheckCapacity(ctx, len(databases), n.Out)); err != nil {
		return err
	}
	if err := n.writeDocument(l, doc); err != nil || !hasData {
		return err
	}
	if l, err = n.Load(); err != nil {
		return err
	}
	return migrate(l)
}

func (n Node) createDatabase(ctx context.Context, l Layout, s *Server, service, passfile string) error {
	saved, err := l.readFile(passfile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	prefix := fmt.Sprintf("*:*:%s:%[1]s:", s.FormatName(service))
	password, ok := strings.CutPrefix(strings.TrimSpace(string(saved.Content)), prefix)
	if err == nil && !ok {
		if secretfile.IsCredential(passfile) {
			passfile = secretfile.LocateFileCredential(passfile).File
		}
		return fmt.Errorf("the content of %s does not start with %s: move it away", passfile, prefix)
	}
	return s.CreateDatabase(ctx, service, password, func(password string) error {
		return l.installFile(newPrivateFile(passfile, l.findUser(service), prefix+password+"\n"), n.Out)
	})
}

// setSIPKey sets the key that gateways with a shared database need, to the gateway's own if it has one.
// The file belongs to the appliance, which sends a child gateway its settings. A protected gateway
// keeps its own encrypted file instead, which an invitation carries.
func (n Node) setSIPKey(l Layout, doc *tomledit.Document) error {
	if !l.Config.SIP.Enabled || l.Config.SIP.SecretKey != "" || secretfile.LocateCredential(datadir.SIP(l.DataDir)).IsInstalled() {
		return nil
	}
	path, key := filepath.Join(filepath.Dir(n.ConfigFile), "sip-secret-key"), ""
	for _, source := range []string{filepath.Join(datadir.SIP(l.DataDir), datadir.SIPSecretKey), path} {
		f, err := l.readFile(source)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		key = cmp.Or(key, string(f.Content))
	}
	f := newPrivateFile(path, l.findUser(supervisor.Core), cmp.Or(key, rand.Text()+rand.Text()+"\n"))
	return errors.Join(l.installFile(f, n.Out), doc.Set("sip.secret_key", nil), doc.Set("sip.secret_key_file", path))
}
