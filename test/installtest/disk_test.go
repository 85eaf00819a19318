//go:build linux

package installtest

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const diskBytes = 2 << 30

// diskMachine is a machine that writes everything, including /tmp and the journal, to an ext4 image.
// Only /run and /mnt/test are elsewhere.
type diskMachine struct {
	*machine
	image, mountPoint string

	mu       sync.Mutex
	retained map[uint64]*os.File // by inode
}

// bootOnDisk returns a machine with the package.
func bootOnDisk(t *testing.T, shared string, network lab.Namespace) *diskMachine {
	return bootSystemOnDisk(t, "debian", shared, network)
}

// bootSystemOnDisk is bootOnDisk for a system of tools.txt.
func bootSystemOnDisk(t *testing.T, system, shared string, network lab.Namespace) *diskMachine {
	deb := findArtifact(t, runtime.GOARCH+".deb", "systemd-nspawn", "nsenter", "mkfs.ext4")
	d := &diskMachine{image: filepath.Join(t.TempDir(), "image"), mountPoint: t.TempDir(), retained: map[uint64]*os.File{}}
	must.Succeed(t, os.WriteFile(d.image, nil, 0o600), os.Truncate(d.image, diskBytes))
	run(t, suite.RequireTool(t, "mkfs.ext4"), "-q", d.image)
	_, err := tryRun(exec.Command("mount", "-o", "loop,nobarrier", d.image, d.mountPoint))
	suite.RequireKernel(t, "a loop device", err)
	t.Cleanup(func() { must.Succeed(t, unix.Unmount(d.mountPoint, unix.MNT_DETACH)) })
	d.machine = bootSystem(t, suite.RequireTool(t, system), d.mountPoint, shared, network)
	run(t, "cp", deb, shared)
	d.addHostName()
	d.run("umount /tmp; mkdir -p /var/log/journal; journalctl --flush; dpkg --force-unsafe-io -i /mnt/test/*.deb")
	return d
}

// retainDeletedFiles keeps every file that is written from now on open. Its blocks then reach the
// image and are never reused, however soon it is deleted, so that the search does not depend on luck.
func (d *diskMachine) retainDeletedFiles() {
	fd, err := unix.FanotifyInit(unix.FAN_CLOEXEC|unix.FAN_NONBLOCK|unix.FAN_UNLIMITED_QUEUE, unix.O_RDONLY|unix.O_CLOEXEC)
	suite.RequireKernel(d.t, "fanotify", err)
	events, done := os.NewFile(uintptr(fd), "fanotify"), make(chan struct{})
	must.Succeed(d.t, unix.FanotifyMark(fd, unix.FAN_MARK_ADD|unix.FAN_MARK_FILESYSTEM, unix.FAN_CLOSE_WRITE, unix.AT_FDCWD, d.mountPoint))
	go func() {
		defer close(done)
		for buffer := make([]byte, 4096); ; {
			n, err := events.Read(buffer)
			if errors.Is(err, os.ErrClosed) {
				return
			} else if err != nil {
				d.t.Errorf("read fanotify events: %v", err)
				return
			}
			batch := make([]unix.FanotifyEventMetadata, n/binary.Size(unix.FanotifyEventMetadata{}))
			_, _ = binary.Decode(buffer, binary.NativeEndian, batch) // the sizes match
			for _, event := range batch {
				d.retainFile(int(event.Fd))
			}
		}
	}()
	d.t.Cleanup(func() {
		_ = events.Close()
		<-done
		for _, file := range d.retained {
			_ = file.Close()
		}
	})
}

func (d *diskMachine) retainFile(fd int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var stat unix.Stat_t
	if unix.Fstat(fd, &stat) != nil || d.retained[stat.Ino] != nil {
		_ = unix.Close(fd)
		return
	}
	d.retained[stat.Ino] = os.NewFile(uintptr(fd), fmt.Sprint("/proc/self/fd/", fd))
}

// secrets maps each secret to its description.
type secrets map[string]string

// addKit adds the secrets of the recovery kit in a file of the machine.
func (s secrets) addKit(m *machine, file string) {
	kit := must.Get(recoverykit.Parse([]byte(m.run("cat " + file))))(m.t)
	s[kit.BackupKey], s[kit.OfficerKey], s[kit.SealKey] = "backup key", "officer's credential", "seal key"
}

var ageKey = regexp.MustCompile(`AGE-SECRET-KEY-[-A-Z0-9]+`)

