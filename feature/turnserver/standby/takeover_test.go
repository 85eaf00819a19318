package standby

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestStandbyMustBeProbedLikeTheHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		connect(t, active, standby, 0, nil)
		probe := func(relays ...*relay) {
			for range 5 {
				for _, r := range relays {
					_ = r.CheckHold(first.IPv4.Local)
				}
				_ = standby.CheckHold(second.IPv4.Local) // says nothing about the first address
				time.Sleep(2 * time.Second)
			}
		}
		for range 2 {
			if probe(active); active.Assess().Survives || !slices.Contains(standby.listCodes(), KeepalivedStopped) {
				t.Errorf("only the holder is probed: %+v", active.Assess())
			}
			if probe(active, standby); !active.Assess().Survives {
				t.Errorf("both are probed: %+v", active.Assess())
			}
		}
	})
}

func TestFailbackWithOtherSettings(t *testing.T) {
	credentials := func(digest string) func(*Profile) { return func(p *Profile) { p.Credentials = digest } }
	rules := func(digest string) func(*Profile) { return func(p *Profile) { p.Rules = digest } }
	same := func(*Profile) {}
	for _, c := range []struct {
		name            string
		owner, holder   func(*Profile)
		movable, pinned int
		want            bool
	}{
		{"the owner has new secrets", credentials("new"), same, 2, 1, true},
		{"the holder has new secrets", same, credentials("new"), 0, 0, false},
		{"both have new secrets, without calls", credentials("new"), credentials("other"), 0, 0, true},
		{"both have new secrets, with a call", credentials("new"), credentials("other"), 1, 0, false},
		{"the owner has new rules", rules("new"), same, 2, 0, true},
		{"the owner has new rules, with a call over TCP", rules("new"), same, 0, 1, false},
		{"the holder has new rules", same, rules("new"), 0, 0, false},
		{"the owner is too small", same, same, 11, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			owner := newRelay(t, "owner", "holder", Address{Floating: first})
			holder := newRelay(t, "holder", "owner", Address{Floating: first, Held: true, Movable: c.movable, Pinned: c.pinned})
			file := filepath.Join(t.TempDir(), "agreed")
			owner.agreements = loadAgreements(file)
			for _, r := range []*relay{owner, holder} {
				r.change(func(p *Profile) { p.Credentials, p.Rules = "old", "old" })
			}
			_ = connect(t, owner, holder, 0, nil)()
			owner.change(c.owner)
			holder.change(c.holder)
			owner.agreements = loadAgreements(file) // as after a reboot
			connect(t, owner, holder, 0, nil)
			if err := owner.CheckPreference(first.IPv4.Local); (err == nil) != c.want {
				t.Errorf("%s: %v", c.name, err)
			}
		})
	}
}

func TestRemedyCopiesTheNewerSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		connect(t, active, standby, 0, nil)
		standby.change(func(p *Profile) { p.Credentials = "new" })
		for _, r := range []*relay{active, standby} {
			if remedy := r.Assess().Problems[0].Remedy; !strings.HasPrefix(remedy, "on active, run `ssh standby ") {
				t.Errorf("%s: %s", r.cfg.Name, remedy)
			}
		}
	})
}

func TestReadinessOutlastsTheHolderForAnElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		expect := func(isReady bool, when string) {
			t.Helper()
			if err := standby.CheckReadiness(first.IPv4.Local); (err == nil) != isReady {
				t.Errorf("%s: %v", when, err)
			}
		}
		expect(false, "without the records")
		cut := connect(t, active, standby, 0, nil)
		expect(true, "with the records")
		active.change(func(p *Profile) { p.Credentials = "new" })
		expect(false, "with old secrets")
		_ = cut()
		expect(false, "with old secrets, after the loss")
		standby.change(func(p *Profile) { p.Credentials = "new" })
		cut = connect(t, active, standby, 0, nil)
		expect(true, "with the new secrets")
		_ = cut()
		time.Sleep(readinessLifetime - time.Second)
		expect(true, "soon after the loss")
		time.Sleep(2 * time.Second)
		expect(false, "long after the loss")
	})
}

func TestStatusAllowsForAnUnreadyRival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		rival := newRelay(t, "rival", "active", Address{Floating: first})
		active.cfg.ListPeers = func() []string { return []string{"rival", "standby"} }
		expect := func(survives bool, when string) {
			t.Helper()
			if status := active.Assess(); status.Survives != survives {
				t.Errorf("%s: %+v", when, status)
			}
		}
		connect(t, active, standby, 0, nil)
		cut := connect(t, active, rival, 0, nil)
		standby.change(func(p *Profile) { p.Draining = true })
		expect(true, "with one ready standby")
		rival.change(func(p *Profile) { p.Credentials = "other" })
		expect(false, "with one standby that drains and one with other secrets")
		standby.change(func(p *Profile) { p.Draining = false })
		expect(true, "with one standby that goes first")
		_ = cut()
		expect(false, "while a lost standby may count itself as ready")
		time.Sleep(rankingDelay)
		expect(true, "once it cannot")
	})
}
