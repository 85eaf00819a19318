package mail

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/mail/message"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// directTimeout limits a submission for which a client waits.
	directTimeout = 8 * time.Second
	testsPerHour  = 30
)

type (
	mailState struct {
		Settings      *mailSettings `json:"settings,omitempty" doc:"Omitted while mail is off."`
		FromFile      bool          `json:"fromFile" doc:"The settings come from the configuration file or from flags, and cannot be changed here."`
		FixedLinkURL  string        `json:"fixedLinkUrl,omitempty" doc:"The appliance's server.url."`
		AlertsAllowed bool          `json:"alertsAllowed"`
		AlertsOnly    bool          `json:"alertsOnly,omitempty" doc:"The server is reached over the network without TLS, so it gets no invitations or codes."`
		Queued        int           `json:"queued"`
		LastSent      time.Time     `json:"lastSent,omitzero"`
		Failure       string        `json:"failure,omitempty" doc:"Why the last attempt failed."`
	}
	settingsIn struct {
		httpapi.Precondition
		route.OrganisationQuery
		Body mailSettings
	}
	mailTest struct {
		To string `json:"to" maxLength:"254"`
	}
	testIn struct {
		route.OrganisationQuery
		Body mailTest
	}
)

// SelectEditable implements httpapi.Editable.
func (s mailState) SelectEditable() any { return s.Settings }

// administration serves the operations on mail settings.
type administration struct {
	core  *core.Core
	queue *queue
}

func (s *administration) register(api huma.API) {
	admin := route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings}
	secret := route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings, Secret: true}
	huma.Register(api, route.Describe("get-mail", http.MethodGet, "/v1/mail", "Get the mail settings and the state of delivery", admin, 200, 404),
		func(ctx context.Context, in *route.OrganisationQuery) (*httpapi.Versioned[mailState], error) {
			return httpapi.AddVersion(core.Read(ctx, s.core, func(tx *store.Tx) (mailState, error) { return s.readState(tx, core.CallerOf(ctx), in.Organisation) }))
		})
	huma.Register(api, route.Describe("set-mail", http.MethodPut, "/v1/mail", "Replace the mail settings", secret, 204, 400, 404, 409, 412),
		func(ctx context.Context, in *settingsIn) (*route.Empty, error) {
			return nil, s.changeSettings(ctx, core.CallerOf(ctx), in.Organisation, &in.Body, in.Precondition)
		})
	huma.Register(api, route.Describe("delete-mail", http.MethodDelete, "/v1/mail", "Turn mail off, and empty the queue", admin, 204, 404, 409),
		func(ctx context.Context, in *route.OrganisationQuery) (*route.Empty, error) {
			return nil, s.changeSettings(ctx, core.CallerOf(ctx), in.Organisation, nil, httpapi.Precondition{})
		})
	huma.Register(api, route.Describe("test-mail", http.MethodPost, "/v1/mail/test", "Send a test message, and wait for the SMTP server", admin, 204, 400, 404, 409, 429),
		func(ctx context.Context, in *testIn) (*route.Empty, error) {
			return nil, s.sendTest(ctx, core.CallerOf(ctx), in.Organisation, in.Body.To)
		})
}

func (s *administration) readState(tx *store.Tx, c *core.Caller, named string) (out mailState, err error) {
	organisation, err := c.ResolveOrganisation(tx, named)
	if err != nil {
		return out, err
	}
	out = mailState{FromFile: s.queue.settings.isFromFile(), FixedLinkURL: s.queue.settings.linkURL, AlertsAllowed: organisation == s.core.Name}
	if out.Settings, err = s.queue.settings.read(tx, organisation); err != nil || out.Settings == nil {
		return out, err
	}
	if out.Settings.Server.Password = ""; !out.AlertsAllowed {
		out.Settings.AlertsTo = nil
	}
	out.AlertsOnly = out.Settings.Server.IsAlertsOnly()
	status, err := readStatus(tx, organisation)
	if out.LastSent, out.Failure = core.DecodeTime(status.lastSent), status.failure; err == nil {
		err = tx.One(countQueued, []any{organisation}, &out.Queued)
	}
	return out, err
}

