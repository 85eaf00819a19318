package operationstest

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/smtptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const alertRecipient = "ops@example.org"

func formatMailConfig(t *testing.T, postfix *smtptest.Postfix) string {
	passwordFile := filepath.Join(filepath.Dir(postfix.CAFile), "password")
	must.Succeed(t, os.WriteFile(passwordFile, []byte(smtptest.Password+"\r\n"), 0o644))
	return fmt.Sprintf(`[mail]
server = %q
security = "tls"
username = "sotto"
password_file = %q
roots_file = %q
from = "sotto@example.org"
alerts_to = [%q]
`, postfix.TLS, passwordFile, postfix.CAFile, alertRecipient)
}

// signalIdentityService signals the identity service among the children of a node.
func signalIdentityService(t *testing.T, n *lab.Node, signal syscall.Signal) {
	for _, list := range must.Get(filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", n.PID())))(t) {
		children, _ := os.ReadFile(list)
		for pid := range strings.FieldsSeq(string(children)) {
			if args, _ := os.ReadFile("/proc/" + pid + "/cmdline"); strings.Contains(string(args), "identity\x00serve") {
				must.Succeed(t, syscall.Kill(must.Get(strconv.Atoi(pid))(t), signal))
				return
			}
		}
	}
	t.Fatal("no identity service")
}

// A cluster mails a finding once, and also reports the loss of its database.
func TestClusterMailsAlerts(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	postfix := smtptest.StartPostfix(t)
	cluster := lab.Start(t, lab.Config{Nodes: 2, Cluster: true, Services: true, TOML: formatMailConfig(t, postfix)})
	postfix.Take(t, alertRecipient, "Needs attention: backup_not_configured")

	cluster.Database.Stop()
	for _, n := range cluster.Nodes {
		postfix.Take(t, alertRecipient, "on the node\nNodes: "+n.Name)
	}
	must.Succeed(t, cluster.Database.Start())
	postfix.Take(t, alertRecipient, "Cleared: service_not_ready (identity)")
	if repeated := postfix.List(t, "backup_not_configured"); len(repeated) > 0 {
		t.Errorf("a second alert: %v", repeated[0].Parts["text/plain"])
	}
}

// An invitation waits for the SMTP server, whose failure is a finding.
func TestMailOutlastsItsServer(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	postfix := smtptest.StartPostfix(t)
	postfix.Stop()
	l := lab.Start(t, lab.Config{SharedURL: true, Services: true, TOML: formatMailConfig(t, postfix)})
	n := l.Nodes[0]
	must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	must.Get(n.Ctl(must.Context(t), "users", "invite", "bob@example.org"))(t)
	must.Get(n.Ctl(must.Context(t), "users", "mail", "bob@example.org", "--language=ja"))(t)
	must.WaitFor(t, "the finding", func() bool { return strings.Contains(n.Log(), "mail_failing") })
	postfix.Start(t)
	text := postfix.Take(t, "bob@example.org", "への招待").Parts["text/plain"]
	if link := must.Get(url.Parse(regexp.MustCompile(`https://\S+`).FindString(text)))(t); "https://"+link.Host != l.URL {
		t.Errorf("link %s", link)
	}
	must.WaitFor(t, "the end of the finding", func() bool {
		_, body, err := n.Request(must.Context(t), http.MethodGet, "/readyz?strict", nil)
		return err == nil && !strings.Contains(string(body), "mail_failing") && must.Get(n.Metrics(must.Context(t)))(t).Sum("sotto_mail_sent_total") > 0
	})
}

func TestMailsAlertWithoutTheIdentityService(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	postfix := smtptest.StartPostfix(t)
	toml := formatMailConfig(t, postfix) + fmt.Sprintf("alert_username = \"alerts\"\nalert_password = %q\n", smtptest.Password)
	n := lab.Start(t, lab.Config{SharedURL: true, Services: true, TOML: toml}).Nodes[0]
	must.Eventually(t, func() error { _, err := os.Stat(filepath.Join(n.DataDir, "mail-route.json")); return err })
	signalIdentityService(t, n, syscall.SIGSTOP)
	defer signalIdentityService(t, n, syscall.SIGCONT)
	postfix.Take(t, alertRecipient, "the identity service or its database is unavailable")
}
