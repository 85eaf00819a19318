package e2ee

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"maps"
	"time"

	"github.com/sotto-edge/sotto/client/kmstrust"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/system/memo"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	trustMaxAge        = time.Minute // before a certificate is first seen
	trustRetryInterval = 30 * time.Second
)

// ErrUncertified means that a member is not a certified connector that this client admitted.
var ErrUncertified = errors.New("client: the member is not a certified connector that this client admitted")

// CertificationState is the result of verifying a connector's certificate.
type CertificationState string

// The states, as package client documents them.
const (
	Checking    CertificationState = "checking"
	Certified   CertificationState = "certified"
	Uncertified CertificationState = "uncertified"
	Invalid     CertificationState = "invalid"
)

// Certification has the other fields only in the state Certified.
type Certification struct {
	State               CertificationState
	Organization, Basis string
}

// certificateCheck is the verification of one connector's leaf.
type certificateCheck struct {
	Certification
	proof      *connectorcert.Proof // nil if it is missing or malformed
	err        error
	seenAt     time.Time
	wasPresent bool
}

type leafID struct{ credential, signatureKey string }

var checkedProofs = memo.Table[*connectorcert.Proof]{Size: 1024}

// absentCertificate is the check of every connector without a certificate. It never changes.
var absentCertificate = &certificateCheck{Certification: Certification{State: Uncertified}}

// Certificates verifies the certificates of connectors
// (docs/reference/e2ee-protocol.md#connector-certificates).
type Certificates struct {
	session *Session // whose lock guards the rest
	// requestTrust makes the owner call ProvideTrust later. Without it nothing is certified.
	requestTrust func(withChain bool)
	checks       map[leafID]*certificateCheck
	trust        *kmstrust.Trust
	requestedAt  time.Time // of the last request
	trustAt      time.Time // when trust was requested
	requesting   bool
	heldTask     *wire.E2EETask // waits for a check
}

func needsCertificate(m member) bool { return m.Connector != "" && m.Connector != "viewers" }

// check returns the state of a connector, and starts its verification if it is new.
func (c *Certificates) check(m member, wasPresent bool, now time.Time) *certificateCheck {
	if m.Certificate == "" || !connectorcert.IsType(m.Connector) {
		return absentCertificate
	}
	if known := c.checks[leafID{string(m.leaf.Credential), string(m.leaf.SignatureKey)}]; known != nil { // does not allocate
		return known
	}
	check := &certificateCheck{Certification: Certification{State: Uncertified}, seenAt: now, wasPresent: wasPresent}
	if c.checks == nil {
		c.checks = map[leafID]*certificateCheck{}
	}
	c.checks[leafID{string(m.leaf.Credential), string(m.leaf.SignatureKey)}] = check
	room := c.session.membership.room
	check.proof, check.err = checkedProofs.Compute(func() (*connectorcert.Proof, error) {
		leaf := connectorcert.Leaf{Type: m.Connector, Room: room, Participant: m.Participant, Key: bytes.Clone(m.leaf.SignatureKey)}
		return connectorcert.CheckProof(m.Certificate, leaf)
	}, []byte(room), m.leaf.Credential, m.leaf.SignatureKey)
	switch {
	case check.err != nil:
		check.State = Invalid
	case c.requestTrust == nil:
	case c.trust != nil && now.Sub(c.trustAt) < trustMaxAge && check.verify(c.trust) == nil:
		check.settle(c.trust)
	default: // the roots may have changed since
		check.State = Checking
		c.request(now)
	}
	return check
}

func (k *certificateCheck) verify(trust *kmstrust.Trust) error {
	return k.proof.Certificate.Verify(trust.Trust, trust.ServiceTime.Add(k.seenAt.Sub(trust.FetchedAt)), k.wasPresent)
}

func (k *certificateCheck) settle(trust *kmstrust.Trust) {
	switch k.err = k.verify(trust); {
	case k.err == nil:
		k.Certification = Certification{Certified, trust.Domain, trust.Basis}
	case errors.Is(k.err, connectorcert.ErrInvalid):
		k.State = Invalid
	default:
		k.State = Uncertified
	}
}

func (k *certificateCheck) isOpen() bool {
	return k.proof != nil && (k.State == Checking || k.State == Uncertified)
}

func (c *Certificates) request(now time.Time) {
	if c.requesting || c.requestTrust == nil {
		return
	}
	c.requesting, c.requestedAt = true, now
	c.requestTrust(c.any(func(k *certificateCheck) bool { return k.isOpen() && len(k.proof.Certificate.Chain) == 0 }))
}

func (c *Certificates) any(matches func(*certificateCheck) bool) bool {
	for _, check := range c.checks {
		if matches(check) {
			return true
		}
	}
	return false
}

// prefetch requests the roots when the roster announces a connector, so that its leaf rarely waits.
func (c *Certificates) prefetch(event wire.Event, now time.Time) {
	if joined, ok := event.(*wire.Joined); ok && joined.Participant.Connector != "" && now.Sub(c.requestedAt) >= trustRetryInterval {
		c.request(now)
	}
}

