package mail

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/mail/message"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	codesPerAddress, codesPerOrganisation   = 5, 10_000 // in an hour
	resetsPerAddress, resetsPerOrganisation = 3, 200    // self-service, in an hour

	selfServiceLifetime = 30 * time.Minute
	maxWaitingResets    = 256

	causeIneligible core.Cause = "account is not eligible for a self-service reset"
	causeLimited    core.Cause = "too many reset requests"
)

// The appliance can read the token of such a directory, and so change the addresses of its users.
var countExposedRecords = core.Domain.Query(`SELECT count(*) FROM id_directory_user u JOIN id_directory d ON d.id = u.directory
	WHERE u.account = ? AND d.settings LIKE '%"viaAppliance":true%'`)

type (
	codeRecipient struct {
		Email    string           `json:"email" maxLength:"254"`
		Language message.Language `json:"language,omitempty" enum:"en,ja" doc:"Omitted: the organization's default."`
	}
	resetRequest codeRecipient
	resetOffer   struct {
		Offered bool `json:"offered" doc:"Whether any organization lets its members request a reset link."`
	}
)

// codeMailer mails links with invitation and password reset codes.
type codeMailer struct {
	cfg      Config
	queue    *queue
	requests chan resetRequest
}

func (s *codeMailer) register(api huma.API) {
	admin := route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts}
	huma.Register(api, route.Describe("mail-code", http.MethodPost, "/v1/mail/codes", "Mail the latest invitation or reset code of an address to it", admin, 204, 400, 404, 409, 429),
		func(ctx context.Context, in *route.Body[codeRecipient]) (*route.Empty, error) {
			defer s.queue.changed.Ring()
			c := core.CallerOf(ctx)
			return nil, s.cfg.Core.UpdateAsCaller(ctx, c, policy.Accounts, func(tx *store.Tx) (core.Entry, error) { return s.mailNewest(tx, c, in.Body) })
		})
	huma.Register(api, route.Describe("get-reset-offer", http.MethodGet, "/v1/password/requests", "Find out whether reset links can be requested", route.Needs{}, 200),
		func(ctx context.Context, _ *route.Empty) (*route.Body[resetOffer], error) {
			return route.Respond(core.Read(ctx, s.cfg.Core, s.readOffer))
		})
	huma.Register(api, route.Describe("request-reset", http.MethodPost, "/v1/password/requests", "Request a password reset link by mail", route.Needs{Secret: true}, 204, 400),
		func(_ context.Context, in *route.Body[resetRequest]) (*route.Empty, error) {
			return nil, s.acceptResetRequest(in.Body)
		})
}

func (s *codeMailer) mailNewest(tx *store.Tx, c *core.Caller, in codeRecipient) (e core.Entry, err error) {
	email, _, err := input.ParseEmail(in.Email)
	if err != nil || !message.IsAddress(email) {
		return e, core.BadRequest(input.ErrEmail)
	}
	code, err := s.cfg.Codes.FindNewest(tx, email)
	if _, foreign := c.ResolveScope(code.Organisation); errors.Is(err, store.ErrNone) || foreign != nil {
		return e, core.NotFound("invitation or reset code")
	} else if err != nil {
		return e, err
	}
	owner, template := core.Account{ID: email, Roles: code.GetRoles()}, "invitation"
	if code.Kind == accounts.ResetCode {
		if owner, err = core.FindAccountByEmail(tx, email); err != nil {
			return e, err
		}
		hasPassword, err := accounts.HasPassword(tx, owner.ID)
		if template = "reset"; err != nil {
			return e, err
		} else if !hasPassword {
			template = "welcome"
		}
	}
	if e = c.NewEntry("mail.code", code.Organisation, owner.ID+": "+code.ID); accounts.OutranksAdmin(owner) {
		return e, core.Refuse(e, core.CauseRight+" mail an officer's code",
			problem.Coded(http.StatusConflict, "mail_officer", "the codes of officers and operators are never mailed", "hand the code over yourself"))
	}
	return e, s.queueLink(tx, code, template, in.Language, quota{"links to an address", email, codesPerAddress}, quota{"links", code.Organisation, codesPerOrganisation})
}

func (s *codeMailer) queueLink(tx *store.Tx, code accounts.Code, template string, l message.Language, quotas ...quota) error {
	settings, err := s.queue.settings.require(tx, code.Organisation)
	if err != nil {
		return err
	}
	if settings.Server.IsAlertsOnly() {
		return problem.Coded(http.StatusConflict, "mail_off", "a relay without TLS gets only alerts", "hand the code over yourself, or use STARTTLS or TLS")
	}
	sender, err := readSender(tx, code.Organisation, settings)
	if err != nil {
		return err
	}
	l = cmp.Or(l, settings.Language)
	return s.queue.add(tx, envelope{organisation: code.Organisation, code: code.ID}, message.Message{
		Language: l, To: code.Email, Subject: l.Translate(template+".subject", sender.Name), Paragraphs: []string{l.Translate(template+".body", sender.Name)},
		Link: settings.LinkURL + s.formatPath(code), LinkLabel: l.Translate(template + ".link"), Footer: l.Translate("code.footer", l.FormatTime(code.GetExpiry())),
	}, quotas...)
}

