package operationstest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The KMS and the connectors reach only the appliance's HTTPS port.
func TestFindingsCoverSeparateServices(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	remote, token := lab.TempDir(t), lab.WriteFile(t, "relay", "relay-0123456789abcdef")
	kmsDir := datadir.KMS(remote)
	must.Get(known.Load(known.Config{Dir: kmsDir, Domain: "localhost"}))(t)
	roots := filepath.Join(remote, "roots.pem") // for the user of the identity service
	must.Succeed(t, os.Chmod(remote, 0o711), os.WriteFile(roots, must.Get(os.ReadFile(known.CertificateFile(kmsDir)))(t), 0o644))
	a := appliancelab.Start(t, lab.Config{Services: true, TOML: fmt.Sprintf("kms = {relay_token_file = %q, roots_file = %q}", token, roots)})
	certificate := tlscert.CertFile(datadir.TLS(a.DataDir))
	awaitFinding(t, a.Node, health.ServiceNotReady, "kms")
	if code, out, _ := lab.Run(t, "doctor", "--config", a.ConfigFile); code != 1 {
		t.Errorf("doctor exits with %d:\n%s", code, out)
	}
	if status, _ := a.Send(t, http.MethodPost, a.URL+"/kms/localhost/serve", "{}", "Authorization", "Bearer another-0123456789abcdef"); status != http.StatusUnauthorized {
		t.Errorf("a report with a wrong token: %d", status)
	}
	start := func(args ...string) { lab.StartProcess(t, nil, lab.Command(t, args...)) }
	start("kms", "serve", "--data", kmsDir, "--domain", "localhost", "--identity", filepath.Join(datadir.IdentitySockets(datadir.Identity(a.DataDir)), datadir.IdentitySocket),
		"--relay", strings.Replace(a.URL, "https:", "wss:", 1), "--relay-roots", certificate, "--relay-token-file", token)
	awaitStrictlyReady(t, a.Node)
	officers := appliancelab.OfficerFlags(t, remote)
	decide := func(command ...string) {
		for _, officer := range officers {
			appliancelab.RunKMS(t, remote, append(command, officer)...)
		}
	}

	for _, c := range []struct{ service, ctl, extra string }{
		{"sip", "sip", "listen = '127.0.0.1:0'\ntls_listen = ''"},
		{"streaming", "stream", fmt.Sprintf("destinations = ['Site=rtmp://127.0.0.1:1/live/']\n[kms]\nroots_file = %q", roots)},
	} {
		config := fmt.Sprintf("[%s]\nserver_url = %q\nserver_token = %q\nserver_ca_file = %q\n%s",
			c.service, a.URL, strings.TrimSpace(must.Get(a.Ctl(t.Context(), c.ctl, "token"))(t)), certificate, c.extra)
		start(c.service, "--config", lab.WriteFile(t, "connector.toml", config), "--data", lab.TempDir(t))
		_, command, _ := strings.Cut(awaitFinding(t, a.Node, health.ConnectorNotApproved, c.service+" at 127.0.0.1").Remedy, "sotto kms ")
		decide(strings.Fields(command)[:3]...)
		awaitStrictlyReady(t, a.Node)
	}

	decide("consent", "index", "on")
	awaitFinding(t, a.Node, health.ServiceMissing, "search")
}
