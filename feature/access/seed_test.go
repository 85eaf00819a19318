package access

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func (f fixture) adoptSeed(name string, isNew bool, valid map[grant.Lineage]bool) {
	f.Helper()
	must.Succeed(f, f.AdoptSeed(f.Context(), token.Seed{}.Derive(name), isNew))
	for l, want := range valid {
		if err := f.Check(f.Context(), l); (err == nil) != want {
			f.Errorf("grant %s under the seed %q: %v, want valid: %t", l.Grant, name, err, want)
		}
	}
}

func TestGrantsFollowTheSeed(t *testing.T) {
	eachEngine(t, func(f fixture) {
		key, revoked, admin := f.issue(grant.ApplicationKey, ann), f.issue(grant.ApplicationKey, ann), f.issue(grant.AdminToken, ann)
		must.Succeed(f, f.Revoke(f.Context(), revoked.Grant))
		for range 2 { // an upgrade and a restart
			f.adoptSeed("first", false, map[grant.Lineage]bool{key: true, admin: true})
		}
		f.adoptSeed("second", false, map[grant.Lineage]bool{key: false, admin: false})
		later := f.issue(grant.ApplicationKey, ann)
		f.adoptSeed("first", false, map[grant.Lineage]bool{key: true, revoked: false, admin: false, later: false})
	})
}

func TestNewSeedRevokesWithoutAFingerprint(t *testing.T) {
	eachEngine(t, func(f fixture) {
		f.adoptSeed("new", true, map[grant.Lineage]bool{f.issue(grant.ApplicationKey, ann): false})
	})
}
