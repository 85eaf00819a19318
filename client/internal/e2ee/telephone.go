package e2ee

import (
	"maps"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// How long after an admission or a dial-out the node may name the telephone's connector.
const (
	AdmitConsentLifetime = time.Minute
	DialConsentLifetime  = 3 * time.Minute
)

// telephoneConsents is the application's consents to telephones, by knock or call ID.
type telephoneConsents map[string]*connectorConsent

// isGateway reports whether connectors of a kind join once for each knock, call or stream.
func isGateway(kind string) bool {
	return kind == wire.ConnectorTelephone || kind == wire.ConnectorStreaming || kind == wire.ConnectorCaptions
}

// NameAdmission returns the argument of AllowTelephones that admits a connector of one kind only.
func NameAdmission(kind, admission string) string {
	if kind == "" || kind == wire.ConnectorTelephone {
		return strings.ReplaceAll(admission, "/", "")
	}
	return kind + "/" + admission
}

// admit reports whether a telephone's connector may be added.
func (t telephoneConsents) admit(applicant member, self string, now time.Time) bool {
	consent := t[NameAdmission(applicant.Connector, applicant.Admission)]
	return consent != nil && consent.admit(applicant, self, now)
}

// noteEvent ends the consents to telephones that have left or did not answer.
func (t telephoneConsents) noteEvent(event wire.Event, now time.Time) {
	if call, ok := event.(*wire.CallChanged); ok && call.State != wire.CallRinging && call.State != wire.CallAnswered && t[call.Call] != nil {
		t[call.Call].until = time.Time{}
	}
	maps.DeleteFunc(t, func(_ string, c *connectorConsent) bool {
		if left, ok := event.(*wire.Left); ok && left.Participant == c.admitted.Participant {
			c.admitted = member{} // unlike a recorder's, this consent never passes to another key
		}
		return c.admitted.Participant == "" && !now.Before(c.until)
	})
}

// sponsoredCalls has the signature keys of the telephones that this client has added, with the time
// at which each left the group; zero while it is a member. Only a call's gateways have its key.
type sponsoredCalls map[string]time.Time

func (c sponsoredCalls) noteEpoch(members []member, self string, now time.Time) {
	for key, leftAt := range c {
		if leftAt.IsZero() {
			c[key] = now
		} else if now.Sub(leftAt) > AdmitConsentLifetime {
			delete(c, key)
		}
	}
	for _, m := range members {
		if m.Connector == wire.ConnectorTelephone && m.AdmittedBy == self {
			c[string(m.leaf.SignatureKey)] = time.Time{}
		}
	}
}

// isResumed reports whether an applicant continues such a call in a new session.
func (c sponsoredCalls) isResumed(applicant member, self string, now time.Time) bool {
	leftAt, ok := c[string(applicant.leaf.SignatureKey)]
	return ok && applicant.Connector == wire.ConnectorTelephone && applicant.AdmittedBy == self && (leftAt.IsZero() || now.Sub(leftAt) <= AdmitConsentLifetime)
}

// AllowTelephones lets the node name one connector for each of the knock or call IDs, within the
// lifetime. A lifetime of 0 withdraws the offers.
func AllowTelephones(s *Session, lifetime time.Duration, admissions ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range admissions {
		if known := s.telephones[id]; known == nil || known.admitted.Participant == "" {
			s.telephones[id] = &connectorConsent{until: time.Now().Add(lifetime)}
		}
	}
}

// IsPlaintextConnector reports whether the client is a connector that no host's client adds to the
// group. It stays outside, and the meeting is unencrypted for as long as it is present. The roster
// marks only telephones, so any other connector is known by its account, which may be nil.
func IsPlaintextConnector(joined *wire.JoinOK, account *connectorauth.Member) bool {
	if account != nil {
		return joined.AdmittedBy == ""
	}
	for _, p := range joined.Roster {
		if p.ID == joined.Participant {
			return p.Telephone && joined.AdmittedBy == ""
		}
	}
	return false
}
