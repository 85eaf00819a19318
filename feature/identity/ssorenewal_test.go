package identity_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// ssoSession is a session of single sign-on with the browser that holds it.
type ssoSession struct {
	*scriptedIDP
	browser device
	session wire.Session
}

// respond answers a visit as the provider does for Bob.
func (v ssoVisit) respond(replaced idClaims) (wire.SSOResult, error) {
	if v.Settings.SAML != nil {
		return v.submit(v.wrapInResponse(v.signAssertion("_assertion", "_"+v.Flow)))
	}
	return v.submit(v.issueCode(signWith(trustedIDPKey()), replaced))
}

func (p *scriptedIDP) openSession() *ssoSession {
	p.Helper()
	v := p.visit()
	return &ssoSession{p, v.browser, *must.Get(v.respond(nil))(p.T).Session}
}

func (s *ssoSession) refresh() error {
	next, err := s.browser.Resume(s.Context(), s.session)
	if err == nil {
		s.session = next
	}
	return err
}

func (s *ssoSession) beginRenewal(by device) (v ssoVisit, err error) {
	v = ssoVisit{scriptedIDP: s.scriptedIDP, browser: by}
	err = s.postUnauthenticated(by, "/v1/sso/flows", wire.SSOStart{Renew: s.session.Device.ID, Origin: ssoOrigin}, &v.SSOFlow)
	return v, err
}

func (s *ssoSession) renew(replaced idClaims) error {
	s.Helper()
	_, err := must.Get(s.beginRenewal(s.browser))(s.T).respond(replaced)
	return err
}

func TestSSOSessionReturnsToItsProviderDaily(t *testing.T) {
	suite.SkipIfShort(t)
	for name, startProvider := range map[string]func(*rig, device) *scriptedIDP{"OIDC": startOIDC, "SAML": startSAML} {
		t.Run(name, func(t *testing.T) {
			each(t, func(r *rig) {
				admin := r.first()
				bob := startProvider(r, admin).openSession()
				device := bob.session.Device.ID
				r.clock.advance(23 * time.Hour)
				must.Succeed(r.T, bob.refresh())
				if bob.session.ProviderExpiresIn != 3600 {
					r.Errorf("the session needs its provider in %d s", bob.session.ProviderExpiresIn)
				}
				for range 2 {
					r.clock.advance(24 * time.Hour)
					r.refused(bob.refresh(), 401, wire.CodeSSORenewal)
					r.refused(bob.refresh(), 401, wire.CodeSSORenewal) // not a replay of the refresh token
					r.do(admin, http.MethodGet, "/v1/me", nil, nil)    // a password session has no provider
					must.Succeed(r.T, bob.renew(nil))
					must.Succeed(r.T, bob.refresh())
				}
				if bob.session.Device.ID != device {
					r.Error("the renewal has replaced the device")
				}

				r.clock.advance(28 * 24 * time.Hour)
				must.Succeed(r.T, bob.renew(nil))
				r.refused(bob.refresh(), 401, "unauthorized") // the session's lifetime still applies
			})
		})
	}
}

// A session that awaits its provider cannot renew its emergency pass.
func TestASignOutOutlastsAnEmergencyPass(t *testing.T) {
	r, admin := startWithAdmin(t)
	bob, session := r.join(admin, "bob")
	r.do(bob, http.MethodDelete, "/v1/session", nil, nil)
	r.clock.advance(31 * 24 * time.Hour)
	must.Succeed(t, r.Tidy(t.Context()))
	if state := r.followStatus("", r.Open()).Device(session.Device.ID); state != issuer.DeviceEnded {
		t.Errorf("the device has the state %d", state)
	}
}

