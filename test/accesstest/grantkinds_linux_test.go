package accesstest

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/sotto-edge/sotto/client/identity"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// issuedCredential is used on the far node.
type issuedCredential struct {
	// present uses it without spending it. An error is neither an acceptance nor a refusal.
	present func() (accepted bool, err error)
	connect func() roomSocket // opens a participant session; may be nil
	// The holder has one of these.
	secret  string
	account *identity.Client
}

func (c issuedCredential) withSecret(secret string) issuedCredential {
	c.secret = secret
	return c
}

func (c issuedCredential) withAccount(account *identity.Client) issuedCredential {
	c.account = account
	return c
}

func classifyGrantStatus(status int, body string) (bool, error) {
	if status/100 == 2 || status == http.StatusUnauthorized || status == http.StatusGone {
		return status/100 == 2, nil
	}
	return false, fmt.Errorf("%d %s", status, body)
}

func presentByRequest(c grantCaller, method, path, body string) issuedCredential {
	return issuedCredential{secret: c.bearer, present: func() (bool, error) { return classifyGrantStatus(c.send(method, path, body)) }}
}

func presentByOffer(s grantScenario, protocol, room, bearer string) issuedCredential {
	file := map[string]string{"whip": "own-credentials.sdp", "whep": "whep-vp8-only.sdp"}[protocol]
	sdp := must.Get(os.ReadFile("../../signaling/whip/testdata/" + file))(s.t)
	return presentByRequest(s.far.public.withBearer(bearer), http.MethodPost, "/"+protocol+"/"+room, string(sdp))
}

func presentByJoin(v roomVisitor, joinToken func() string, pass, refusal string) issuedCredential {
	return issuedCredential{
		connect: func() roomSocket { return v.joinWith("join.ok", joinToken(), pass) },
		present: func() (bool, error) {
			conn, reply := v.OpenSocket(v.t, v.site, fmt.Sprintf(`{"id":1,"version":1,"type":"join","name":"Ann","token":%q,"pass":%q}`, joinToken(), pass))
			defer conn.CloseNow()
			if strings.Contains(reply, "join.ok") {
				roomSocket{t: v.t, conn: conn}.request(2, "leave", "") // one who is only offline stays through a reset
				return true, nil
			} else if strings.Contains(reply, refusal) {
				return false, nil
			}
			return false, errors.New(reply)
		},
	}
}

func presentJoinToken(v roomVisitor, text string) issuedCredential {
	return presentByJoin(v, func() string { return text }, "", "unauthorized").withSecret(text)
}

func presentHostToken(s grantScenario, created grantReply) issuedCredential {
	m := s.startMeeting(created.Room, false)
	c := presentByRequest(s.far.public, http.MethodPost, "/api/v1/meetings/"+m.room+"/token", fmt.Sprintf(`{"hostToken":%q}`, created.HostToken))
	c.connect = func() roomSocket { return m.join("join.ok", created.HostToken, "") }
	return c.withSecret(created.HostToken)
}

// presentAtIdentity counts a weak password as an acceptance, because it leaves a valid code unspent.
func presentAtIdentity(call func() error) issuedCredential {
	return issuedCredential{present: func() (bool, error) {
		err := call()
		if refusal, ok := errors.AsType[*identity.Error](err); ok && refusal.Status < http.StatusUnprocessableEntity {
			return refusal.Code == identitywire.CodeWeak, nil
		}
		return err == nil, err
	}}
}

func presentKey(s grantScenario, device *identity.Client, id string) issuedCredential {
	return presentAtIdentity(func() error {
		_, err := device.SignInWithKey(must.Context(s.t), id)
		return err
	}).withAccount(device)
}

func issueAdminToken(s grantScenario) issuedCredential {
	created := s.near.admin.withAccount(s.user).create("/admin-tokens", `{"name":"%s-2","roles":["viewer"]}`, s.name)
	return presentByRequest(s.far.admin.withBearer(created.Token), http.MethodGet, "/session", "")
}

func mintOpenerToken(s grantScenario) string {
	return s.near.admin.withBearer(s.parent.Token).create("/opener-tokens", "{}").Token
}

func issueOpenerToken(s grantScenario) issuedCredential {
	return presentByRequest(s.far.public.withBearer(mintOpenerToken(s)), http.MethodPost, "/api/v1/meetings", "{}")
}

// issueClusterToken asks the far node, because only the issuing node redeems one. A candidate with
// another database leaves it unspent.
func issueClusterToken(s grantScenario) issuedCredential {
	text := s.far.admin.withBearer(s.parent.Token).create("/cluster/tokens", "{}").Token
	parsed := must.Get(join.ParseToken(text))(s.t)
	return issuedCredential{secret: text, present: func() (bool, error) {
		_, err := join.Redeem(must.Context(s.t), parsed, join.Candidate{Name: "n9", Key: pki.KeyID(strings.Repeat("a", 32)), Database: "other"})
		if accepted := strings.Contains(fmt.Sprint(err), "different database"); accepted || strings.Contains(fmt.Sprint(err), "create another") {
			return accepted, nil
		}
		return true, err
	}}
}