// formatPath puts the code into the fragment, which browsers do not send to the appliance.
func (s *codeMailer) formatPath(code accounts.Code) string {
	fragment := url.Values{"email": {code.Email}, "code": {s.cfg.Codes.Format(code.Kind, code.ID)}, "domain": {s.cfg.Core.Name}}
	if digest := sha256.Sum256(s.cfg.TrustRoot); len(s.cfg.TrustRoot) > 0 {
		fragment.Set("root", base64.RawURLEncoding.EncodeToString(digest[:]))
	}
	if code.Kind == accounts.ResetCode {
		return "/reset-password#" + fragment.Encode()
	}
	return "/sign-up#" + fragment.Encode()
}

func (s *codeMailer) readOffer(tx *store.Tx) (resetOffer, error) {
	organisations, err := core.ListOrganisations(tx)
	for _, o := range organisations {
		if settings, err := s.queue.settings.read(tx, o.Domain); err != nil || settings != nil && settings.SelfServiceReset {
			return resetOffer{true}, err
		}
	}
	return resetOffer{}, err
}

// acceptResetRequest does not read the database, so neither its response nor its duration depends on
// the account.
func (s *codeMailer) acceptResetRequest(in resetRequest) (err error) {
	if in.Email, _, err = input.ParseEmail(in.Email); err != nil {
		return core.BadRequest(err)
	}
	select {
	case s.requests <- in:
	default:
		s.queue.limited.Add(1)
	}
	return nil
}

func (s *codeMailer) serveResetRequests(ctx context.Context) error {
	for {
		select {
		case in := <-s.requests:
			_ = s.cfg.Core.ReportError(ctx, s.mailResetLink(ctx, in)) // audits or logs the error
		case <-ctx.Done():
			return nil
		}
	}
}

func (s *codeMailer) mailResetLink(ctx context.Context, in resetRequest) error {
	c, e := s.cfg.Core, core.Entry{Event: "password.reset.request"}
	// Requests for other addresses do not compete for the write lock.
	if err := c.View(ctx, func(tx *store.Tx) error { _, err := s.findEligible(tx, in.Email, &e); return err }); err != nil {
		return err
	}
	defer s.queue.changed.Ring()
	return c.Update(ctx, func(tx *store.Tx) error {
		a, err := s.findEligible(tx, in.Email, &e)
		if err != nil {
			return err
		}
		code, err := s.cfg.Codes.Create(tx, &core.Caller{Account: a}, accounts.Code{Kind: accounts.ResetCode, Organisation: a.Organisation, Email: a.Email}, selfServiceLifetime)
		if err == nil {
			err = s.queueLink(tx, code, "reset", in.Language, quota{"resets of an account", a.ID, resetsPerAddress}, quota{"resets", a.Organisation, resetsPerOrganisation})
		}
		if isLimited(err) {
			return core.Refuse(e, causeLimited, core.Forbidden())
		} else if err != nil {
			return err
		}
		return c.Record(tx, e)
	})
}

// findEligible returns the account of an address if its mailbox may reset its password. An account
// without a password is excluded, because a first sign-in needs no confirmation at the KMS.
func (s *codeMailer) findEligible(tx *store.Tx, email string, e *core.Entry) (core.Account, error) {
	a, err := core.FindAccountByEmail(tx, email)
	if errors.Is(err, store.ErrNone) {
		return a, core.NotFound("user")
	} else if err != nil {
		return a, err
	}
	e.Organisation, e.Object = a.Organisation, a.ID
	settings, err := s.queue.settings.require(tx, a.Organisation)
	if err != nil || !settings.SelfServiceReset {
		return a, cmp.Or(err, errNotConfigured())
	}
	var exposed int
	passwords, err := accounts.ReadPasswordSources(tx, a)
	if err := cmp.Or(err, tx.One(countExposedRecords, []any{a.ID}, &exposed)); err != nil {
		return a, err
	}
	isVoid, err := accounts.IsPasswordVoid(tx, a.ID) // the factors are gone too, and the intruder may read the mailbox
	if err != nil {
		return a, err
	}
	isPrivileged := slices.ContainsFunc(a.Roles, func(role policy.Role) bool { return role != policy.Member && role != policy.Moderator })
	if a.State != core.Active || isPrivileged || !passwords.Local || isVoid || exposed > 0 {
		return a, core.Refuse(*e, causeIneligible, core.Forbidden())
	}
	return a, s.cfg.CheckLocalSignIn(tx, a, *e)
}
