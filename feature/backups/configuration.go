package backups

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	// configurationName is the encrypted configuration, as an attachment of a backup.
	configurationName     = "configuration.age"
	maxConfigurationBytes = 32 << 20
	maxConfigFileBytes    = 4 << 20
	environmentFile       = "/etc/default/sotto"
	unitOverrides         = "/etc/systemd/system/sotto*.d/*.conf"
)

// configuration is the backup of a node's configuration.
type configuration struct {
	Path        string               `json:"path"` // of the document
	Document    savedFile            `json:"document"`
	Environment *savedFile           `json:"environment,omitempty"`
	Files       map[string]savedFile `json:"files"`   // by path, relative to the document's directory
	Omitted     []string             `json:"omitted"` // files that the installation also depends on
	// SealedFiles are further Files, whose content is encrypted under the seal key.
	SealedFiles map[string]savedFile `json:"sealedFiles,omitempty"`

	ofCluster bool // set by a restore: some settings are those of one node
}

// savedFile names its owners, because user IDs differ between machines.
type savedFile struct {
	Content []byte      `json:"content"`
	Mode    fs.FileMode `json:"mode"`
	User    string      `json:"user"`
	Group   string      `json:"group"`
}

// SealConfiguration encrypts the configuration for the scheduled backups. With systemd units, root calls
// it. The KMS carries the result if the node runs one: a backup of the KMS that the seal key opens
// cannot have been made by the appliance, so root can install its configuration. A failure is logged.
func (n Node) SealConfiguration(log *slog.Logger) {
	if len(n.Config.Backup.To) == 0 {
		return
	}
	var sealed []byte
	schedule := ScheduleOf(n.Config.Backup)
	recipients, err := schedule.parseKeys()
	if err == nil {
		sealed, _, err = encryptConfiguration(n.ConfigFile, recipients)
	}
	if err == nil {
		err = atomicfile.Put(schedule.locateConfiguration(datadir.OfService(n.Core.Dir, n.selectCarrier())), sealed, 0o644)
	}
	if err != nil {
		log.Error("cannot add the configuration to the backups", "err", err)
	}
}

// locateConfiguration names the encrypted configuration after its recipients. Root reads an edited
// backup.keys at once, but a running service must keep attaching a copy that its own recipients can read.
func (s Schedule) locateConfiguration(dir string) string {
	return filepath.Join(dir, "configuration-"+s.hashKeys()+".age")
}

// removeOtherConfigurations removes the copies for other recipients.
func (s Schedule) removeOtherConfigurations(dir string) {
	names, _ := fs.Glob(os.DirFS(dir), "configuration-*.age") // the pattern is valid
	for _, name := range names {
		if file := filepath.Join(dir, name); file != s.locateConfiguration(dir) {
			_ = os.Remove(file) // one that remains is not used
		}
	}
}

func (n Node) selectCarrier() string {
	if n.Services.Runs(kmsName) {
		return kmsName
	}
	return supervisor.Core
}

// encryptConfiguration returns an empty result if there is no file.
func encryptConfiguration(file string, recipients []age.Recipient) (sealed []byte, omitted []string, err error) {
	if file == "" {
		return []byte{}, nil, nil
	}
	c, err := collectConfiguration(file)
	if err != nil {
		return nil, nil, err
	}
	var buffer bytes.Buffer
	w, err := age.Encrypt(&buffer, recipients...)
	if err == nil {
		err = errors.Join(json.NewEncoder(w).Encode(c), w.Close())
	}
	if err == nil && buffer.Len() > maxConfigurationBytes {
		err = fmt.Errorf("the configuration's files exceed %d MiB", maxConfigurationBytes>>20)
	}
	return buffer.Bytes(), c.Omitted, err
}

// listReferencedFiles ignores the console's settings, so that the appliance cannot choose what root reads.
func listReferencedFiles(file string) ([]string, error) {
	report, err := config.Read(file, os.Environ())
	if err != nil {
		return nil, err
	}
	return report.ListFiles(), nil
}

func collectConfiguration(file string) (c configuration, err error) {
	if c.Path, err = filepath.Abs(file); err != nil {
		return c, err
	}
	if c.Document, err = saveFile(os.Open(file)); err != nil {
		return c, err
	}
	if c.Path == systemd.ConfigFile {
		c.Omitted, _ = filepath.Glob(unitOverrides) // the pattern is valid
		if saved, err := saveFile(os.Open(environmentFile)); err == nil {
			c.Environment = &saved
		} else if !errors.Is(err, fs.ErrNotExist) {
			c.Omitted = append(c.Omitted, environmentFile)
		}
	}
	referenced, err := listReferencedFiles(file)
	c.Files, c.SealedFiles = map[string]savedFile{}, map[string]savedFile{}
	for _, name := range referenced {
		relative, _ := filepath.Rel(filepath.Dir(c.Path), name) // empty, and so omitted, for a relative name
		if saved, err := saveFile(os.OpenInRoot(filepath.Dir(c.Path), relative)); err == nil {
			c.Files[relative] = saved
		} else if f, ok := servicesecrets.FindDatabaseFile(name); ok && relative == filepath.Base(name) {
			c.addPassfile(f)
		} else {
			c.Omitted = append(c.Omitted, name)
		}
	}
	return c, err
}

