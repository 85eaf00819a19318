package e2ee

import (
	"bytes"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/mls"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// consentLifetime is how long after a request to record the node may name the connector.
const consentLifetime = 30 * time.Second

// successorLifetime is the same for a replacement. It exceeds the node's wait for a slow host.
const successorLifetime = 2 * time.Minute

// connectorConsent is the application's consent to one connector.
type connectorConsent struct {
	until    time.Time // of a request that no connector has claimed
	admitted member
}

// admit reports whether a connector may be added. The same one may be added again after a restart.
func (c *connectorConsent) admit(applicant member, self string, now time.Time) bool {
	switch {
	case applicant.Connector == "" || applicant.AdmittedBy != self:
		return false
	case applicant.Participant == c.admitted.Participant:
		// Its certificate may have been renewed.
		return applicant.Connector == c.admitted.Connector && bytes.Equal(applicant.leaf.SignatureKey, c.admitted.leaf.SignatureKey)
	case !now.Before(c.until):
		return false
	}
	c.until, c.admitted = time.Time{}, applicant
	return true
}

// noteEvent ends the consent to a connector that has left, or passes it to its replacement.
func (c *connectorConsent) noteEvent(event wire.Event) {
	if left, ok := event.(*wire.Left); ok && left.Participant == c.admitted.Participant {
		if c.admitted = (member{}); left.Replaced {
			c.until = time.Now().Add(successorLifetime)
		}
	}
}

// AllowConnector lets the node name one connector for this client to add, or withdraws that offer.
func (s *Session) AllowConnector(allow bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.consent.until = time.Time{}
	if allow {
		s.consent.until = time.Now().Add(consentLifetime)
	}
}

// checkApplicant reports whether the author of a KeyPackage may be given the keys.
func (s *Session) checkApplicant(applicant member) bool {
	switch {
	case !s.checkInRoster(applicant.Credential):
	case applicant.Connector == "":
		return true
	case s.membership.pin == e2eeformat.PinZeroTrust:
		s.raiseAlarm(&Alarm{AlarmDowngrade, applicant.Participant, "a connector applies to a Zero-Trust group"})
	case applicant.AdmittedBy == s.membership.self.Participant && s.Certificates.isForged(applicant):
	case isGateway(applicant.Connector) && s.telephones.admit(applicant, s.membership.self.Participant, time.Now()):
		return true
	case s.calls.isResumed(applicant, s.membership.self.Participant, time.Now()):
		return true
	case applicant.Connector == connectorcert.Recorder && s.consent.admit(applicant, s.membership.self.Participant, time.Now()):
		return true
	default:
		s.raiseAlarm(&Alarm{AlarmConnector, applicant.Participant, "a connector applies that this client did not ask for"})
	}
	return false
}

// checkConnectors checks the connectors of a new epoch. commit is nil if its author is this client
// or, as with a Welcome, unknown.
func checkConnectors(pin e2eeformat.Pin, before, after []member, commit *mls.CommitInfo) error {
	for _, c := range after {
		if c.Connector == "" {
			continue
		}
		if pin == e2eeformat.PinZeroTrust {
			return &Alarm{AlarmDowngrade, c.Participant, "a Zero-Trust group has a connector"}
		}
		known := slices.ContainsFunc(before, func(m member) bool { return sameIdentity(m.leaf, c.leaf) })
		if commit != nil && !slices.ContainsFunc(after, func(m member) bool {
			return m.leaf.Leaf == commit.Committer && m.Connector == "" && (known || m.Participant == c.AdmittedBy)
		}) {
			return &Alarm{AlarmConnector, c.Participant, "a connector commits, or was added by another member than its host"}
		}
	}
	return nil
}

// checkSponsored refuses a connector that names this client falsely. In a Welcome, no other member
// can tell.
func (m *membership) checkSponsored(members []member) error {
	for _, c := range members {
		if c.AdmittedBy == m.self.Participant && m.sponsored[c.Participant] != string(c.leaf.SignatureKey) {
			return &Alarm{AlarmConnector, c.Participant, "a connector names this client, which did not add it"}
		}
	}
	return nil
}
