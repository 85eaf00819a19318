package maillink

import (
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/identity/mail/alerts"
	"github.com/sotto-edge/sotto/feature/identity/mail/message"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

const outageAlertTimeout = 15 * time.Second

// trackOutage keeps one finding of its own while the identity service accepts no report. Its text
// lists the node's faults, which usually name the cause.
func (l *Link) trackOutage(findings []alerts.HealthFinding, reportErr error) {
	report := alerts.HealthReport{Node: l.cfg.Node}
	if isTemporary(reportErr) && l.state.Load().Route != nil {
		found := "the identity service or its database is unavailable, so sign-in, mail and further alerts do not work on this node"
		for _, f := range findings {
			if !f.Kind.IsAdvice() {
				found += fmt.Sprintf("\n%s (%s): %.120s", f.Kind, f.Subject, f.Found)
			}
		}
		report.Findings = []alerts.HealthFinding{{Kind: health.ServiceNotReady, Subject: "identity", Found: fmt.Sprintf("%.500s", found), Remedy: "run `sotto doctor` on the node"}}
	}
	l.outage.Update(report, time.Now())
}

// sendOutageAlert first asks the identity service, which has the credentials and may lack only its
// database.
func (l *Link) sendOutageAlert(ctx context.Context, digest alerts.AlertDigest) error {
	route, file := l.state.Load().Route, l.cfg.Settings.Mail
	if route == nil || l.callIdentity(ctx, outageAlertTimeout, alerts.DigestPath, digest, nil) == nil {
		return nil
	}
	server := route.Server
	if file.Server != "" {
		server = message.SMTPServer{Address: file.Server, Security: file.Security, Username: file.AlertUsername, Password: file.AlertPassword}
	}
	if file.RootsFile != "" {
		roots, err := textfile.Read(file.RootsFile)
		if err != nil {
			return fmt.Errorf("mail.roots_file: %w", err)
		}
		server.Roots = string(roots)
	}
	ctx, cancel := context.WithTimeout(ctx, outageAlertTimeout)
	defer cancel()
	return message.Send(ctx, server, message.Sender{Address: route.From, Name: l.cfg.Settings.Identity.Domain, ServerURL: l.cfg.Settings.Server.URL}, digest.Compose(*route, time.Now())...)
}
