package servicetest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Row AU1: rsyslog's default template stores the fields of the child KMS's audit records.
func TestAuditLogReachesRsyslog(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	rsyslogd := suite.RequireTool(t, "rsyslogd")
	dir, address := lab.TempDir(t), lab.ReserveAddress(t)
	cert, key, stored := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem"), filepath.Join(dir, "stored")
	must.Get(exec.Command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=logs",
		"-addext", "subjectAltName=IP:127.0.0.1", "-out", cert, "-keyout", key).CombinedOutput())(t)
	if err := os.Chmod(dir, 0o755); err != nil { // the KMS runs as its own user
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(address)
	config := lab.WriteFile(t, filepath.Join(dir, "rsyslog.conf"), fmt.Sprintf(`
global(workDirectory=%q DefaultNetstreamDriverCAFile=%q DefaultNetstreamDriverCertFile=%[2]q DefaultNetstreamDriverKeyFile=%q)
module(load="imtcp" StreamDriver.Name="gtls" StreamDriver.Mode="1" StreamDriver.AuthMode="anon")
input(type="imtcp" address="127.0.0.1" port=%q)
*.* %s
`, dir, cert, key, port, stored))
	lab.StartProcess(t, nil, exec.Command(rsyslogd, "-n", "-iNONE", "-f", config))

	site := messaginglab.Start(t, fmt.Sprintf("[kms]\nsyslog = %q\nsyslog_roots_file = %q\n", address, cert))
	must.Get(site.Admin.CreateGroup(t.Context(), messaging.Group{Title: "audited"}))(t)
	release := regexp.MustCompile(`sotto-kms event="key.release" org="localhost" seq="\d+" .* actor="` + site.Admin.Account() + `" .* hash="[0-9a-f]{64}"\n`)
	must.WaitFor(t, "the record of a key release", func() bool {
		text, _ := os.ReadFile(stored)
		return release.Match(text)
	})
}
