package standby

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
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

// setSecrets returns an edit that gives a profile one secret for each letter.
func setSecrets(letters string) func(*Profile) {
	return func(p *Profile) { p.Credentials, p.CredentialMembers = letters, strings.Split(letters, "") }
}

func TestFailbackWithOtherSettings(t *testing.T) {
	rules := func(digest string) func(*Profile) { return func(p *Profile) { p.Rules = digest } }
	same := func(*Profile) {}
	for _, c := range []struct {
		name            string
		owner, holder   func(*Profile)
		movable, pinned int
		soon, later     bool // whether the owner takes the address before and after mismatchGrace
	}{
		{"the owner has added a secret", setSecrets("BC"), same, 2, 0, true, true},
		{"the owner has added a secret, with a call over TCP", setSecrets("BC"), same, 2, 1, false, true},
		{"the owner has added a secret, and is too small", setSecrets("BC"), same, 11, 0, false, false},
		{"the owner has added a secret and has new rules", func(p *Profile) { setSecrets("BC")(p); p.Rules = "new" }, same, 1, 0, false, false},
		{"the owner has replaced the secret, without calls", setSecrets("C"), same, 0, 0, true, true},
		{"the owner has replaced the secret, with a call", setSecrets("C"), same, 1, 0, false, false},
		{"the owner has replaced the secret, with a call over TCP", setSecrets("C"), same, 0, 1, false, false},
		{"the owner has the secret from before the rotation", setSecrets("A"), same, 0, 0, false, false},
		{"the owner has the secrets from during the rotation", setSecrets("AB"), same, 1, 0, false, false},
		{"the holder has an earlier secret, without calls", same, setSecrets("A"), 0, 0, true, true},
		{"the holder has an earlier secret, with a call", same, setSecrets("A"), 1, 0, false, false},
		{"the holder has new secrets", same, setSecrets("C"), 0, 0, false, false},
		{"both have new secrets, without calls", setSecrets("BC"), setSecrets("D"), 0, 0, true, true},
		{"both have new secrets, with a call", setSecrets("BC"), setSecrets("D"), 1, 0, false, false},
		{"the owner has new rules, without calls", rules("new"), same, 0, 0, true, true},
		{"the owner has new rules, with a call", rules("new"), same, 1, 0, false, false},
		{"the owner has earlier rules", rules("A"), same, 0, 0, false, false},
		{"the holder has new rules", same, rules("new"), 0, 0, false, false},
		{"the owner is too small", same, same, 11, 0, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			owner := newRelay(t, "owner", "holder", Address{Floating: first})
			holder := newRelay(t, "holder", "owner", Address{Floating: first, Held: true, Movable: c.movable, Pinned: c.pinned})
			file := filepath.Join(t.TempDir(), "agreed")
			owner.agreements = loadAgreements(file)
			cut := connect(t, owner, holder, 0, nil)
			for _, letters := range []string{"A", "AB", "B"} {
				for _, r := range []*relay{owner, holder} {
					r.change(func(p *Profile) { setSecrets(letters)(p); p.Rules = letters })
				}
			}
			_ = cut()
			owner.change(c.owner)
			holder.change(c.holder)
			owner.agreements = loadAgreements(file) // as after a reboot
			connect(t, owner, holder, 0, nil)
			soon := owner.CheckPreference(first.IPv4.Local)
			time.Sleep(mismatchGrace)
			if later := owner.CheckPreference(first.IPv4.Local); (soon == nil) != c.soon || (later == nil) != c.later {
				t.Errorf("%s: %v, and later %v", c.name, soon, later)
			}
		})
	}
}