func TestSSORenewalRefusals(t *testing.T) {
	r, admin := startWithAdmin(t)
	p := startOIDC(r, admin)
	bob := p.openSession()
	carol := idClaims{"sub": "carol", "email": "carol@" + domain}
	r.clock.advance(25 * time.Hour)

	_, err := bob.beginRenewal(r.device())
	r.refused(err, 401, "unauthorized")
	r.refused(bob.renew(carol), 403, wire.CodeSSOOtherUser)
	p.mustSignIn(carol)
	r.refused(bob.renew(carol), 403, wire.CodeSSOOtherUser)

	v := must.Get(bob.beginRenewal(bob.browser))(t)
	_, err = v.submit("error=access_denied&state=" + v.State)
	r.refused(err, 403, wire.CodeSSODenied)

	p.mustConfigure(admin, func(s *wire.ProviderSettings) {
		s.Claims.Groups, s.AllowedGroups = "groups", []string{"staff"}
		s.Mappings = []wire.GroupMapping{{Value: "staff", Role: "moderator"}}
	})
	r.refused(bob.renew(idClaims{"groups": []string{"alumni"}}), 403, wire.CodeSSODenied)
	r.refused(bob.refresh(), 401, wire.CodeSSORenewal)

	staff := idClaims{"groups": []string{"staff"}}
	must.Succeed(t, bob.renew(staff))
	must.Succeed(t, bob.refresh())
	if !slices.Contains(bob.session.User.Roles, "moderator") {
		t.Errorf("the renewal has not applied the mappings: %v", bob.session.User.Roles)
	}

	v = must.Get(bob.beginRenewal(bob.browser))(t)
	r.do(admin, http.MethodDelete, "/v1/users/"+bob.session.User.ID+"/devices", nil, nil)
	_, err = v.respond(staff)
	r.refused(err, 410, "flow_expired")
	r.refused(bob.refresh(), 401, "unauthorized")
}

func TestSSOSessionWithSecondFactorReturnsToItsProvider(t *testing.T) {
	r, admin := startWithAdmin(t)
	p := startOIDC(r, admin)
	first := p.openSession()
	must.Succeed(t, first.refresh())
	key, _ := r.addTOTP(first.browser)

	v := p.visit()
	factor := wire.FactorResponse{Flow: must.Get(v.respond(nil))(t).SecondFactor.Flow, Code: key.Code(r.clock.Now())}
	var step wire.SignInStep
	must.Succeed(t, r.postUnauthenticated(v.browser, "/v1/sign-in/factor", factor, &step))
	second := &ssoSession{p, v.browser, *step.Session}
	r.clock.advance(25 * time.Hour)
	r.refused(second.refresh(), 401, wire.CodeSSORenewal)
	must.Succeed(t, second.renew(nil)) // without the factor
	must.Succeed(t, second.refresh())
}

func TestSSOSessionsOfAnEarlierRelease(t *testing.T) {
	each(t, func(r *rig) {
		admin := r.first()
		p := startOIDC(r, admin)
		active, dormant := p.openSession(), p.openSession()
		// Nothing shows that these sessions did not begin with the password.
		r.execute(`INSERT INTO id_password (account, hash, changed) VALUES ('` + active.session.User.ID + `', 'x', 1)`)
		r.execute(`UPDATE id_device SET provider_seen = -1, basis = ''`)
		r.clock.advance(10 * 24 * time.Hour)
		must.Succeed(r.T, active.refresh())

		r.execute(`UPDATE id_device SET provider_seen = 0`) // as the migration leaves it
		r.clock.advance(time.Hour)
		must.Succeed(r.T, active.refresh())
		r.refused(dormant.refresh(), 401, wire.CodeSSORenewal)
		r.clock.advance(23 * time.Hour)
		r.refused(active.refresh(), 401, wire.CodeSSORenewal)
		r.do(admin, http.MethodGet, "/v1/me", nil, nil)
		must.Succeed(r.T, active.renew(nil))
		must.Succeed(r.T, active.refresh())

		// The organization has returned to passwords.
		r.execute(`UPDATE id_provider SET settings = replace(settings, '"enabled":true', '"enabled":false')`)
		r.execute(`UPDATE id_device SET provider_seen = 0`)
		r.clock.advance(48 * time.Hour)
		must.Succeed(r.T, active.refresh())
	})
}