// addProtected adds the content of the credentials in a directory of the machine, and of the files
// that they encrypt.
func (s secrets) addProtected(m *machine, root string) {
	decrypt := func(name, file string) []byte {
		return must.Get(base64.StdEncoding.DecodeString(m.run("systemd-creds decrypt --name=" + name + " " + file + " - 2>/dev/null | base64")))(m.t)
	}
	if _, err := m.try("test -e " + root + "/kms-seal.cred"); err == nil {
		s[string(bytes.TrimSpace(decrypt("sotto-seal-key", root+"/kms-seal.cred")))] = "seal key"
	}
	for credential := range strings.FieldsSeq(m.run("ls " + root + "/*-storage.cred")) {
		dir := strings.TrimSuffix(credential, "-storage.cred")
		service := filepath.Base(dir)
		key := secretfile.Key(decrypt("sotto-storage-"+service, credential))
		s[hex.EncodeToString(key[:])] = "storage key of " + service
		files := os.DirFS("/proc/" + m.pid + "/root" + dir)
		_ = fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, _ error) error { // files come and go
			if !secretfile.HasSecretName(name) {
				return nil
			}
			content, _ := fs.ReadFile(files, name)
			if secretfile.IsEncrypted(content) {
				content = must.Get(key.Decrypt(content))(m.t)
			}
			if strings.HasSuffix(name, "-full.json") {
				name, content = "backup/full.json", ageKey.Find(content)
			}
			if content = bytes.TrimSpace(content); len(content) > 0 {
				s[string(content)] = service + "/" + name
			}
			return nil
		})
	}
}

// listEncodings returns a secret as text, as the bytes that its hexadecimal or PEM form stands for, and
// in base64 at each alignment.
func listEncodings(secret string) [][]byte {
	forms := [][]byte{[]byte(secret)}
	if raw, err := hex.DecodeString(secret); err == nil {
		forms = append(forms, raw)
	} else if block, _ := pem.Decode([]byte(secret)); block != nil {
		forms = append(forms, block.Bytes)
	}
	for _, form := range forms {
		for skip := range 3 {
			rest := form[skip:]
			forms = append(forms, base64.StdEncoding.AppendEncode(nil, rest[:len(rest)/3*3]))
		}
	}
	return forms
}

// search returns the descriptions of the secrets that content has.
func (s secrets) search(content []byte) []string {
	type pattern struct {
		text        []byte
		description string
	}
	// One pass looks up the last eight bytes of all patterns, which are random.
	var candidates [1 << 16]bool
	patterns, found := map[uint64][]pattern{}, map[string]bool{}
	for secret, description := range s {
		for _, text := range listEncodings(secret) {
			tail := binary.LittleEndian.Uint64(text[len(text)-8:])
			patterns[tail], candidates[uint16(tail)] = append(patterns[tail], pattern{text, description}), true
		}
	}
	for end := 8; end <= len(content); end++ {
		if tail := binary.LittleEndian.Uint64(content[end-8:]); candidates[uint16(tail)] {
			for _, p := range patterns[tail] {
				if bytes.HasSuffix(content[:end], p.text) {
					found[p.description] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// searchImage returns the descriptions of the secrets that the image has.
func (d *diskMachine) searchImage(s secrets) []string {
	d.run("journalctl --output=export > /var/log/exported") // the journal compresses long fields
	run(d.t, "sync", "--file-system", d.mountPoint)
	image := must.Get(os.Open(d.image))(d.t)
	defer image.Close()
	var content []byte
	for end := int64(0); ; {
		start, err := image.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			return s.search(content)
		}
		must.Succeed(d.t, err)
		end = must.Get(image.Seek(start, unix.SEEK_HOLE))(d.t)
		extent := make([]byte, end-start)
		must.Get(image.ReadAt(extent, start))(d.t)
		content = append(content, extent...)
	}
}

// expectNoSecrets searches the image. After a failure, it names the retained files with a secret.
func (d *diskMachine) expectNoSecrets(after string, s secrets) {
	d.t.Helper()
	found := d.searchImage(s)
	if len(found) == 0 {
		return
	}
	d.t.Errorf("after %s, the disk has: %s", after, strings.Join(found, ", "))
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, file := range d.retained {
		content, _ := os.ReadFile(file.Name()) // only for the report
		if found := s.search(content); len(found) > 0 {
			name, _ := os.Readlink(file.Name())
			d.t.Logf("%s has: %s", name, strings.Join(found, ", "))
		}
	}
}