// changeSettings turns mail off if to is nil.
func (s *administration) changeSettings(ctx context.Context, c *core.Caller, named string, to *mailSettings, condition httpapi.Precondition) error {
	if s.queue.settings.isFromFile() {
		return problem.New(http.StatusConflict, "the mail settings come from the configuration file", "change or remove [mail] there")
	}
	defer s.queue.changed.Ring()
	return s.core.UpdateAsCaller(ctx, c, policy.Settings, func(tx *store.Tx) (core.Entry, error) {
		organisation, err := c.ResolveOrganisation(tx, named)
		if err == nil {
			err = httpapi.CheckRead(condition, func() (mailState, error) { return s.readState(tx, c, named) })
		}
		e, steps := c.NewEntry("mail.settings", organisation, "off"), []store.Query{dropStatus, dropSettings, dropQueue, dropTracker}
		if err == nil && to != nil {
			e.Object = fmt.Sprintf("%s (%s), from %s, links to %s, self-service reset %t, alerts to %v",
				to.Server.Address, to.Server.Security, to.From, to.LinkURL, to.SelfServiceReset, to.AlertsTo)
			steps, err = []store.Query{dropStatus, retryNow}, s.storeSettings(tx, organisation, *to)
		}
		for _, step := range steps {
			if err == nil {
				_, err = tx.Exec(step, organisation)
			}
		}
		return e, err
	})
}

func (s *administration) storeSettings(tx *store.Tx, organisation string, to mailSettings) error {
	old, err := s.queue.settings.read(tx, organisation)
	if err != nil {
		return err
	}
	if kept := to.Server; old != nil && kept.Password == "" {
		if kept.Password = old.Server.Password; kept == old.Server { // the stored password never goes to another server
			to.Server = kept
		}
	}
	if err := cmp.Or(to.Server.Validate(), to.validate()); err != nil {
		return core.BadRequest(err)
	}
	if len(to.AlertsTo) > 0 && organisation != s.core.Name {
		return core.BadRequest(errors.New("alertsTo: only the first organization receives alerts"))
	}
	_, err = tx.Exec(putSettings, organisation, wrapJSON(s.queue.secrets, settingsPurpose, organisation, to))
	return err
}

func (s *administration) sendTest(ctx context.Context, c *core.Caller, named, to string) error {
	if !message.IsAddress(to) {
		return core.BadRequest(errors.New("to: want an address without a name"))
	}
	var organisation string
	var settings *mailSettings
	var sender message.Sender
	if err := s.core.UpdateAsCaller(ctx, c, policy.Settings, func(tx *store.Tx) (e core.Entry, err error) {
		if organisation, err = c.ResolveOrganisation(tx, named); err != nil {
			return e, err
		}
		if settings, err = s.queue.settings.require(tx, organisation); err != nil {
			return e, err
		}
		if sender, err = readSender(tx, organisation, settings); err != nil {
			return e, err
		}
		return c.NewEntry("mail.test", organisation, to), s.queue.chargeQuotas(tx, quota{"test messages", organisation, testsPerHour})
	}); err != nil {
		return err
	}
	l := settings.Language
	if err := s.queue.sendDirectly(ctx, settings.Server, sender, message.Message{
		ID: rand.Text(), Date: s.core.Now(), Language: l, To: to, Subject: l.Translate("test.subject"), Paragraphs: []string{l.Translate("test.body", sender.Name)},
	}); err != nil {
		return err
	}
	defer s.queue.changed.Ring()
	return s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error {
		if _, err := tx.Exec(retryNow, organisation); err != nil {
			return err
		}
		return s.queue.recordStatus(tx, organisation, nil)
	}))
}

// sendDirectly bypasses the database, and returns an error for the client.
func (q *queue) sendDirectly(ctx context.Context, server message.SMTPServer, from message.Sender, messages ...message.Message) error {
	ctx, cancel := context.WithTimeout(ctx, directTimeout)
	defer cancel()
	server, err := q.settings.loadFiles(server)
	if err == nil {
		err = message.Send(ctx, server, from, messages...)
	}
	if q.countAttempt(err); err != nil {
		return problem.Coded(http.StatusConflict, "mail_failed", describeFailure(err), "")
	}
	return nil
}
