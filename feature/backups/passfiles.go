package backups

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/exposure"
	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster/dbsetup"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// addPassfile adds a passfile that a credential replaces. The unit that prepares the scheduled backups
// has no access to the TPM, and takes the recovery copy instead.
func (c *configuration) addPassfile(f servicesecrets.DatabaseFile) {
	if content, err := secretfile.ReadFileOrCredential(f.Path); err == nil {
		c.Files[filepath.Base(f.Path)] = savedFile{content, 0o600, f.User, f.User}
		return
	}
	if encrypted, err := os.ReadFile(f.LocateRecoveryCopy()); err == nil {
		c.SealedFiles[filepath.Base(f.Path)] = savedFile{encrypted, 0o600, f.User, f.User}
		return
	}
	c.Omitted = append(c.Omitted, f.Path)
}

// openPassfiles adds the recovery copies to the files, or to the omitted ones if the seal key does not open them.
func (c *configuration) openPassfiles(sealKey []byte) {
	for name, saved := range c.SealedFiles {
		f := servicesecrets.DatabaseFile{Path: filepath.Join(filepath.Dir(c.Path), name)}
		content, err := f.OpenRecoveryCopy(saved.Content, sealKey)
		if err != nil || c.Files == nil || !filepath.IsLocal(name) {
			c.Omitted = append(c.Omitted, f.Path)
			continue
		}
		saved.Content = content
		c.Files[name] = saved
	}
}

// reportPassfiles names the recovery copies that a restore cannot open.
func (r *restorer) reportPassfiles(c configuration, sealKey []byte) {
	if len(c.SealedFiles) > 0 && len(sealKey) == 0 {
		fmt.Fprintln(r.out, "note: the passfiles in the backup were not checked, because that needs the seal key")
		return
	}
	c.Omitted = nil
	c.openPassfiles(sealKey)
	for _, file := range c.Omitted {
		r.reportDefect("the seal key does not open the backup's copy of %q; `sotto setup seal-key protect` corrects that for later backups", file)
	}
}

// installCredential restores a passfile of the systemd units as a credential, and reports whether it has
// dealt with the file. Protecting the services' keys then adds the recovery copy.
func (f savedFile) installCredential(name string, force bool, out io.Writer) (done bool, _ error) {
	passfile, ok := servicesecrets.FindDatabaseFile(name)
	if _, err := os.Lstat(name); err == nil || !ok || !systemd.Manages(systemd.ConfigFile) {
		return false, nil
	}
	credential := secretfile.LocateFileCredential(name)
	switch current, err := secretfile.ReadFileOrCredential(name); {
	case err != nil: // an unreadable credential is kept under another name
	case bytes.Equal(current, f.Content):
		return true, nil
	case !force:
		fmt.Fprintf(out, "warning: keeping %s, which differs from the backup; --force replaces it\n", credential.File)
		return true, nil
	}
	if err := systemd.CreatePublicDir(filepath.Dir(name)); err != nil {
		return true, err
	}
	err := passfile.Store(context.Background(), f.Content, nil)
	if err == nil {
		fmt.Fprintf(out, "%s: restored as a systemd credential\n", name)
	} else if !credential.IsInstalled() && !exposure.IsMachineProtected() {
		return false, nil // credentials do not work here, which protectServiceKeys reports
	}
	return true, err
}

// omitBuiltinPassfiles keeps the passfiles of the built-in database if the backup uses it too. A restore does
// not change the roles, whose passwords may have been replaced since the backup.
func (c *configuration) omitBuiltinPassfiles() {
	if !dbsetup.IsInstalled() || !dbcluster.IsConfigured(string(c.Document.Content)) {
		return
	}
	for name := range c.Files {
		if f, ok := servicesecrets.FindDatabaseFile(filepath.Join(filepath.Dir(c.Path), name)); ok {
			if _, err := secretfile.ReadFileOrCredential(f.Path); err == nil {
				delete(c.Files, name)
			}
		}
	}
}
