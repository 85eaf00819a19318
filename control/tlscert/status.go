package tlscert

import (
	"cmp"
	"fmt"
	"time"
)

// Origin says where a certificate comes from.
type Origin string

// The origins of certificates.
const (
	OriginSelfSigned Origin = "self-signed"
	OriginFile       Origin = "file"
	OriginACME       Origin = "acme"
)

// expiryWarning is how long before its end a certificate counts as expiring, at most.
const expiryWarning = 14 * 24 * time.Hour

// Status describes the certificate that clients receive for the public name.
type Status struct {
	Origin              Origin
	NotBefore, NotAfter time.Time
	// ACME is set if certificates are requested from a CA, also before the first one has arrived.
	ACME bool
	// IssuanceError is why the last ACME attempt failed; it is empty after a success.
	IssuanceError string
	// IssuanceFailures counts the failed ACME attempts of this process.
	IssuanceFailures uint64
	// FileProblem is a broken chain, or the reason why changed files were refused. It may be nil.
	FileProblem *Problem
}

// Problem is a fault of a certificate.
type Problem struct {
	Found, Remedy string
	// Fatal means that the certificate is outside its validity period.
	Fatal bool
}

// Status returns the current state. It does not block.
func (s *Source) Status() Status {
	leaf, issued := s.Leaf(), s.issuance.Load()
	status := Status{Origin: OriginSelfSigned, NotBefore: leaf.NotBefore, NotAfter: leaf.NotAfter}
	if s.fromFiles.Load() {
		status.Origin, status.FileProblem = OriginFile, cmp.Or(s.reloadProblem.Load(), s.chainProblem.Load())
	} else if issued != nil {
		status.ACME, status.IssuanceError, status.IssuanceFailures = true, issued.Error, issued.Failures
		if issued.Certificate != nil {
			status.Origin = OriginACME
		}
	}
	return status
}

// Check returns the most serious problem at the given time, or nil.
func (s Status) Check(now time.Time) *Problem {
	renew := "renew it; the server reloads the files automatically"
	if s.ACME {
		renew = "check that the name resolves to this server, that the CA can reach its port 443 or 80, and that it can reach the CA; SIGHUP retries at once"
	}
	var cause string
	if s.IssuanceError != "" {
		cause = "; ACME issuance is failing: " + s.IssuanceError
	}
	until := s.NotAfter.UTC().Format(time.RFC3339)
	switch {
	case now.Before(s.NotBefore):
		return &Problem{"the certificate is not valid before " + s.NotBefore.UTC().Format(time.RFC3339), "check the clock, or use another certificate", true}
	case now.After(s.NotAfter):
		return &Problem{"the certificate expired at " + until + cause, renew, true}
	case s.FileProblem != nil:
		return s.FileProblem
	case s.IssuanceError != "" && s.Origin == OriginSelfSigned:
		return &Problem{"the certificate is self-signed" + cause, renew, false}
	case s.IssuanceError != "" || s.Origin != OriginSelfSigned && s.NotAfter.Sub(now) < min(expiryWarning, s.NotAfter.Sub(s.NotBefore)/4):
		return &Problem{fmt.Sprintf("the certificate expires at %s%s", until, cause), renew, false}
	}
	return nil
}
