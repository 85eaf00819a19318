//go:build linux

package installtest

import (
	"encoding/base32"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/secretscan"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// applianceAccess matches all that the appliance may do with the services' files: read what they publish,
// and connect to the sockets that are meant for it.
var applianceAccess = regexp.MustCompile(`^(read ([a-z]+-public.*|identity-door)|write core-public.*|(read|write) (` +
	`[a-z]+-public/(bak|log|status)|identity-door/(identity|relay)|kms/(kms|accounts)|content/(core|requests)|sip/(attach|ops)|recorder/recorder)\.sock)$`)

// TestProtectionsOfUnits observes the processes of a protected installation from outside the machine
// (row TD9).
func TestProtectionsOfUnits(t *testing.T) {
	m, _ := installPackage(t)
	m.addHostName()
	m.run("echo " + password + " > /root/password; sotto setup " + email + " --search --password-file /root/password --set acme.mode=off" +
		" --kit-file /mnt/test/kit --backup-to /mnt/test/backups")
	m.run("sotto ctl settings set --restart sip.enabled=true")
	services := []string{"kms", "identity", "recorder", "content", "sip"}
	awaitAdmin(t, "/readyz", "kms: ready", "identity: ready", "recorder: ready", "content: ready", "sip: ready")
	m.run("sotto backup; sotto kms rotate root" + asOfficer)

	checkSandbox(m, "sotto", "sotto", "0000000000000400")
	for _, name := range services {
		unit, user := "sotto@"+name, "sotto-"+name
		checkSandbox(m, unit, user, "0000000000000000")
		m.expectDenied(user, "cat /proc/$(systemctl show --value -p MainPID "+unit+")/maps")
		must.Succeed(t, contains(m.run("systemctl show -p MemorySwapMax "+unit), "=0"))
		for _, file := range []string{".cred", ".recovery"} {
			m.expectDenied(user, "cat /var/lib/sotto-services/"+name+"-storage"+file)
		}
	}
	access := m.run(`cd /var/lib/sotto-services; find * /run/sotto/* /run/credentials/* -exec runuser -u sotto -- sh -c \
		'for f; do test ! -r $f || echo read $f; test ! -w $f || echo write $f; done' - {} +`)
	must.Succeed(t, contains(access, "write kms/kms.sock"))
	for line := range strings.SplitSeq(access, "\n") {
		if !applianceAccess.MatchString(line) {
			t.Errorf("the appliance's user can %s", line)
		}
	}
	must.Succeed(t, contains(m.run("sotto doctor || true"), "no service runs as the appliance's user"))

	t.Run("key memory", func(t *testing.T) {
		fd, err := unix.MemfdSecret(0)
		if err != nil {
			suite.Inapplicable(t, "the kernel has no memfd_secret: "+err.Error())
		}
		must.Succeed(t, unix.Close(fd))
		kms := m.findProcess("sotto@kms")
		if pages := strings.Count(readProcessFile(t, kms, "maps"), "/secretmem"); pages != 2 {
			t.Errorf("%d secret pages, want those of the root key and the seal key", pages)
		}
		_, text, _ := strings.Cut(m.run("sotto setup seal-key print"), "sotto-seal-key-1 ")
		text = strings.Fields(text)[0]
		key := must.Get(base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(strings.ToUpper(text)))(t)
		found := secretscan.New(map[string][]byte{"key": key, "text": []byte(text), "domain": []byte(domain)}).SearchMemory(t, kms)
		if found["key"] || found["text"] || !found["domain"] {
			t.Errorf("found %v in the ordinary memory of the KMS, want only the domain", found)
		}
		must.Succeed(t, contains(m.run("sotto doctor || true"), "root key in memfd_secret pages"))
	})
}

// checkSandbox checks the privileges of a unit's process, and what it sees of the machine.
func checkSandbox(m *machine, unit, user, capabilities string) {
	t, pid, uid := m.t, m.findProcess(unit), m.run("id -u "+user)
	t.Helper()
	// The container has system call filters of its own.
	countFilters := func(pid int) int {
		_, rest, _ := strings.Cut(readProcessFile(t, pid, "status"), "Seccomp_filters:")
		return must.Get(strconv.Atoi(strings.Fields(rest)[0]))(t)
	}
	if countFilters(pid) <= countFilters(must.Get(strconv.Atoi(m.pid))(t)) {
		t.Errorf("%s has no system call filter", unit)
	}
	must.Succeed(t,
		contains(readProcessFile(t, pid, "status"), "Uid:\t"+uid+"\t", "NoNewPrivs:\t1", "CapPrm:\t"+capabilities, "CapBnd:\t"+capabilities, "Umask:\t0077"),
		contains(strings.Join(strings.Fields(readProcessFile(t, pid, "limits")), " "), "Max core file size 0 0"),
		contains(readProcessFile(t, pid, "mountinfo"), "hidepid=invisible"))
	root := "/proc/" + strconv.Itoa(pid) + "/root"
	for _, dir := range []string{"/etc/sotto", "/usr/bin", "/var/lib"} {
		if err := unix.Access(root+dir, unix.W_OK); !errors.Is(err, unix.EROFS) {
			t.Errorf("%s: %s is not read-only: %v", unit, dir, err)
		}
	}
	m.run("touch /tmp/outside /home/outside")
	for _, file := range []string{"/tmp/outside", "/home/outside"} {
		if _, err := os.Stat(root + file); err == nil {
			t.Errorf("%s sees %s", unit, file)
		}
	}
}

// findProcess returns the ID that the serving process of a unit has outside the machine.
func (m *machine) findProcess(unit string) int {
	m.t.Helper()
	query := "systemctl show --value -p MainPID " + unit
	if unit == "sotto" { // after an upgrade in place, the main process only supervises
		query = "grep pid /var/lib/sotto/node.json | tr -dc 0-9"
	}
	inside, namespace := m.run(query), must.Get(os.Readlink("/proc/"+m.pid+"/ns/pid"))(m.t)
	for _, dir := range must.Get(filepath.Glob("/proc/[0-9]*"))(m.t) {
		status, _ := os.ReadFile(dir + "/status") // the process may have ended
		if own, _ := os.Readlink(dir + "/ns/pid"); own == namespace && strings.Contains(string(status), "\t"+inside+"\nNSpgid:") {
			return must.Get(strconv.Atoi(filepath.Base(dir)))(m.t)
		}
	}
	m.t.Fatalf("%s has no process", unit)
	return 0
}

func readProcessFile(t *testing.T, pid int, name string) string {
	t.Helper()
	return string(must.Get(os.ReadFile("/proc/" + strconv.Itoa(pid) + "/" + name))(t))
}