// saveFile takes the results of opening a file, and closes it.
func saveFile(file *os.File, err error) (saved savedFile, _ error) {
	if err != nil {
		return saved, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return saved, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxConfigFileBytes {
		return saved, fmt.Errorf("%s is not a regular file of at most %d MiB", file.Name(), maxConfigFileBytes>>20)
	}
	stat := info.Sys().(*syscall.Stat_t)
	saved = savedFile{Mode: info.Mode().Perm(), User: fmt.Sprint(stat.Uid), Group: fmt.Sprint(stat.Gid)}
	if owner, err := user.LookupId(saved.User); err == nil {
		saved.User = owner.Username
	}
	if group, err := user.LookupGroupId(saved.Group); err == nil {
		saved.Group = group.Name
	}
	saved.Content, err = io.ReadAll(file)
	return saved, err
}

// stampConfiguration returns a text that changes when a file of the configuration does.
func stampConfiguration(file string) (stamp string) {
	referenced, _ := listReferencedFiles(file) // an unreadable file changes the stamp too
	for _, name := range append(referenced, file, environmentFile) {
		if info, err := os.Stat(name); err == nil {
			stamp += fmt.Sprintln(name, info.Size(), info.ModTime())
		}
	}
	return stamp
}

// readConfiguration returns nil if the backup has none.
func readConfiguration(staged *backup.Opened, identities []age.Identity) (*configuration, error) {
	sealed, err := staged.ReadAttachment(configurationName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var c configuration
	plain, err := age.Decrypt(bytes.NewReader(sealed), identities...)
	if err == nil {
		err = json.NewDecoder(plain).Decode(&c)
	}
	if err != nil {
		return nil, fmt.Errorf("read the configuration in the backup: %w", err)
	}
	for name := range c.Files {
		if !filepath.IsLocal(name) {
			return nil, fmt.Errorf("the configuration in the backup has the file %q outside its directory", name)
		}
	}
	return &c, nil
}

// install writes the document to a file, and the other files beside it.
func (c *configuration) install(file string, force bool, out io.Writer) error {
	dir := filepath.Dir(file)
	files := map[string]savedFile{file: c.Document}
	for name, saved := range c.Files {
		files[filepath.Join(dir, name)] = saved
	}
	if c.Environment != nil {
		files[locateEnvironment(file)] = *c.Environment
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := files[name].install(name, force, out); err != nil {
			return fmt.Errorf("restore the configuration: %w", err)
		}
	}
	if original := filepath.Dir(c.Path); len(c.Files) > 0 && original != dir {
		fmt.Fprintf(out, "note: the configuration refers to its files in %q\n", original)
	}
	return nil
}

// locateEnvironment returns where a restore puts the environment file of a configuration.
func locateEnvironment(configFile string) string {
	if configFile == systemd.ConfigFile {
		return environmentFile
	}
	return filepath.Join(filepath.Dir(configFile), "environment")
}

// install keeps a different file that is in place, under another name if force is set.
func (f savedFile) install(name string, force bool, out io.Writer) error {
	if done, err := f.installCredential(name, force, out); done {
		return err
	}
	switch current, err := os.ReadFile(name); {
	case errors.Is(err, fs.ErrNotExist), name == systemd.ConfigFile && err == nil && systemd.IsPlaceholder(current):
	case err != nil:
		return err
	case bytes.Equal(current, f.Content):
		return nil
	case !force:
		fmt.Fprintf(out, "warning: keeping %s, which differs from the backup; --force replaces it\n", name)
		return nil
	default:
		replaced := formatReplacedName(name)
		if err := os.Rename(name, replaced); err != nil {
			return err
		}
		fmt.Fprintf(out, "note: %s differs from the backup, and is kept as %s\n", name, replaced)
	}
	if err := systemd.CreatePublicDir(filepath.Dir(name)); err != nil {
		return err
	}
	if err := atomicfile.Put(name, f.Content, f.Mode.Perm()); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s: restored\n", name)
	if os.Geteuid() != 0 {
		return nil
	}
	if owner, err := user.Lookup(f.User); err == nil {
		f.User = owner.Uid
	}
	if group, err := user.LookupGroup(f.Group); err == nil {
		f.Group = group.Gid
	}
	uid, _ := strconv.Atoi(f.User) // root, for a name that this machine lacks
	gid, _ := strconv.Atoi(f.Group)
	return os.Lchown(name, uid, gid)
}

func formatReplacedName(file string) string {
	return file + ".replaced-" + time.Now().UTC().Format("20060102T150405.000Z")
}

func printOmitted(files []string, out io.Writer) {
	for _, file := range files {
		fmt.Fprintf(out, "warning: the installation uses %q, which is not in the backup\n", file)
	}
}
