//go:build linux

package siptest

import (
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// StartProxy starts Kamailio with a routing script of the test's own, which may load further modules.
// With a certificate it also listens for TLS, and demands that certificate of clients.
func StartProxy(t testing.TB, host string, certificate Certificate, script string) *Carrier {
	t.Helper()
	program, port, dir := suite.RequireTool(t, "kamailio"), FreePort(t), t.TempDir()
	c := &Carrier{Address: fmt.Sprintf("%s:%d", host, port), TLSAddress: fmt.Sprintf("%s:%d", host, port+1)}
	config := "#!KAMAILIO\ndebug=1\nlog_stderror=yes\nchildren=1\ntcp_children=1\nauto_aliases=no\ndns=no\nrev_dns=no\n" +
		fmt.Sprintf("listen=udp:%s\nlisten=tcp:%[1]s\n", c.Address)
	if certificate.CertFile != "" {
		config += fmt.Sprintf(`enable_tls=yes
listen=tls:%s
loadmodule "tls.so"
modparam("tls", "certificate", %q)
modparam("tls", "ca_list", %[2]q)
modparam("tls", "private_key", %q)
modparam("tls", "tls_method", "TLSv1.2")
modparam("tls", "verify_certificate", 1)
modparam("tls", "require_certificate", 1)
`, c.TLSAddress, certificate.CertFile, certificate.KeyFile)
	}
	for module := range strings.FieldsSeq("kex tm tmx sl rr pv textops siputils xlog usrloc registrar auth") {
		config += fmt.Sprintf("loadmodule \"%s.so\"\n", module)
	}
	file := lab.WriteFile(t, filepath.Join(dir, "kamailio.cfg"), config+script)
	c.Process = lab.StartProcess(t, nil, exec.Command(program, "-DD", "-E", "--atexit=no", "-f", file, "-Y", dir, "-w", dir))
	must.WaitFor(t, "Kamailio to listen", func() bool {
		conn, err := net.Dial("tcp", c.Address)
		return err == nil && conn.Close() == nil
	})
	return c
}

// StartWithDNS is StartAppliance with a gateway that listens on all addresses and resolves names with
// dnsmasq alone. The records are its options, such as --host-record=a.test,127.0.0.2.
func StartWithDNS(t testing.TB, records ...string) *Appliance {
	t.Helper()
	suite.RequireRoot(t)
	const server = "127.0.0.153"
	options := strings.Fields("--no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --bind-interfaces --listen-address=" + server)
	lab.StartProcess(t, nil, exec.Command(suite.RequireTool(t, "dnsmasq"), append(options, records...)...)).AwaitOutput(t, "started")

	a := newAppliance(t)
	a.hasChild = true
	a.Node = lab.Start(t, lab.Config{
		Manual:  true,
		TOML:    fmt.Sprintf("[sip]\nenabled = true\nlisten = %q\ntls_listen = \"\"\n", strings.TrimPrefix(a.SIP, "127.0.0.1")),
		Wrapper: []string{"unshare", "-m", "sh", "-c", `chmod 644 "$0" && mount --bind "$0" /etc/resolv.conf && exec "$@"`, lab.WriteFile(t, "resolv.conf", "nameserver "+server+"\n")},
	}).Nodes[0]
	t.Cleanup(func() { must.Succeed(t, a.Stop()) })
	a.Start(t)
	a.URL = a.Node.URL
	return a
}
