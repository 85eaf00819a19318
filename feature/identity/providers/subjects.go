package providers

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/sso"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	causeAddressSubject core.Cause = "subject is an email address, which can pass to another person"

	permanentSubjectHint = "select an immutable claim with `sotto ctl sso set --claim subject=NAME`"
	addressSubjectHint   = permanentSubjectHint + ", or accept the risk with --allow-address-subject (allowAddressSubject)"

	ofIssuer = ` WHERE organisation = ? AND issuer = ?`
)

var (
	selectLinkClaims    = core.Domain.Query(`SELECT DISTINCT claim FROM id_link` + ofIssuer + ` ORDER BY claim`)
	selectLinkBySubject = core.Domain.Query(`SELECT claim, subject FROM id_link` + ofIssuer + ` AND subject = ? AND claim IN (?, ?)`)
	selectLinkByAddress = core.Domain.Query(`SELECT claim, subject FROM id_link` + ofIssuer + ` AND lower(subject) = lower(?) AND claim = ? LIMIT 2`)
	countAddressLinks   = core.Domain.Query(`SELECT claim, min(subject), count(*) FROM id_link` + ofIssuer + ` AND subject LIKE '%@%' GROUP BY claim`)
	countNameIDLinks    = core.Domain.Query(`SELECT count(*) FROM id_link` + ofIssuer + ` AND (claim = '' OR claim = 'NameID' AND subject LIKE '%@%')`)
	labelLinks          = core.Domain.Query(`UPDATE id_link SET claim = ?` + ofIssuer + ` AND claim = ''`)
	updateLinkSubject   = core.Domain.Query(`UPDATE id_link SET claim = ?, subject = ? WHERE account = ? AND issuer = ?`)
)

// linkKey is a subject and the claim that it is from. Equal values of different claims do not
// identify the same user. An empty claim is the one that the provider selects.
type linkKey struct{ claim, subject string }

func scanLinkKey(r store.Row) (k linkKey, err error) {
	err = r.Scan(&k.claim, &k.subject)
	return k, err
}

// completeStoredSettings gives a provider that was stored without rules for subjects the ones under
// which its links were made.
func completeStoredSettings(s *wire.ProviderSettings) {
	if s.AllowAddressSubject != nil {
		return
	}
	if s.AllowAddressSubject = new(true); s.SAML != nil {
		s.SAML.NameIDFormat, s.Claims.Subject = sso.FormatUnspecified, cmp.Or(s.Claims.Subject, sso.NameIDClaim)
	}
}

// subjectRules decides how the subjects of one provider select accounts, within a transaction.
type subjectRules struct {
	tx *store.Tx
	p  providerRow
}

func (s subjectRules) allowsAddress() bool { return *s.p.settings.AllowAddressSubject }

// getClaim returns the subject claim; "" if each SAML assertion decides.
func (s subjectRules) getClaim() string {
	if s.p.settings.SAML != nil {
		return s.p.settings.Claims.Subject
	}
	return cmp.Or(s.p.settings.Claims.Subject, "sub")
}

func (s subjectRules) listLinkClaims() ([]string, error) {
	return store.All(s.tx, selectLinkClaims, []any{s.p.organisation, s.p.issuer}, core.ScanText)
}

// labelLinks records the provider's subject claim in the links that name none.
func (s subjectRules) labelLinks() error {
	_, err := s.tx.Exec(labelLinks, s.getClaim(), s.p.organisation, s.p.issuer)
	return err
}

// applySubjectSettings completes and validates the subject settings of the successor of old, and
// prepares the migration of the links if the claim changes.
func applySubjectSettings(tx *store.Tx, row *providerRow, old providerRow) error {
	s := &row.settings
	if s.SAML != nil && s.SAML.NameIDFormat == "" && s.AllowAddressSubject == nil && old.settings.Claims.Subject == sso.NameIDClaim {
		s.Claims.Subject = cmp.Or(s.Claims.Subject, sso.NameIDClaim) // the default of a client that knows neither field
	}
	s.AllowAddressSubject = cmp.Or(s.AllowAddressSubject, old.settings.AllowAddressSubject, new(false))
	if !*s.AllowAddressSubject && sso.IsAddressClaim(s.Claims.Subject) {
		return problem.New(http.StatusBadRequest, "claims.subject: "+s.Claims.Subject+" is an address, so its next holder would get the account", addressSubjectHint)
	}
	switch {
	case s.SAML == nil || s.SAML.NameIDFormat != "":
	case old.revision > 0:
		s.SAML.NameIDFormat = old.settings.SAML.NameIDFormat
	default:
		var links int // of a deleted provider; another format would change their NameIDs
		if err := tx.One(countNameIDLinks, []any{row.organisation, row.issuer}, &links); err != nil {
			return err
		}
		if s.SAML.NameIDFormat = sso.FormatPersistent; links > 0 {
			s.SAML.NameIDFormat = sso.FormatUnspecified
		}
	}
	if old.revision > 0 && s.Claims.Subject != old.settings.Claims.Subject {
		return subjectRules{tx, old}.labelLinks()
	}
	return nil
}

// addressSubjectProblem is a problem type (RFC 9457 §3.1.1) that refines wire.CodeSSODenied.
const addressSubjectProblem = "/problems/sso-address-subject"

