// Package sambatest runs the LDAP service of a new Samba Active Directory domain, with Samba's default
// security settings and the certificate that it generates. Call [Start].
package sambatest

import (
	"encoding/base64"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The fixed names of the domain. Samba's ports are fixed too, so only one server runs at a time.
const (
	Host     = "127.0.3.89"
	Realm    = "mail.example"
	Suffix   = "DC=mail,DC=example"
	Password = "Harbor-pencil-0rbit-é"
)

// Server is a running domain controller.
type Server struct{ CAFile, CertificateFile string }

// FormatDN returns the DN of a user or a group.
func FormatDN(name string) string { return "CN=" + name + ",CN=Users," + Suffix }

// FormatUser returns the LDIF of an enabled user with Password.
func FormatUser(name string) string {
	password, _ := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().Bytes([]byte(`"` + Password + `"`))
	return fmt.Sprintf("dn: %s\nobjectClass: user\nsAMAccountName: %s\nuserPrincipalName: %[2]s@%s\nuserAccountControl: 512\nunicodePwd:: %s\n\n",
		FormatDN(name), name, Realm, base64.StdEncoding.EncodeToString(password))
}

// FormatGroup returns the LDIF of a group with the named users and groups.
func FormatGroup(name string, members ...string) string {
	ldif := "dn: " + FormatDN(name) + "\nobjectClass: group\n"
	for _, member := range members {
		ldif += "member: " + FormatDN(member) + "\n"
	}
	return ldif + "\n"
}

// Start provisions a domain, and stops its controller when the test ends.
func Start(t testing.TB) *Server {
	t.Helper()
	suite.SkipIfShort(t)
	suite.RequireRoot(t)
	suite.RequireTool(t, "samba")
	dir := t.TempDir()
	config := filepath.Join(dir, "etc", "smb.conf") // empty, so that the machine's is not read
	must.Succeed(t, os.Mkdir(filepath.Dir(config), 0o700), os.WriteFile(config, nil, 0o600))
	provision := exec.CommandContext(t.Context(), "samba-tool", "domain", "provision", "--configfile", config, "--targetdir", dir,
		"--realm", Realm, "--domain", "CORP", "--host-name", "dc1", "--host-ip", Host, "--dns-backend", "NONE", "--adminpass", Password)
	for _, option := range []string{
		"interfaces=" + Host + "/8", "bind interfaces only=yes", "pid directory=" + dir, "ncalrpc dir=" + dir + "/rpc", "log file=" + dir + "/log",
		"vfs objects=dfs_samba4 acl_xattr xattr_tdb", // the file system may lack extended attributes
	} {
		provision.Args = append(provision.Args, "--option="+option)
	}
	if out, err := provision.CombinedOutput(); err != nil {
		t.Fatalf("provision the domain: %v\n%s", err, out)
	}
	process := exec.Command("/usr/sbin/samba", "--foreground", "--debug-stdout", "--model=single", "--configfile", config, "--option=server services=ldap")
	process.Stdout, process.SysProcAttr = t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must.Succeed(t, process.Start())
	t.Cleanup(func() { _, _ = process.Process.Kill(), process.Wait() })
	must.Eventually(t, func() error {
		conn, err := net.Dial("tcp", Host+":636")
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return &Server{CAFile: dir + "/private/tls/ca.pem", CertificateFile: dir + "/private/tls/cert.pem"}
}

// Modify applies LDIF as the administrator. A record without changetype is added.
func (s *Server) Modify(t testing.TB, ldif string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), "ldapmodify", "-a", "-x", "-H", "ldaps://"+Host, "-D", FormatDN("Administrator"), "-w", Password)
	command.Stdin, command.Env = strings.NewReader(ldif), append(os.Environ(), "LDAPTLS_REQCERT=never")
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("ldapmodify: %v\n%s", err, out)
	}
}

// SetAttribute replaces an attribute of an entry.
func (s *Server) SetAttribute(t testing.TB, dn, attribute, value string) {
	t.Helper()
	s.Modify(t, fmt.Sprintf("dn: %s\nchangetype: modify\nreplace: %s\n%[2]s: %s\n", dn, attribute, value))
}
