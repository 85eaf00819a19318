package store

import (
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOnlyNewAccountsRequireEncryption(t *testing.T) {
	s, ctx := openStore(t, filepath.Join(t.TempDir(), "sip.db")), t.Context()
	must.Succeed(t, s.changeSettings(ctx, func(tx *settingsTx, _ *Snapshot) error { return Account{Username: "old"}.write(s, tx) }))
	for _, c := range []struct {
		put  Account
		tls  bool
		srtp string
	}{
		{Account{Username: "old"}, false, SRTPOptional},
		{Account{Username: "new"}, true, SRTPRequired},
		{Account{Username: "new"}, true, SRTPRequired},
		{Account{Username: "new", RequireTLS: new(false)}, false, SRTPRequired},
		{Account{Username: "room", RequireTLS: new(false), SRTP: SRTPPreferred}, false, SRTPPreferred},
		{Account{Username: "room"}, false, SRTPPreferred},
	} {
		c.put.Password = "a long password"
		must.Succeed(t, s.PutAccount(ctx, c.put))
		if a, _ := s.Snapshot().Account(c.put.Username); a.RequiresTLS() != c.tls || a.SRTP != c.srtp {
			t.Errorf("%+v: requireTls is %t, and srtp %q", c, a.RequiresTLS(), a.SRTP)
		}
	}
}