func issueOwnHostToken(s grantScenario) issuedCredential {
	return presentHostToken(s, s.near.public.withAccount(s.user).create("/api/v1/meetings", "{}"))
}

func issueOpenersHostToken(s grantScenario) issuedCredential {
	return presentHostToken(s, s.near.public.withBearer(mintOpenerToken(s)).create("/api/v1/meetings", "{}"))
}

func issueIntegrationsHostToken(s grantScenario) issuedCredential {
	device, thumbprint := s.near.newDevice(s.t)
	approval := s.createAtIdentity("/v1/approvals", `{"integration":%q,"thumbprint":%q}`, s.integration, thumbprint)
	must.Get(device.SignInWithKey(must.Context(s.t), approval.ID))(s.t)
	return presentHostToken(s, s.near.public.withAccount(device).create("/api/v1/meetings", "{}"))
}

func issueOwnJoinToken(s grantScenario) issuedCredential {
	m := s.startMeeting("", false)
	return presentJoinToken(m.roomVisitor, s.near.public.withAccount(s.user).create("/api/v1/meetings/"+m.room+"/token", "{}").Token)
}

func issueMintedJoinToken(s grantScenario) issuedCredential {
	m := s.startMeeting("", false)
	return presentJoinToken(m.roomVisitor, s.near.admin.withBearer(s.parent.Token).create("/conferences/"+m.room+"/tokens", "{}").Token)
}

// issueRejoinToken is presented with a guest's join token, which alone does not pass the lock.
func issueRejoinToken(s grantScenario) issuedCredential {
	m := s.startMeeting("", false)
	first := m.joinWith("join.ok", s.near.public.withAccount(s.user).create("/api/v1/meetings/"+m.room+"/token", "{}").Token, "")
	first.request(2, "leave", "")
	m.host.lock()
	m.locked = true
	return presentByJoin(m.roomVisitor, func() string { return m.call(http.StatusOK, "token", "").Token }, first.Pass, "room_locked").withSecret(first.Pass)
}

func issueHostsViewerToken(s grantScenario) issuedCredential {
	user := s.near.public.withAccount(s.user)
	created := user.create("/api/v1/meetings", "{}")
	s.startMeeting(created.Room, false)
	return presentByOffer(s, "whep", created.Room, user.create("/api/v1/meetings/"+created.Room+"/watch-token", `{"hostToken":%q}`, created.HostToken).Token)
}

func issueStreamToken(use, protocol string) func(grantScenario) issuedCredential {
	return func(s grantScenario) issuedCredential {
		room := s.startMeeting("", false).room
		return presentByOffer(s, protocol, room, s.near.admin.withBearer(s.parent.Token).create("/conferences/"+room+"/stream-tokens", `{"use":%q}`, use).Token)
	}
}

func issueStreamKey(s grantScenario) issuedCredential {
	room := s.startMeeting("", false).room
	return presentByOffer(s, "whip", room, s.near.admin.withBearer(s.parent.Token).create("/stream-keys", `{"name":"Studio","room":%q}`, room).Key)
}

func mintApplicationKey(s grantScenario) string {
	key := s.near.admin.withAccount(s.user).create("/application-keys", `{"application":%q}`, s.name)
	return key.ID + "." + key.Secret
}

func issueApplicationKey(s grantScenario) issuedCredential {
	return presentByRequest(s.far.public.withBearer(mintApplicationKey(s)), http.MethodPost, "/api/v1/meetings", "{}")
}

func issueApplicationToken(s grantScenario) issuedCredential {
	application := s.near.public.withBearer(mintApplicationKey(s))
	room := application.create("/api/v1/meetings", "{}").Room
	return presentJoinToken(s.visitRoom(room), application.create("/api/v1/meetings/"+room+"/token", `{"name":"Ann"}`).Token)
}

// issueWebhook reads the list, which applies the check of a delivery. checkWebhookEnds delivers.
func issueWebhook(s grantScenario) issuedCredential {
	hook := s.near.public.withAccount(s.user).create("/api/v1/messaging/webhooks", `{"url":"https://%s/hook"}`, s.near.HTTPS())
	return issuedCredential{secret: hook.Secret, present: func() (bool, error) {
		var page grant.GrantPage
		err := s.far.Admin(must.Context(s.t), http.MethodGet, "/grants?account="+s.account, nil, &page)
		return slices.ContainsFunc(page.Grants, func(g grant.Grant) bool { return g.ID == hook.ID }), err
	}}
}

func issueCalendarFeed(s grantScenario) issuedCredential {
	path := s.near.public.withAccount(s.user).create("/api/v1/calendar-feeds", "").Path
	return issuedCredential{secret: strings.TrimSuffix(filepath.Base(path), ".ics"), present: func() (bool, error) {
		status, body := s.far.public.send(http.MethodGet, path, "")
		if status == http.StatusNotFound {
			return false, nil
		}
		return classifyGrantStatus(status, body)
	}}
}

