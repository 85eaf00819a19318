package sso

import (
	"cmp"
	"time"

	"github.com/crewjam/saml"
)

const (
	// DefaultClockTolerance is how far the clock of a provider may differ unless its settings say otherwise.
	DefaultClockTolerance = 5 * time.Minute
	// minAssertionAge lets a browser deliver an assertion however small the tolerance is.
	minAssertionAge = 90 * time.Second
	// libraryTolerance is so wide that the SAML library leaves the decision to checkAssertion.
	libraryTolerance = 24 * time.Hour

	clockHint = "synchronize both clocks with NTP, or raise --clock-tolerance (clockToleranceSeconds)"
)

// validityCheck compares the times of a response with the local clock.
type validityCheck struct {
	now       time.Time
	tolerance time.Duration
}

// checkPeriod ignores a bound that is zero.
func (v validityCheck) checkPeriod(object string, notBefore, notOnOrAfter time.Time) error {
	switch early, late := notBefore.Sub(v.now), v.now.Sub(notOnOrAfter); {
	case early > v.tolerance:
		return newError(Expired, clockHint, "the provider's clock is ahead: %s becomes valid in %s, and the tolerance is %s", object, early.Round(time.Second), v.tolerance)
	case !notOnOrAfter.IsZero() && late >= v.tolerance:
		return newError(Expired, clockHint, "the provider's clock is behind, or the response was delayed: %s expired %s ago, and the tolerance is %s", object, late.Round(time.Second), v.tolerance)
	}
	return nil
}

// checkIssueTime returns a warning or nil. The claim iat does not bound a token's validity (RFC 7519
// §4.1.6), and the nonce proves that the token is fresh.
func (v validityCheck) checkIssueTime(issued time.Time) *Error {
	if early := issued.Sub(v.now); early > v.tolerance {
		return newError(Expired, clockHint, "the ID token's iat is %s in the future, and the tolerance is %s", early.Round(time.Second), v.tolerance)
	}
	return nil
}

// checkAssertion checks the times of an assertion that the library has otherwise validated.
func (v validityCheck) checkAssertion(a *saml.Assertion) error {
	if age := v.now.Sub(a.IssueInstant); age > max(v.tolerance, minAssertionAge) {
		return newError(Expired, clockHint, "the provider's clock is behind, or the response was delayed: the assertion was issued %s ago, and the tolerance is %s", age.Round(time.Second), v.tolerance)
	}
	var confirmation error // one valid bearer confirmation suffices (SAML Profiles §4.1.4.2)
	for _, c := range a.Subject.SubjectConfirmations {
		if data := c.SubjectConfirmationData; data != nil && !data.NotOnOrAfter.IsZero() && c.Method == "urn:oasis:names:tc:SAML:2.0:cm:bearer" {
			if confirmation = v.checkPeriod("the subject confirmation", data.NotBefore, data.NotOnOrAfter); confirmation == nil {
				break
			}
		}
	}
	return cmp.Or(v.checkPeriod("the assertion", a.IssueInstant, time.Time{}), v.checkPeriod("the assertion", a.Conditions.NotBefore, a.Conditions.NotOnOrAfter), confirmation)
}