func TestPinnedCallDoesNotLetTheCertificateExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		owner := newRelay(t, "owner", "holder", Address{Floating: first})
		holder := newRelay(t, "holder", "owner", Address{Floating: first, Held: true, Pinned: 1})
		connect(t, owner, holder, 0, nil)
		for _, renewal := range []Renewal{RenewalWorking, RenewalFailing, RenewalOverdue} {
			owner.change(func(p *Profile) { p.Renewal = renewal })
			holder.change(func(p *Profile) { p.Renewal = renewal })
			if codes := owner.listCodes(); slices.Contains(codes, NoRenewal) != (renewal != RenewalWorking) {
				t.Errorf("renewal %d: the owner reports %v", renewal, codes)
			}
			if slices.Contains(holder.listCodes(), NoRenewal) {
				t.Errorf("renewal %d: the holder blames the address", renewal)
			}
			if err := owner.CheckPreference(first.IPv4.Local); (err == nil) != (renewal == RenewalOverdue) {
				t.Errorf("renewal %d: the check of the failback returns %v", renewal, err)
			}
		}
	})
}

func TestRotationEndsNoPinnedCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		owner := newRelay(t, "owner", "holder", Address{Floating: first})
		holder := newRelay(t, "holder", "owner", Address{Floating: first, Held: true, Pinned: 1})
		connect(t, owner, holder, 0, nil)
		for _, letters := range []string{"A", "AB", "B", "BC"} {
			owner.change(setSecrets(letters))
			time.Sleep(mismatchGrace - time.Minute)
			if owner.CheckPreference(first.IPv4.Local) == nil {
				t.Errorf("the owner takes the address with the secrets %s", letters)
			}
			holder.change(setSecrets(letters))
		}
	})
}

func TestRemedyNamesNoRelayWithEarlierSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		connect(t, active, standby, 0, nil)
		for _, letters := range []string{"A", "B"} {
			active.change(setSecrets(letters))
			standby.change(setSecrets(letters))
		}
		standby.change(setSecrets("A"))
		for _, r := range []*relay{active, standby} {
			if remedy := r.Assess().Problems[0].Remedy; !strings.HasPrefix(remedy, "on the relay with the old settings") {
				t.Errorf("%s: %s", r.cfg.Name, remedy)
			}
		}
	})
}

func TestAgreementIsSavedAfterAFailure(t *testing.T) {
	dir, p := filepath.Join(t.TempDir(), "cluster"), Profile{Credentials: "A"}
	file := filepath.Join(dir, "agreed")
	must.Succeed(t, os.WriteFile(dir, nil, 0o600)) // takes the place of the directory
	a := loadAgreements(file)
	if err, again := a.update("other", p, p), a.update("other", p, p); err == nil || again != nil {
		t.Errorf("the failure is reported as %v, and then as %v", err, again)
	}
	must.Succeed(t, os.Remove(dir), os.Mkdir(dir, 0o700), a.update("other", p, p))
	if saved := loadAgreements(file).get("other"); saved.Credentials.Last != "A" {
		t.Errorf("the file has %+v", saved)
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

func TestStatusNamesACertificateThatNoRelayRenews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		expect := func(want bool, when string) {
			t.Helper()
			if codes := standby.listCodes(); slices.Contains(codes, NoRenewal) != want {
				t.Errorf("%s: %v", when, codes)
			}
		}
		setCertificate := func(isCopy bool) func(*Profile) {
			return func(p *Profile) { p.CertificateNames, p.CopiesCertificate = []string{"turn.example"}, isCopy }
		}
		cut := connect(t, active, standby, 0, nil)
		standby.change(setCertificate(true))
		expect(true, "while the other relay has no certificate")
		active.change(setCertificate(true))
		expect(true, "while both have a copy")
		active.change(setCertificate(false))
		expect(false, "while the other relay has its own")
		_ = cut()
		time.Sleep(time.Minute)
		if codes := standby.listCodes(); !slices.Contains(codes, Unreachable) {
			t.Fatalf("the session has not ended: %v", codes)
		}
		expect(false, "while that relay is down")
		standby.cfg.ListPeers = func() []string { return nil }
		expect(true, "after its removal")
	})
}
