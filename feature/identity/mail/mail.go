// Package mail sends the mail of an installation: invitations, password resets, meeting invitations
// and alerts (docs/administer/mail.md). Call [New], and then [Service.Start].
//
// Guarantees:
//   - The appliance chooses neither the SMTP server, nor an address, nor the host of a link, and
//     learns neither a code nor the SMTP password.
//   - No code for an account that outranks an administrator is mailed, because administrators choose
//     the SMTP server.
//   - Delivery is at least once, by any instance. Queued messages and settings are encrypted.
package mail

import (
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Config configures a Service.
type Config struct {
	Core    *core.Core
	Secrets secrets.Wrapper
	Codes   *accounts.Codes
	// File overrides the stored settings of all organizations if its Server is set.
	File config.Mail
	// LinkURL, if set, overrides the stored origin of links.
	LinkURL string
	// TrustRoot is the certificate (DER) that links name; it may be empty.
	TrustRoot []byte
	// CheckLocalSignIn refuses an account that may not sign in with a password.
	CheckLocalSignIn func(*store.Tx, core.Account, core.Entry) error
}

// Service is the mail part of the identity service.
type Service struct {
	queue *queue
	codes *codeMailer
}

// New returns a Service. It starts nothing.
func New(cfg Config) *Service {
	q := &queue{core: cfg.Core, secrets: cfg.Secrets, settings: &settingsStore{cfg.Secrets, cfg.File, cfg.LinkURL}}
	return &Service{q, &codeMailer{cfg: cfg, queue: q, requests: make(chan resetRequest, maxWaitingResets)}}
}

// Register adds the operations to the API.
func (s *Service) Register(api huma.API) {
	(&administration{s.queue.core, s.queue}).register(api)
	(&meetingMailer{s.queue.core, s.queue}).register(api)
	newAlertMailer(s.queue).register(api)
	s.codes.register(api)
}

// Start starts the tasks that deliver mail.
func (s *Service) Start(tasks *run.Group) {
	tasks.Go("mail delivery", (&courier{s.queue.core, s.queue}).run)
	tasks.Go("password reset requests", s.codes.serveResetRequests)
}

func errNotConfigured() error {
	return problem.Coded(http.StatusConflict, "mail_off", "mail is not configured", "set it up on the console's Mail page, or in [mail]")
}

func requireAppliance(c *core.Caller) error {
	if !c.Transport.Appliance {
		return problem.New(http.StatusForbidden, "only the appliance may call this operation", "")
	}
	return nil
}