func issueDeviceToken(s grantScenario) issuedCredential {
	return presentAtIdentity(func() error {
		request := must.Get(http.NewRequestWithContext(must.Context(s.t), http.MethodGet, s.far.public.base+"/api/v1/grants", nil))(s.t)
		response, err := s.far.public.withAccount(s.user).transport.RoundTrip(request)
		if errors.Is(err, identity.ErrSignedOut) {
			return &identity.Error{Status: http.StatusUnauthorized}
		} else if err != nil {
			return err
		}
		if err := response.Body.Close(); response.StatusCode == http.StatusOK {
			return err
		}
		return &identity.Error{Status: response.StatusCode}
	}).withAccount(s.user)
}

func issueInvitation(s grantScenario) issuedCredential {
	request := identitywire.SignUp{Email: s.name + "-invited@mail.example", Name: "New", Password: "password123"}
	request.Code = s.createAtIdentity("/v1/invitations", `{"email":%q,"roles":["admin"]}`, request.Email).Code
	device, _ := s.far.newDevice(s.t)
	return presentAtIdentity(func() error {
		_, err := device.SignUp(must.Context(s.t), request)
		return err
	}).withSecret(request.Code)
}

func issueResetCode(s grantScenario) issuedCredential {
	request := identitywire.PasswordReset{Email: s.colleague.Email, Code: s.createAtIdentity("/v1/users/"+s.colleague.ID+"/reset", "").Code, NewPassword: "password123"}
	device, _ := s.far.newDevice(s.t)
	return presentAtIdentity(func() error { return device.SetPassword(must.Context(s.t), request) }).withSecret(request.Code)
}

func issueBotKey(s grantScenario) issuedCredential {
	device, thumbprint := s.far.newDevice(s.t)
	return presentKey(s, device, s.createAtIdentity("/v1/bots", `{"name":"Alerts","thumbprint":%q}`, thumbprint).ID)
}

func issueApproval(s grantScenario) issuedCredential {
	device, thumbprint := s.far.newDevice(s.t)
	return presentKey(s, device, s.createAtIdentity("/v1/approvals", `{"integration":%q,"thumbprint":%q}`, s.integration, thumbprint).ID)
}

func issueClientSecret(s grantScenario) issuedCredential {
	app := s.createAtIdentity("/v1/oauth/clients", `{"name":%q,"scopes":["profile"],"grantTypes":["signed_sign_in"],"confidential":true}`, s.name)
	signer := must.Get(jose.NewSigner(jose.SigningKey{Algorithm: jose.HS256, Key: []byte(app.Secret)}, nil))(s.t)
	return presentAtIdentity(func() error {
		now := time.Now().Unix()
		assertion := must.Get(jwt.Signed(signer).Claims(map[string]any{
			"iss": app.ID, "aud": "identity://" + s.far.channel.Domain, "sub": "1", "name": "Pat", "jti": rand.Text(), "iat": now, "exp": now + 240,
		}).Serialize())(s.t)
		return sendAssertion(s, assertion)
	}).withSecret(app.Secret)
}

// sendAssertion signs in a new device. The second attempt has the service's nonce, if it needs one.
func sendAssertion(s grantScenario, assertion string) error {
	const path = "/v1/session/signed"
	_, key, _ := ed25519.GenerateKey(nil) // never fails
	domain, nonce, refusal := s.far.channel.Domain, "", &identity.Error{Code: identitywire.CodeNonce}
	for attempt := 0; attempt < 2 && refusal.Code == identitywire.CodeNonce; attempt++ {
		request := must.Get(http.NewRequestWithContext(must.Context(s.t), http.MethodPost, "http://"+domain+path, strings.NewReader(`{"assertion":"`+assertion+`"}`)))(s.t)
		request.Header.Set("Content-Type", "application/json")
		request.Header.Set(dpop.Header, must.Get(dpop.Prove(key, dpop.Request{Method: http.MethodPost, URL: "identity://" + domain + path, Nonce: nonce}, time.Now()))(s.t))
		response := must.Get(s.far.channel.RoundTrip(request))(s.t)
		must.Succeed(s.t, json.NewDecoder(response.Body).Decode(refusal), response.Body.Close())
		if nonce = response.Header.Get(dpop.NonceHeader); response.StatusCode == http.StatusOK {
			return nil
		}
	}
	return refusal
}

func issueSCIMToken(s grantScenario) issuedCredential {
	created := s.createAtIdentity("/v1/directories", `{"name":%q,"type":"scim","viaAppliance":true}`, s.name)
	caller := s.far.public.withBearer(created.Token)
	return issuedCredential{secret: created.Token, present: func() (bool, error) {
		status, body := caller.send(http.MethodGet, "/scim/v2/Users", "")
		if status == http.StatusForbidden && strings.Contains(body, "can only disable users") {
			return false, nil
		}
		return classifyGrantStatus(status, body)
	}}
}
