package contacts_test

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestLocalCopy(t *testing.T) {
	each(t, func(f *fixture) {
		dir := f.TempDir()
		open := func(lifetime time.Duration) *contacts.LocalCopy {
			return contacts.OpenLocalCopy(must.Get(localcopy.Open(dir, [32]byte{}, lifetime))(f))
		}
		for account, groups := range map[string]string{alice: research, bob: trading, carol: ""} {
			f.record(account, token.Claims{Groups: groups, Expires: time.Now().Add(time.Hour)})
		}
		rule := contacts.Rule{Action: contacts.Deny, Between: []string{"group:" + research}, And: []string{"group:" + trading}}
		must.Succeed(f, f.write("a.example", contacts.Policy{Rules: []contacts.Rule{rule}}), f.db.View(f.Context(), open(time.Hour).Renew))
		for called, want := range map[string]bool{"u_bob": true, "u_carol": false, "u_unknown": true} {
			if got := must.Get(open(time.Hour).IsSeparated(called, "u_alice"))(f); got != want {
				f.Errorf("%s: separated is %v", called, got)
			}
		}
		if _, err := open(time.Nanosecond).IsSeparated("u_carol", "u_alice"); err == nil {
			f.Error("an expired copy was used")
		}
	})
}
