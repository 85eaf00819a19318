package relaysetup

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/turnserver/relaycluster"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func newPlan(t *testing.T, text string) *plan {
	p := &plan{Config: Config{Host: "turn.example.org"}, file: must.Get(tomledit.Parse([]byte(text)))(t)}
	must.Succeed(t, p.validate())
	return p
}

func TestReplacementGetsItsOwnCertificate(t *testing.T) {
	for _, c := range []struct {
		role, acme string
		usesACME   bool
	}{
		{"floating_address = '203.0.113.10'", "", true},
		{"floating_address = '203.0.113.10'", "mode = 'off'", false},
		{"standby_for = ['203.0.113.10']", "", false},
	} {
		shared := relaycluster.CertificateFile(dataDir)
		p := newPlan(t, fmt.Sprintf("[server]\nurl = 'https://turn.example.org'\nhttp_listen = '127.0.0.1:3480'\n[tls]\ncert_file = %q\nkey_file = %[1]q\n"+
			"[turn]\n%s\n[acme]\ndirectory = 'https://ca.test'\n%s\n", shared, c.role, c.acme))
		must.Succeed(t, p.selectCertificate(t.Context()))
		must.Succeed(t, p.validate())
		if usesACME(p.relay) != c.usesACME || p.replacesCopy != c.usesACME || (p.relay.TLS.CertFile == shared) == c.usesACME {
			t.Errorf("%+v:\n%s", c, p.file.Bytes())
		}
		var report strings.Builder
		p.Stderr = &report
		if !c.usesACME && (!p.awaitCertificate(t.Context()) || !strings.Contains(report.String(), "no relay renews")) {
			t.Errorf("%+v: %s", c, &report)
		}
	}
}
