package operationstest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/kms/sealkey"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const needsTPM = "needs this machine's TPM"

// TestSealCredentialStatesItsBinding compares what setup and doctor say of a credential with what a
// copy of the disk yields on a machine without a TPM.
func TestSealCredentialStatesItsBinding(t *testing.T) {
	suite.Require(t, suite.Operations)
	suite.RequireRoot(t)
	suite.RequireTool(t, "systemd-creds")
	t.Parallel()

	t.Run("no TPM", func(t *testing.T) {
		m := newCredentialMachine(t)
		m.expectProtect("Without a TPM", true)
		m.expectDoctor(doctor.OK, "Without a TPM", "")
	})
	t.Run("a TPM that systemd cannot use, and then can", func(t *testing.T) {
		m := newCredentialMachine(t)
		m.listTPM()
		m.expectProtect("libtss2", true)
		m.expectDoctor(doctor.Warn, "not bound to this machine's TPM", "libtss2")
		m.expectCheck("service keys", doctor.Warn, "not bound to this machine's TPM", "libtss2")

		m.startTPM()
		m.expectDoctor(doctor.Warn, "not bound to this machine's TPM", "seal-key protect")
		m.expectProtect(needsTPM, false)
		m.expectDoctor(doctor.OK, needsTPM, "")
		m.expectCheck("service keys", doctor.OK, needsTPM, "")
	})
	t.Run("a TPM that works, and then fails", func(t *testing.T) {
		m := newCredentialMachine(t)
		m.listTPM()
		tpm := m.startTPM()
		m.expectProtect(needsTPM, false)

		tpm.Kill()
		before := must.Get(os.ReadFile(m.credential))(t)
		m.expectDoctor(doctor.Fail, "cannot decrypt", "libtss2-esys")
		m.expectDoctor(doctor.Fail, "cannot decrypt", "--kit")
		if code, _ := m.run(m.socket, "setup", "seal-key", "protect"); code == 0 || string(must.Get(os.ReadFile(m.credential))(t)) != string(before) {
			t.Error("protect has succeeded, or has replaced the credential, without its TPM")
		}
	})
	t.Run("a host key that each boot loses", func(t *testing.T) {
		m := newCredentialMachine(t)
		must.Succeed(t, os.Remove(filepath.Join(m.dir, "systemd")))
		if code, out := m.run(m.socket, "setup", "seal-key", "protect"); code == 0 || !strings.Contains(out, "reboot") {
			t.Errorf("protect without a TPM: exit code %d: %s", code, out)
		}
		m.listTPM()
		m.startTPM()
		m.expectProtect(needsTPM, false)
	})
	t.Run("a credential without a key", func(t *testing.T) {
		m := newCredentialMachine(t)
		encrypt := exec.Command("systemd-creds", "encrypt", "--name=sotto-seal-key", "--with-key=tpm2-absent", m.keyFile, m.credential)
		must.Succeed(t, encrypt.Run(), os.Remove(m.keyFile))
		m.expectDoctor(doctor.Warn, "anyone with a copy", "seal-key protect")
		m.expectProtect("Without a TPM", true)
	})
}

// credentialMachine runs the binary in namespaces that look like a machine with the package.
// systemd-creds is the real one, and reaches only the machine's own swtpm. The programs that need a
// running systemd are replaced; installtest has those, but in a container, which gets no TPM.
type credentialMachine struct {
	t                                *testing.T
	dir, keyFile, credential, socket string
	key                              []byte
}

const enterMachine = `
mount --bind "$0/etc" /etc
mount --bind "$0/run" /run
mount --bind "$0/class" /sys/class
mount --bind "$0/firmware" /sys/firmware
if [ -d "$0/systemd" ]; then mount --bind "$0/systemd" /var/lib/systemd; else mount -t tmpfs tmpfs /var/lib/systemd; fi
exec "$@"`

func newCredentialMachine(t *testing.T) *credentialMachine {
	dir := must.Get(os.MkdirTemp("/var/tmp", "sotto-credential-"))(t) // for the host key: /tmp may be in memory
	t.Cleanup(func() { must.Succeed(t, os.RemoveAll(dir)) })
	keyFile := filepath.Join(dir, "sotto-services/kms-seal/key")
	m := &credentialMachine{t, dir, keyFile, sealkey.LocateCredential(keyFile).File, filepath.Join(dir, "tpm"), sealkey.Generate()}
	m.createDirs("bin", "class", "firmware", "etc/sotto", "run/systemd/system", "sotto", "sotto-services/kms-seal", "state", "systemd")
	for name, text := range map[string]string{
		"etc/machine-id":          "0123456789abcdef0123456789abcdef\n",
		"etc/sotto/sotto.toml":    "",
		"bin/systemctl":           "#!/bin/sh\n",
		"bin/systemd-run":         "#!/bin/sh\n",
		"bin/systemd-detect-virt": "#!/bin/sh\nexit 1\n",
	} {
		must.Succeed(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700))
	}
	must.Succeed(t, os.WriteFile(keyFile, m.key, 0o400))
	return m
}

