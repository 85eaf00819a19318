package turn

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/records"
)

func withUsers(t *testing.T, secrets []auth.Secret, users ...auth.User) func(*Config) {
	return func(c *Config) {
		c.Auth = must.Get(auth.New(auth.Config{Realm: "example.org", Users: users, Secrets: secrets, NonceSecret: auth.NewSecret("seed")}))(t)
	}
}

func TestChangedPasswordEndsSavedAllocation(t *testing.T) {
	withPassword := func(password string) func(*Config) {
		return withUsers(t, nil, auth.User{Name: "ann", Password: auth.NewSecret(password)})
	}
	s := startSaving(t, "", false, withPassword("leaked"))
	ann := must.Get(s.realms[0].Auth.Candidates(nil, "ann", auth.SHA256, time.Now(), false))(t)[0]
	s.execute(&request{source: s.findClient(1, 1), method: methodAllocate, realm: s.realms[0], user: "ann", credential: ann.Fingerprint, expires: time.Now().Add(time.Hour)})
	if s = s.restart(withPassword("leaked")); !s.HasAllocations() {
		t.Fatal("the allocation is lost with the same password")
	}
	if s = s.restart(withPassword("new")); s.HasAllocations() || s.store.CountSkipped(records.Credential) != 1 {
		t.Error("the allocation returns with another password")
	}
}

func TestReloadRenewsTheChallenge(t *testing.T) {
	ann := auth.User{Name: "ann", Password: auth.NewSecret("password")}
	hashed := auth.User{Name: "bob", Password: auth.NewSecret("0x0123456789abcdef0123456789abcdef")}
	for title, next := range map[string]func(*Config){
		"no USERHASH": withUsers(t, []auth.Secret{auth.NewSecret("north")}, ann),
		"only MD5":    withUsers(t, nil, ann, hashed),
	} {
		s := startSaving(t, "", false, withUsers(t, nil, ann))
		send := func(b []byte) (m stun.Message, code int) {
			must.Succeed(t, m.Parse(s.receive(b, new(s.findClient(1, 1)))))
			v, _ := m.Attr(stun.AttrErrorCode)
			return m, 100*int(v[2]) + int(v[3])
		}
		refresh := func() message { return newMessage(stun.NewType(methodRefresh, stun.ClassRequest), stun.TxID{1}) }
		answer := func(challenge stun.Message) (stun.Message, int) {
			nonce, _ := challenge.Attr(stun.AttrNonce)
			offered, _ := challenge.Attr(attrPasswordAlgorithms)
			m := refresh().add(stun.AttrUsername, []byte("ann")).add(stun.AttrRealm, []byte("example.org")).add(stun.AttrNonce, nonce)
			m = m.add(attrPasswordAlgorithms, offered).add(attrPasswordAlgorithm, offered[:4])
			return send(auth.NewKey("ann", "example.org", "password", auth.Algorithm(offered[1])).Seal(m, auth.SHA256Integrity))
		}
		reload := func(edit func(*Config)) {
			cfg := s.cfg
			edit(&cfg)
			must.Succeed(t, s.Reload(cfg.Rules))
		}
		first, _ := send(refresh())
		reload(withUsers(t, nil, ann))
		if _, code := answer(first); code != codeAllocationMismatch {
			t.Errorf("%s: %d after a reload that changes nothing", title, code)
		}
		reload(next)
		if second, code := answer(first); code != codeStaleNonce {
			t.Errorf("%s: %d for the earlier challenge, want 438", title, code)
		} else if _, code := answer(second); code != codeAllocationMismatch {
			t.Errorf("%s: %d for the new challenge", title, code)
		}
	}
}