// retry asks again for the roots that the open checks lack.
func (c *Certificates) retry(now time.Time) {
	if now.Sub(c.requestedAt) >= trustRetryInterval && c.any((*certificateCheck).isOpen) {
		c.request(now)
	}
}

// provide settles the open checks. trust is nil if it is unavailable.
func (c *Certificates) provide(trust *kmstrust.Trust, now time.Time) {
	c.requesting = false
	if trust != nil {
		c.trust, c.trustAt = trust, c.requestedAt
	}
	for _, check := range c.checks {
		switch {
		case !check.isOpen():
		case trust == nil:
			check.State = Uncertified
		case !check.seenAt.After(c.requestedAt) || check.verify(trust) == nil:
			check.settle(trust)
		}
	}
	if c.any(func(k *certificateCheck) bool { return k.State == Checking }) {
		c.request(now)
	}
}

// listConnectors yields the other connectors among the key holders, those of the oldest epoch first.
func (c *Certificates) listConnectors(yield func(member) bool) {
	for _, e := range c.session.holders.epochs {
		for _, m := range e.members {
			if needsCertificate(m) && m.Participant != c.session.membership.self.Participant && !yield(m) {
				return
			}
		}
	}
}

// noteEpoch checks the connectors of a new epoch, and forgets those that hold no key.
func (c *Certificates) noteEpoch(isFirst bool, now time.Time) {
	c.heldTask = nil
	kept := map[*certificateCheck]bool{}
	for connector := range c.listConnectors {
		kept[c.check(connector, isFirst, now)] = true
	}
	maps.DeleteFunc(c.checks, func(_ leafID, k *certificateCheck) bool { return !kept[k] })
}

// review returns the states of the key holders, by participant, and raises the alarms. A later leaf
// of a participant does not hide an invalid one whose epoch is still in use.
func (c *Certificates) review() (states map[string]Certification) {
	now, last := time.Now(), c.session.status.Certifications
	if c.isUnchanged(last, now) {
		return last
	}
	for connector := range c.listConnectors {
		if states == nil {
			states = make(map[string]Certification, len(last)+1)
		}
		check := c.check(connector, false, now)
		if check.State == Invalid && c.isForged(connector) || states[connector.Participant].State != Invalid {
			states[connector.Participant] = check.Certification
		}
	}
	return states
}

// isUnchanged reports whether review would return the same states, and raise no alarm.
func (c *Certificates) isUnchanged(states map[string]Certification, now time.Time) bool {
	for connector := range c.listConnectors {
		if check := c.check(connector, false, now); check.State == Invalid || check.Certification != states[connector.Participant] {
			return false
		}
	}
	count := 0
	for _, holder := range c.session.holders.listed {
		if needsCertificate(member{Credential: holder.Credential}) && holder.Participant != c.session.membership.self.Participant {
			count++
		}
	}
	return count == len(states)
}

// isForged reports whether a connector's certificate is invalid, and then raises an alarm.
func (c *Certificates) isForged(connector member) bool {
	check := c.check(connector, false, time.Now())
	if check.State == Invalid {
		c.session.raiseAlarm(&Alarm{AlarmCertificate, connector.Participant, check.err.Error()})
	}
	return check.State == Invalid
}

func hasState(states map[string]Certification, state CertificationState) bool {
	for _, c := range states {
		if c.State == state {
			return true
		}
	}
	return false
}

// holdTask keeps a task for later, and reports so, if it adds a connector that is being checked.
func (c *Certificates) holdTask(m *membership, task *wire.E2EETask) bool {
	c.heldTask = nil
	for _, add := range task.Add {
		applicant, _, ok := parseApplicant(add)
		if ok && needsCertificate(applicant) && applicant.AdmittedBy == m.self.Participant && c.check(applicant, false, time.Now()).State == Checking {
			c.heldTask = task
		}
	}
	return c.heldTask != nil
}

// SetTrustSource makes the client verify certificates. request must not block; the owner answers
// each call with one of ProvideTrust. Call it before Session.Start.
func (c *Certificates) SetTrustSource(request func(withChain bool)) { c.requestTrust = request }

// ProvideTrust answers a request of the trust source, with nil if the roots are unavailable.
func (c *Certificates) ProvideTrust(trust *kmstrust.Trust) {
	s := c.session
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	c.provide(trust, time.Now())
	if c.heldTask != nil {
		s.report(s.commit(c.heldTask))
	}
	s.publish()
}

// SealSecret encrypts a secret to a certified connector that this client admitted, and signs it
// with this client's leaf key.
func (c *Certificates) SealSecret(ctx context.Context, participant, purpose string, secret []byte) ([]byte, error) {
	s := c.session
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.waitForKeys(ctx, func() bool { return s.isMember() && s.status.Certifications[participant].State != Checking }); err != nil {
		return nil, err
	}
	m := &s.membership
	for _, other := range m.current.members {
		if other.Participant != participant || other.AdmittedBy != m.self.Participant || s.status.Certifications[participant].State != Certified {
			continue
		}
		key := ed25519.NewKeyFromSeed(m.signatureKey)
		defer clear(key)
		return c.check(other, false, time.Now()).proof.Seal(purpose, secret, key)
	}
	return nil, ErrUncertified
}