func (m *credentialMachine) createDirs(names ...string) {
	for _, name := range names {
		must.Succeed(m.t, os.MkdirAll(filepath.Join(m.dir, name), 0o755))
	}
}

// listTPM adds the entries by which the kernel and the firmware announce a TPM.
func (m *credentialMachine) listTPM() {
	m.createDirs("class/tpmrm/tpmrm0", "firmware/efi", "firmware/acpi/tables/TPM2")
}

// flushingWrapper frees the sessions that systemd-creds leaves, as the kernel's resource manager would.
const flushingWrapper = `#!/bin/sh
%s "$@"
status=$?
%s --tcti="$SYSTEMD_TPM2_DEVICE" --loaded-session </dev/null >/dev/null 2>&1
exit $status
`

func (m *credentialMachine) startTPM() *lab.Process {
	wrapper := fmt.Sprintf(flushingWrapper, suite.RequireTool(m.t, "systemd-creds"), suite.RequireTool(m.t, "tpm2_flushcontext"))
	must.Succeed(m.t, os.WriteFile(filepath.Join(m.dir, "bin/systemd-creds"), []byte(wrapper), 0o700))
	tpm := lab.StartProcess(m.t, nil, exec.Command(suite.RequireTool(m.t, "swtpm"), "socket", "--tpm2", "--tpmstate", "dir="+m.dir+"/state",
		"--server", "type=unixio,path="+m.socket, "--ctrl", "type=unixio,path="+m.socket+".ctrl", "--flags", "not-need-init,startup-clear"))
	must.Eventually(m.t, func() error {
		_, err := os.Stat(m.socket + ".ctrl")
		return err
	})
	return tpm
}

// run runs the binary with the TPM at a socket, and returns its exit code and its standard output,
// or its standard error if there is none.
func (m *credentialMachine) run(socket string, args ...string) (int, string) {
	m.t.Helper()
	cmd := exec.Command("unshare", slices.Concat([]string{"--mount", "--net", "sh", "-ec", enterMachine, m.dir, lab.Binary(m.t)}, args)...)
	cmd.Env = []string{
		"PATH=" + m.dir + "/bin:" + os.Getenv("PATH"), "SOTTO_CONFIG=/etc/sotto/sotto.toml", "SOTTO_SERVER_DATA_DIR=" + m.dir + "/sotto",
		"SYSTEMD_TPM2_DEVICE=swtpm:path=" + socket,
	}
	code, stdout, stderr := lab.RunCommand(m.t, nil, cmd)
	if stdout == "" {
		return code, stderr
	}
	return code, stdout
}

// expectProtect protects the key, and checks the message and whether the disk alone yields the key.
func (m *credentialMachine) expectProtect(message string, readableWithoutTPM bool) {
	m.t.Helper()
	code, out := m.run(m.socket, "setup", "seal-key", "protect")
	if code != 0 || !strings.Contains(out, message) {
		m.t.Errorf("protect: exit code %d, want %q in\n%s", code, message, out)
	}
	if _, err := os.Stat(m.keyFile); err == nil {
		m.t.Error("the key file is left")
	}
	if _, key := m.run(m.socket, "setup", "seal-key", "print"); key != string(m.key) {
		m.t.Errorf("the machine cannot read its key: %s", key)
	}
	_, key := m.run(m.socket+".absent", "setup", "seal-key", "print")
	readable := key == string(m.key)
	if readable != readableWithoutTPM || readable && (strings.Contains(out, needsTPM) || strings.Contains(out, "Only this machine")) {
		m.t.Errorf("a copy of the disk yields the key: %v, after\n%s", readable, out)
	}
}

func (m *credentialMachine) expectDoctor(status doctor.Status, found, remedy string) {
	m.t.Helper()
	m.expectCheck("seal key", status, found, remedy)
}

func (m *credentialMachine) expectCheck(check string, status doctor.Status, found, remedy string) {
	m.t.Helper()
	var lines []doctor.Line
	_, out := m.run(m.socket, "doctor", "--json")
	must.Succeed(m.t, json.Unmarshal([]byte(out), &lines))
	lines = slices.DeleteFunc(lines, func(l doctor.Line) bool { return l.Check != check })
	if len(lines) != 1 || lines[0].Status != status || !strings.Contains(lines[0].Found, found) || !strings.Contains(lines[0].Do, remedy) {
		m.t.Errorf("doctor says %+v, want %s with %q and %q", lines, status, found, remedy)
	}
}
