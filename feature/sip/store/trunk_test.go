package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// The standard behavior applies to new trunks only.
func TestStoredTrunkKeepsItsBehavior(t *testing.T) {
	s := must.Get(Open(t.Context(), Config{Database: filepath.Join(t.TempDir(), "sip.db")}))(t)
	defer s.Close()
	must.Succeed(t, s.changeSettings(t.Context(), func(tx *settingsTx, _ *Snapshot) error {
		return s.writeSetting(tx, kindTrunk, "old", json.RawMessage(`{"name":"old","address":"a.test"}`), passwords{})
	}))
	for name, want := range map[string]TrunkBehavior{"old": {Rport: "force", Latching: "on"}, "new": {Rport: "standard", Latching: "off"}} {
		must.Succeed(t, s.PutTrunk(t.Context(), Trunk{Name: name, Address: "b.test"}))
		if got, _ := s.Snapshot().Trunk(name); got.TrunkBehavior != want {
			t.Errorf("%s: %+v", name, got.TrunkBehavior)
		}
	}
}

func TestHeaderValuesAreSecrets(t *testing.T) {
	dir := t.TempDir()
	s := must.Get(Open(t.Context(), Config{Database: filepath.Join(dir, "sip.db")}))(t)
	defer s.Close()
	trunk := Trunk{Name: "a", Address: "a.test", TrunkIdentity: TrunkIdentity{Headers: []string{"X-A: 1", "X-A: carrier-token"}}}
	must.Succeed(t, s.PutTrunk(t.Context(), trunk))
	trunk, _ = s.Snapshot().Trunk("a")
	if trunk.RemoveSecrets(); !slices.Equal(trunk.Headers, []string{"X-A: ***", "X-A: ***"}) {
		t.Errorf("returned headers: %q", trunk.Headers)
	}
	trunk.Headers[0] = "X-A: 2"
	must.Succeed(t, s.PutTrunk(t.Context(), trunk))
	if got, _ := s.Snapshot().Trunk("a"); !slices.Equal(got.Headers, []string{"X-A: 2", "X-A: carrier-token"}) {
		t.Errorf("stored headers: %q", got.Headers)
	}
	for _, file := range must.Get(filepath.Glob(filepath.Join(dir, "sip.db*")))(t) {
		if bytes.Contains(must.Get(os.ReadFile(file))(t), []byte("carrier-token")) {
			t.Errorf("%s has the value in plaintext", file)
		}
	}
}

func TestInvalidTrunkSignaling(t *testing.T) {
	for _, keys := range []string{
		`"domain":"a.test:5060"`, `"fromDomain":"a>"`, `"outboundProxy":"sip:a.test"`, `"authUsername":"7"`, `"fromUser":"a b"`,
		`"identityHeader":"x"`, `"rport":"x"`, `"latching":"x"`, `"backupAddresses":["a;b"]`,
		`"headers":["X-A: ***"]`,
		`"headers":["X-A"]`, `"headers":["X-A: 1\r\nVia: 2"]`, `"headers":["ROUTE: 1"]`, `"headers":["m: 1"]`, `"headers":["Via : 1"]`,
	} {
		trunk := Trunk{Name: "a", Address: "a.test"}
		must.Succeed(t, json.Unmarshal([]byte("{"+keys+"}"), &trunk))
		if err := prepareTrunk(&trunk, &Snapshot{}); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v", keys, err)
		}
	}
}

func TestPresetsAreValidWithTheirRequiredKeys(t *testing.T) {
	for _, p := range ListPresets() {
		for _, key := range append(p.Required, "name") {
			must.Succeed(t, json.Unmarshal([]byte(`{"`+key+`":"100"}`), &p.Trunk))
		}
		if err := prepareTrunk(&p.Trunk, &Snapshot{}); err != nil {
			t.Errorf("%s: %v", p.Name, err)
		}
	}
}
