package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

const (
	runtimeUnitDir = "/run/systemd/system"
	overrideName   = "10-sotto-prepare.conf"
	reloadMarker   = "/run/sotto-reload-pending"
)

var (
	// writableRoots need no override: the unit files list them.
	writableRoots = []string{"/var/lib/sotto", "/var/lib/sotto-services", "/var/backups", "/srv", "/mnt"}
	// closedRoots are hidden from sotto-prepare or read-only to it.
	closedRoots = []string{"/home", "/root", "/run/user", "/tmp", "/var/tmp", "/usr", "/boot", "/efi", "/etc", "/dev", "/proc", "/sys"}
)

// Override is what a unit needs in addition to its unit file.
type Override struct {
	Writable    []string // absolute directories
	Credentials []Credential
	// PrivilegedPort is the one TCP port below 1024 on which the unit may listen; 0: none.
	PrivilegedPort int
}

// CheckDirectory fails unless an override can make a directory writable.
func CheckDirectory(dir string) error {
	isSpecial := func(r rune) bool { return unicode.IsControl(r) || strings.ContainsRune(`"'\%`, r) }
	switch root := findRoot(closedRoots, dir); {
	case !filepath.IsAbs(dir) || filepath.Clean(dir) == "/" || strings.ContainsFunc(dir, isSpecial):
		return fmt.Errorf("%q: the systemd units need an absolute path without quotes, backslashes or percent signs", dir)
	case root != "":
		return fmt.Errorf("%s: the systemd units cannot write below %s; choose a directory elsewhere, such as in /srv", dir, root)
	}
	return nil
}

func findRoot(roots []string, dir string) string {
	for _, root := range roots {
		if strings.HasPrefix(filepath.Clean(dir)+"/", root+"/") {
			return root
		}
	}
	return ""
}

// format returns a drop-in file, or "" if none is needed. It omits what CheckDirectory refuses.
func (o Override) format() string {
	var lines []string
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(o.Writable))) {
		if CheckDirectory(dir) == nil && findRoot(writableRoots, dir) == "" {
			lines = append(lines, `ReadWritePaths="-`+filepath.Clean(dir)+`"`)
		}
	}
	for _, c := range o.Credentials {
		lines = append(lines, strings.ReplaceAll(strings.Join(c.listSettings(), "\n"), "%", "%%"))
	}
	if o.PrivilegedPort != 0 {
		lines = append(lines, "AmbientCapabilities=CAP_NET_BIND_SERVICE", "CapabilityBoundingSet=CAP_NET_BIND_SERVICE",
			fmt.Sprint("SocketBindAllow=tcp:", o.PrivilegedPort), "SocketBindDeny=1-1023")
	}
	if lines == nil {
		return ""
	}
	return "# sotto-prepare.service writes this file before each start.\n[Service]\n" + strings.Join(lines, "\n") + "\n"
}

// ApplyOverrides replaces the overrides of all of Sotto's units until the next boot, and reloads
// systemd if they have changed. Each takes effect at the next start of its unit.
func ApplyOverrides(ctx context.Context, byUnit map[string]Override) error {
	wanted := map[string]string{}
	existing, _ := filepath.Glob(filepath.Join(runtimeUnitDir, "sotto*.d", overrideName)) // the pattern is valid
	for _, file := range existing {
		wanted[file] = ""
	}
	for unit, override := range byUnit {
		wanted[filepath.Join(runtimeUnitDir, unit+".d", overrideName)] = override.format()
	}
	for file, text := range wanted {
		if err := updateDropIn(file, text); err != nil {
			return err
		}
	}
	if _, err := os.Stat(reloadMarker); err != nil {
		return nil // nothing has changed
	}
	if err := Control(ctx, "daemon-reload"); err != nil {
		return err
	}
	return os.Remove(reloadMarker)
}

// updateDropIn writes the marker first, so that the next call repeats a reload that has failed.
func updateDropIn(file, text string) error {
	if current, _ := os.ReadFile(file); string(current) == text {
		return nil
	}
	if err := errors.Join(os.WriteFile(reloadMarker, nil, 0o600), CreatePublicDir(filepath.Dir(file))); err != nil {
		return err
	}
	if text == "" {
		return os.Remove(file)
	}
	return atomicfile.Put(file, []byte(text), 0o644)
}