// checkUser refuses a subject that is an address, unless the provider allows it.
func (s subjectRules) checkUser(u sso.User, e core.Entry) error {
	if !s.allowsAddress() && sso.IsAddress(u.SubjectClaim, u.Subject) {
		denied := errSSODenied()
		denied.Type, denied.Detail = addressSubjectProblem, "the identity provider identifies you by an email address, which its settings do not allow"
		return core.Refuse(e, causeAddressSubject, denied)
	}
	return nil
}

// findLink returns a user's link, by the subject or else by a former subject claim, or store.ErrNone.
func (s subjectRules) findLink(u sso.User) (linkKey, error) {
	key, err := core.QueryOne(s.tx, selectLinkBySubject, scanLinkKey, s.p.organisation, s.p.issuer, u.Subject, u.SubjectClaim, "")
	if !errors.Is(err, store.ErrNone) {
		return key, err
	}
	claims, err := s.listLinkClaims()
	if err != nil {
		return key, err
	}
	for _, stored := range claims {
		claim := cmp.Or(stored, s.getClaim(), sso.NameIDClaim)
		subject := u.Claims.ReadSubject(claim)
		isAddress := sso.IsAddress(claim, subject)
		if subject == "" || isAddress && !s.allowsAddress() {
			continue
		}
		found, err := store.All(s.tx, selectLinkBySubject, []any{s.p.organisation, s.p.issuer, subject, stored, stored}, scanLinkKey)
		if err == nil && len(found) == 0 && isAddress {
			found, err = store.All(s.tx, selectLinkByAddress, []any{s.p.organisation, s.p.issuer, subject, stored}, scanLinkKey)
		}
		if err != nil {
			return key, err
		} else if len(found) == 1 {
			return found[0], nil
		}
	}
	return key, store.ErrNone
}

// migrateLink replaces the link that has matched with one by the user's current subject, after which
// the former subject selects no account.
func (m accountMapper) migrateLink(account string, old linkKey) error {
	p, u := m.provider, m.user
	if old.subject == u.Subject && cmp.Or(old.claim, subjectRules{m.tx, p}.getClaim()) == u.SubjectClaim {
		return nil
	}
	if other, err := core.QueryOne(m.tx, selectLinkedAccount, core.ScanAccount, p.organisation, p.issuer, u.Subject); err == nil && other.ID != account {
		return core.Refuse(m.entry, causeLinkedElsewhere, errSSODenied())
	} else if err != nil && !errors.Is(err, store.ErrNone) {
		return err
	}
	former := m.describeLink(account)
	former.Subject = old.subject
	if err := provenance.MoveLink(m.tx, former, u.Subject); err != nil {
		return err
	}
	if _, err := m.tx.Exec(updateLinkSubject, u.SubjectClaim, u.Subject, account, p.issuer); err != nil || old.subject == u.Subject {
		return err
	}
	return m.record("account.link.migrate", fmt.Sprintf("%s: %s, subject %q is now %q", account, p.issuer, old.subject, u.Subject))
}

// findWarning returns the finding that addresses identify the provider's users, or nil.
func (s subjectRules) findWarning() (*wire.ProviderCheck, error) {
	var current, former int // links by an address
	_, err := store.All(s.tx, countAddressLinks, []any{s.p.organisation, s.p.issuer}, func(r store.Row) (k linkKey, err error) {
		var count int
		err = r.Scan(&k.claim, &k.subject, &count)
		switch claim := cmp.Or(k.claim, s.getClaim()); {
		case !sso.IsAddress(claim, k.subject):
		case claim == s.getClaim() || s.getClaim() == "":
			current += count
		default:
			former += count
		}
		return k, err
	})
	if err != nil {
		return nil, err
	}
	claims, err := s.listLinkClaims()
	const risk = "the next holder of an address gets its account"
	switch {
	case !s.allowsAddress() && current+former > 0:
		return new(sso.Warning("subject", "link them again with `sotto ctl sso unlink` and `link`, or let them migrate with --allow-address-subject",
			"accounts that are linked by an address cannot sign in (%d)", current+former)), err
	case !s.allowsAddress():
	case current > 0 || sso.IsAddressClaim(s.getClaim()):
		return new(sso.Warning("subject", permanentSubjectHint, "the subject is an email address, so %s (accounts linked this way: %d)", risk, current+former)), err
	case former > 0:
		return new(sso.Warning("subject", "disable the accounts of leavers, and end the migration with --no-allow-address-subject",
			"accounts are linked by an address until their next sign-in (%d), and until then %s", former, risk)), err
	case len(claims) == 0 && cmp.Or(s.getClaim(), sso.NameIDClaim) == sso.NameIDClaim:
		return new(sso.Warning("subject", permanentSubjectHint, "a NameID that is an email address is accepted, in which case %s", risk)), err
	}
	return nil, err
}

// warnOfAddress returns the finding of a test sign-in whose subject is an address.
func warnOfAddress(u sso.User) wire.ProviderCheck {
	hint := permanentSubjectHint
	if name := u.Claims.ChooseSAMLSubject(); name != sso.NameIDClaim {
		hint += "; the provider sends " + name
	}
	return sso.Warning("subject", hint, "the subject, from %s, is an email address, which can pass to another person", u.SubjectClaim)
}
