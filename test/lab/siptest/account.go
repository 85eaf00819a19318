//go:build linux

package siptest

import (
	"testing"

	"github.com/icholy/digest"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// NewAccountScript is NewScript for the phone of an account. To register, the target is the account.
func (a *Appliance) NewAccountScript(t testing.TB, account, target, transport string) *Script {
	t.Helper()
	s := a.NewScript(t, target, transport)
	s.From = account
	return s
}

// Authorize returns the header line that answers a challenge as the user From.
func (s *Script) Authorize(t testing.TB, challenge Message, method, password string) string {
	t.Helper()
	parsed := must.Get(digest.ParseChallenge(challenge.Header.Get("WWW-Authenticate")))(t)
	return "Authorization: " + must.Get(digest.Digest(parsed, digest.Options{Method: method, URI: s.uri, Username: s.From, Password: password}))(t).String()
}

// Register answers the challenge to a REGISTER, and checks the final status.
func (s *Script) Register(t testing.TB, status int, password string) Message {
	t.Helper()
	return s.Expect(t, status, "REGISTER", "", s.Authorize(t, s.Expect(t, 401, "REGISTER", ""), "REGISTER", password))
}

// CallWithPassword answers the challenge to an INVITE, checks the final status and acknowledges it.
func (s *Script) CallWithPassword(t testing.TB, status int, password string) {
	t.Helper()
	offer := s.SDP("sendrecv")
	if s.Expect(t, status, "INVITE", offer, s.Authorize(t, s.Expect(t, 401, "INVITE", offer), "INVITE", password)); status == 200 {
		s.Ack(t, "")
	}
}
