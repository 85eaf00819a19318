package provision

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
)

const maxFileBytes = 1 << 20

// permissions are the owner and the mode of a file or directory. User and Group are names, because
// IDs differ between machines, or else the IDs that have no name.
type permissions struct {
	User  string      `json:"user"`
	Group string      `json:"group"`
	Mode  fs.FileMode `json:"mode"`
}

type file struct {
	permissions
	Path    string `json:"path"`
	Content []byte `json:"content"`
	// Parents has the directories above Path, which may be all that protects the file.
	Parents map[string]permissions `json:"parents,omitempty"`
}

func newPrivateFile(path string, uid int, content string) file {
	p := permissions{strconv.Itoa(uid), strconv.Itoa(uid), 0o600}
	if u, err := user.LookupId(p.User); err == nil {
		p.Group = u.Gid
	}
	return file{permissions: p, Path: path, Content: []byte(content)}
}

func readPermissions(path string) (permissions, error) {
	info, err := os.Stat(path)
	if err != nil {
		return permissions{}, err
	}
	stat := info.Sys().(*syscall.Stat_t)
	p := permissions{fmt.Sprint(stat.Uid), fmt.Sprint(stat.Gid), info.Mode().Perm()}
	if u, err := user.LookupId(p.User); err == nil {
		p.User = u.Username
	}
	if g, err := user.LookupGroupId(p.Group); err == nil {
		p.Group = g.Name
	}
	return p, nil
}

// resolveOwner returns the IDs on this machine, or -1 unless the process can give files away.
func (p permissions) resolveOwner() (uid, gid int, _ error) {
	if os.Geteuid() != 0 {
		return -1, -1, nil
	}
	uid, uidErr := strconv.Atoi(p.User)
	if u, err := user.Lookup(p.User); err == nil {
		uid, uidErr = strconv.Atoi(u.Uid)
	}
	gid, gidErr := strconv.Atoi(p.Group)
	if g, err := user.LookupGroup(p.Group); err == nil {
		gid, gidErr = strconv.Atoi(g.Gid)
	}
	if uidErr != nil || gidErr != nil {
		return 0, 0, fmt.Errorf("this machine lacks the user %q or the group %q: install Sotto as on the other node, or create them", p.User, p.Group)
	}
	return uid, gid, nil
}

func (p permissions) applyTo(f *os.File) error {
	uid, gid, err := p.resolveOwner()
	if err != nil {
		return fmt.Errorf("%s: %w", f.Name(), err)
	}
	return errors.Join(f.Chown(uid, gid), f.Chmod(p.Mode.Perm()))
}

func (l Layout) readFile(path string) (file, error) {
	f := file{Path: path, Parents: map[string]permissions{}}
	if secret, ok := servicesecrets.FindDatabaseFile(path); ok && secretfile.IsCredential(path) {
		content, err := secretfile.ReadFileOrCredential(path)
		f.permissions, f.Content = permissions{secret.User, secret.User, 0o600}, content
		return f, err
	}
	err := l.accessPath(path, func() error {
		source, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		defer source.Close()
		if info, err := source.Stat(); err != nil || !info.Mode().IsRegular() || info.Size() > maxFileBytes {
			return fmt.Errorf("%s is not a regular file of at most %d MiB", path, maxFileBytes>>20)
		}
		if f.Content, err = io.ReadAll(io.LimitReader(source, maxFileBytes)); err != nil {
			return err
		}
		if f.Content, err = secretfile.Decode(path, f.Content); err != nil {
			return err
		}
		for _, dir := range listParents(path) {
			if f.Parents[dir], err = readPermissions(dir); err != nil {
				return err
			}
		}
		f.permissions, err = readPermissions(path)
		return err
	})
	return f, err
}

// installFile writes a file atomically, unless it already has the content. It keeps the old file.
func (l Layout) installFile(f file, out io.Writer) error {
	old, err := l.readFile(f.Path)
	exists := !errors.Is(err, fs.ErrNotExist)
	if exists && (err != nil || bytes.Equal(old.Content, f.Content)) {
		return err
	}
	return l.accessPath(f.Path, func() error {
		note := ""
		if exists && !secretfile.IsCredential(f.Path) { // storing a credential keeps the old one
			old.Path += ".before-" + time.Now().UTC().Format("20060102T150405.000")
			if err := old.write(); err != nil {
				return err
			}
			note = "; the previous file is " + filepath.Base(old.Path)
		}
		if f.isDatabaseFile() && l.isProtected() {
			err, note = l.storeCredential(f.Path, f.Content), " as a systemd credential"+note
		} else {
			err = f.write()
		}
		if err != nil {
			return fmt.Errorf("write %s: %w", f.Path, err)
		}
		fmt.Fprintf(out, "Wrote %s%s.\n", f.Path, note)
		return nil
	})
}

func (f file) write() error {
	for _, dir := range listParents(f.Path) {
		if err := f.createParent(dir); err != nil {
			return err
		}
	}
	content, err := secretfile.Encode(f.Path, f.Content)
	if err != nil {
		return err
	}
	temp, err := atomicfile.StageFile(filepath.Dir(f.Path))
	if err != nil {
		return err
	}
	defer temp.Discard()
	_, err = temp.Write(content)
	f.Mode &^= 0o111
	if err := errors.Join(err, f.applyTo(temp.File)); err != nil {
		return err
	}
	return temp.Replace(f.Path)
}

// createParent creates a missing directory, which is private unless Parents has it.
func (f file) createParent(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	p, known := f.Parents[path]
	if err := atomicfile.Folder(path); err != nil || !known {
		return err
	}
	dir, err := os.Open(path)
	if err == nil {
		err = errors.Join(p.applyTo(dir), dir.Close())
	}
	if err != nil {
		_ = os.Remove(path) // so that the next attempt sets its owner
	}
	return err
}
