// Package slapdtest runs OpenLDAP's slapd on loopback for tests. Call [Start].
package slapdtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The fixed entries of a server. Reader has no size limit for paged searches; Limited keeps slapd's
// default of 500 entries. All have Password.
const (
	Suffix   = "dc=example,dc=org"
	People   = "ou=people," + Suffix
	Groups   = "ou=groups," + Suffix
	Reader   = "cn=reader," + Suffix
	Limited  = "cn=limited," + Suffix
	Password = "harbor pencil orbit"
)

const configuration = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
include /etc/ldap/schema/nis.schema
attributetype ( 1.2.840.113556.1.4.8 NAME 'userAccountControl' SYNTAX 1.3.6.1.4.1.1466.115.121.1.27 SINGLE-VALUE )
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
TLSCertificateFile DIR/cert.pem
TLSCertificateKeyFile DIR/key.pem
database mdb
maxsize 1073741824
dbnosync
suffix "` + Suffix + `"
rootdn "cn=root,` + Suffix + `"
rootpw "` + Password + `"
directory DIR
limits dn.exact="` + Reader + `" size.prtotal=unlimited
overlay ppolicy
`

const fixedEntries = "dn: " + Suffix + "\nobjectClass: domain\ndc: example\n\n" +
	"dn: " + People + "\nobjectClass: organizationalUnit\nou: people\n\n" +
	"dn: " + Groups + "\nobjectClass: organizationalUnit\nou: groups\n\n" +
	"dn: " + Reader + "\nobjectClass: person\ncn: reader\nsn: reader\nuserPassword: " + Password + "\n\n" +
	"dn: " + Limited + "\nobjectClass: person\ncn: limited\nsn: limited\nuserPassword: " + Password + "\n\n"

// Server is a running slapd.
type Server struct {
	URL, SecureURL       string // ldap:// with StartTLS, and ldaps://
	CA                   string // the self-signed certificate, for 127.0.0.1
	CAFile, PasswordFile string
}

// UserDN returns the DN of a User.
func UserDN(uid string) string { return "uid=" + uid + "," + People }

// GroupDN returns the DN of a Group.
func GroupDN(name string) string { return "cn=" + name + "," + Groups }

// User returns the LDIF of a person. Each of attributes is another line.
func User(uid, email string, attributes ...string) string {
	if email != "" {
		attributes = append(attributes, "mail: "+email)
	}
	lines := []string{"dn: " + UserDN(uid), "objectClass: inetOrgPerson", "objectClass: extensibleObject", "uid: " + uid, "cn: " + uid, "sn: " + uid}
	return strings.Join(append(lines, attributes...), "\n") + "\n\n"
}

// Group returns the LDIF of a groupOfNames.
func Group(name string, memberDNs ...string) string {
	return "dn: " + GroupDN(name) + "\nobjectClass: groupOfNames\ncn: " + name + "\nmember: " + strings.Join(memberDNs, "\nmember: ") + "\n\n"
}

func runTool(t testing.TB, input, program string, args ...string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), program, args...)
	command.Stdin = strings.NewReader(input)
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
}

// Start starts a server with the entries in ldif, and stops it when the test ends. It skips the test
// if slapd is not installed. Each directive is another global line of slapd.conf.
func Start(t testing.TB, ldif string, directives ...string) *Server {
	t.Helper()
	suite.SkipIfShort(t)
	suite.RequireTool(t, "slapd")
	dir := t.TempDir()
	s := &Server{CAFile: filepath.Join(dir, "cert.pem"), PasswordFile: filepath.Join(dir, "password")}
	var key string
	s.CA, key = newCertificate(t)
	config := strings.Join(append(directives, strings.ReplaceAll(configuration, "DIR", dir)), "\n")
	for name, content := range map[string]string{"cert.pem": s.CA, "key.pem": key, "password": Password + "\n", "slapd.conf": config} {
		must.Succeed(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	file := filepath.Join(dir, "slapd.conf")
	runTool(t, fixedEntries+ldif, "/usr/sbin/slapadd", "-q", "-f", file)

	plain, err := net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	secure, err := net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	s.URL, s.SecureURL = fmt.Sprint("ldap://", plain.Addr()), fmt.Sprint("ldaps://", secure.Addr())
	_, _ = plain.Close(), secure.Close()
	process := exec.Command("/usr/sbin/slapd", "-d", "0", "-f", file, "-h", s.URL+" "+s.SecureURL)
	process.Stderr = t.Output()
	must.Succeed(t, process.Start())
	t.Cleanup(func() { _, _ = process.Process.Kill(), process.Wait() })
	for deadline := time.Now().Add(time.Minute); ; <-time.After(20 * time.Millisecond) {
		if conn, err := net.Dial("tcp", secure.Addr().String()); err == nil {
			must.Succeed(t, conn.Close())
			return s
		} else if time.Now().After(deadline) {
			t.Fatal("slapd did not start: ", err)
		}
	}
}

// Modify applies LDIF as the administrator. A record without changetype is added.
func (s *Server) Modify(t testing.TB, ldif string) {
	t.Helper()
	runTool(t, ldif, "ldapmodify", "-a", "-x", "-H", s.URL, "-D", "cn=root,"+Suffix, "-w", Password)
}

func newCertificate(t testing.TB) (certificate, key string) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.Succeed(t, err)
	template := &x509.Certificate{NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0), IPAddresses: []net.IP{{127, 0, 0, 1}}}
	template.Subject.CommonName = "slapd"
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	must.Succeed(t, err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(private)
	must.Succeed(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))
}
