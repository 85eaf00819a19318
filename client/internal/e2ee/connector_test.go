package e2ee

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/mls"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func leafOf(index uint32, participant, admittedBy string) member {
	m := member{e2eeformat.Credential{Participant: participant, AdmittedBy: admittedBy}, mls.Member{Leaf: index, Credential: []byte(participant)}}
	if admittedBy != "" {
		m.Connector = "recorder"
	}
	return m
}

func TestConsentAdmitsOneConnector(t *testing.T) {
	now, recorder := time.Now(), leafOf(0, "r1", "ann")
	otherKey := recorder
	otherKey.leaf.SignatureKey = []byte{1}
	var c connectorConsent
	want := func(admitted bool, applicant member) {
		t.Helper()
		if c.admit(applicant, "ann", now) != admitted {
			t.Errorf("%+v: want admitted = %t", applicant, admitted)
		}
	}
	want(false, recorder)
	c.until = now.Add(time.Second)
	want(false, leafOf(0, "r1", "ben"))
	want(false, leafOf(0, "r1", ""))
	want(true, recorder)
	want(false, leafOf(0, "r2", "ann"))
	want(false, otherKey)
	want(true, recorder)
	c.noteEvent(&wire.Left{Participant: "r1"})
	want(false, recorder)
}

func TestCheckConnectors(t *testing.T) {
	people := []member{leafOf(0, "ann", ""), leafOf(1, "ben", "")}
	all := append(people[:2:2], leafOf(2, "r", "ann"))
	for name, c := range map[string]struct {
		pin    e2eeformat.Pin
		before []member
		commit *mls.CommitInfo
		want   AlarmKind
	}{
		"added by its host":       {before: people, commit: &mls.CommitInfo{Committer: 0}},
		"added by another member": {before: people, commit: &mls.CommitInfo{Committer: 1}, want: AlarmConnector},
		"kept by another member":  {before: all, commit: &mls.CommitInfo{Committer: 1}},
		"commits":                 {before: all, commit: &mls.CommitInfo{Committer: 2}, want: AlarmConnector},
		"in a Welcome":            {pin: e2eeformat.PinRequired},
		"in a Zero-Trust Welcome": {pin: e2eeformat.PinZeroTrust, want: AlarmDowngrade},
	} {
		var got AlarmKind
		if err := checkConnectors(c.pin, c.before, all, c.commit); err != nil {
			got = alarmOf(err).Kind
		}
		if got != c.want {
			t.Errorf("%s: alarm %q, want %q", name, got, c.want)
		}
	}
}

func TestServiceEntryDoesNotHideAMember(t *testing.T) {
	for _, entry := range []wire.Participant{{ID: "eve", Connector: "recorder"}, {ID: "eve", Broadcast: true}} {
		withMeeting(t, func(t *testing.T, n *node, ann, ben *peer) {
			// Ann sees Eve arrive as a service, turn into a person and move away. Ben sees a person.
			people := n.roster
			n.roster = append(people[:2:2], entry)
			ann.Handle(&wire.Joined{})
			n.roster = people
			eve := n.connect("eve", wire.EncryptionRequired)
			n.roster = people
			ann.Handle(&wire.Left{Participant: "eve", Reason: wire.LeftMoved})

			keyPackage := eve.sent
			if commit := n.order(ann, false, eve); commit.Welcome != "" {
				t.Errorf("%+v: the applicant is added", entry)
			}
			eve.sent = keyPackage
			n.distribute(n.order(ben, false, eve), eve)
			if ann.expectAlarms(AlarmHidden); ann.encrypt() != nil {
				t.Errorf("%+v: media is sent to the member", entry)
			}
		})
	}
}

func TestHostAcceptsOnlyItsOwnConnector(t *testing.T) {
	connect := func(n *node) *peer {
		r := n.connect("r", wire.EncryptionRequired)
		r.membership.self.Connector, r.membership.self.AdmittedBy, r.sent = "recorder", "ann", nil
		r.Handle(&wire.E2EEExcluded{Reason: wire.ResetRestart})
		return r
	}
	withMeeting(t, func(t *testing.T, n *node, ann, ben *peer) {
		r := connect(n)
		ann.AllowConnector(true)
		n.distribute(n.order(ann, false, r), r)
		ann.Handle(&wire.E2EEExcluded{Reason: wire.ResetRestart})
		n.roster = n.roster[1:] // so that the commit replaces Ann's leaf
		n.distribute(n.order(ben, false, ann), ann)
		if ann.expectAlarms(); ann.Status().Epoch != 3 || len(ann.Status().Members) != 3 {
			t.Errorf("after a Welcome with its own connector: %+v", ann.Status())
		}
	})
	withMeeting(t, func(t *testing.T, n *node, ann, _ *peer) {
		r := connect(n)
		ann.Handle(&wire.E2EEExcluded{Reason: wire.ResetRestart})
		r.membership.self.Connector = "" // an altered connector, which commits; its KeyPackage keeps the kind
		ann.Handle(&wire.E2EEWelcome{Epoch: 2, Welcome: n.order(r, true, ann).Welcome})
		if ann.expectAlarms(AlarmConnector); ann.Status().Epoch != 1 {
			t.Error("entered a group that the connector created")
		}
	})
}

func TestConnectorWelcomesNobody(t *testing.T) {
	for _, create := range []bool{false, true} {
		withMeeting(t, func(t *testing.T, n *node, ann, _ *peer) {
			gateway := n.connect("gateway", wire.EncryptionRequired)
			self := &gateway.membership.self
			self.Connector, self.AdmittedBy, self.Admission, gateway.sent = wire.ConnectorTelephone, "ann", "knock", nil
			gateway.Handle(&wire.E2EEExcluded{Reason: wire.ResetRestart})
			AllowTelephones(ann.Session, AdmitConsentLifetime, "knock")
			if n.distribute(n.order(ann, false, gateway), gateway); gateway.Status().Epoch != 2 {
				t.Fatalf("the gateway is not a member: %+v", gateway.Status())
			}
			if create {
				gateway.Handle(&wire.E2EEExcluded{Reason: wire.ResetRestart})
			}
			if commit := n.order(gateway, create, n.connect("eve", wire.EncryptionRequired)); commit.Welcome+commit.ChatKeys != "" {
				t.Errorf("create %t: the gateway passed on the chat keys", create)
			}
			gateway.expectAlarms(AlarmConnector)
		})
	}
}

func TestOnlyItsOwnKeyResumesACall(t *testing.T) {
	newCaller := func(participant, key string) member {
		m := leafOf(1, participant, "ann")
		m.Connector, m.Admission, m.leaf.SignatureKey = wire.ConnectorTelephone, "knock", []byte(key)
		return m
	}
	now, first, resumed, other := time.Now(), newCaller("p1", "key"), newCaller("p2", "key"), newCaller("p2", "other")
	calls, consents := sponsoredCalls{}, telephoneConsents{"knock": {admitted: first}}
	calls.noteEpoch([]member{first}, "ann", now.Add(-time.Hour))
	consents.noteEvent(&wire.Left{Participant: "p1", Replaced: true}, now)
	calls.noteEpoch(nil, "ann", now)
	if !calls.isResumed(resumed, "ann", now) || calls.isResumed(resumed, "ann", now.Add(2*AdmitConsentLifetime)) {
		t.Error("the key must resume the call, and only for a limited time")
	}
	if calls.isResumed(other, "ann", now) || consents.admit(other, "ann", now) {
		t.Error("another key took the caller's place")
	}
}
