package e2ee

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// A node is a delivery service that does whatever a test says.
type node struct {
	t      *testing.T
	roster []wire.Participant
	peers  []*peer
	epoch  int64

	omitChatKeys bool // in its tasks
}

// A peer is a Session and its Owner.
type peer struct {
	*Session
	node      *node
	id        string
	sent      []wire.Request
	delivered []wire.Event
	alarms    []AlarmKind
}

func (p *peer) Send(r wire.Request)                            { p.sent = append(p.sent, r) }
func (p *peer) Deliver(e wire.Event)                           { p.delivered = append(p.delivered, e) }
func (p *peer) ReportStatus(Status)                            {}
func (p *peer) ReportAlarm(a Alarm)                            { p.alarms = append(p.alarms, a.Kind) }
func (p *peer) ViewRoster(view func([]wire.Participant, bool)) { view(p.node.roster, false) }

func takeSent[R wire.Request](p *peer) (requests []R) {
	for _, r := range p.sent {
		if r, ok := r.(R); ok {
			requests = append(requests, r)
		}
	}
	p.sent = nil
	return requests
}

func (p *peer) expectAlarms(want ...AlarmKind) {
	p.node.t.Helper()
	if !slices.Equal(p.alarms, want) {
		p.node.t.Errorf("%s: alarms = %v, want %v", p.id, p.alarms, want)
	}
}

func (p *peer) encrypt() []byte {
	data, err := NewEncryptor(p.Session, wire.Microphone).Encrypt(frame.Opus, []byte("audio"))
	if err != nil {
		p.node.t.Fatal(err)
	}
	return data
}

func (n *node) connect(id string, policy wire.EncryptionPolicy) *peer {
	p := &peer{node: n, id: id}
	p.Session = NewSession(p, e2eeformat.PinNone)
	n.roster = append(n.roster, wire.Participant{ID: id, Name: id})
	n.broadcast(&wire.Joined{})
	n.peers = append(n.peers, p)
	p.Start(&wire.JoinOK{Room: "room", Participant: id, Encryption: wire.EncryptionState{Policy: policy}})
	return p
}

func (n *node) broadcast(e wire.Event) {
	for _, p := range n.peers {
		p.Handle(e)
	}
}

// order has a member make the next commit, and joins its parts.
func (n *node) order(committer *peer, create bool, joiners ...*peer) (commit wire.E2EECommit) {
	task := &wire.E2EETask{Epoch: n.epoch + 1, Create: create, OmitChatKeys: n.omitChatKeys}
	for _, p := range n.roster {
		task.Keep = append(task.Keep, p.ID)
	}
	for _, p := range joiners {
		task.Add = append(task.Add, wire.E2EEAdd{Participant: p.id, KeyPackage: takeSent[*wire.E2EEKey](p)[0].KeyPackage})
	}
	committer.Handle(task)
	for _, part := range takeSent[*wire.E2EECommit](committer) {
		if len(part.Commit)+len(part.Welcome)+len(part.ChatKeys) > partSize {
			n.t.Error("a part is too large")
		}
		commit.Commit, commit.Welcome, commit.ChatKeys = commit.Commit+part.Commit, commit.Welcome+part.Welcome, commit.ChatKeys+part.ChatKeys
		commit.Refused = part.Refused
	}
	return commit
}

func (n *node) distribute(commit wire.E2EECommit, joiners ...*peer) {
	n.epoch++
	for _, p := range n.peers {
		if slices.Contains(joiners, p) {
			p.Handle(&wire.E2EEWelcome{Epoch: n.epoch, Welcome: commit.Welcome, ChatKeys: commit.ChatKeys})
		} else {
			p.Handle(&wire.E2EECommitted{Epoch: n.epoch, Commit: commit.Commit})
		}
	}
}

func (n *node) announce(policy wire.EncryptionPolicy, epoch int64, causes ...wire.FallbackCause) {
	n.broadcast(&wire.EncryptionChanged{Encryption: wire.EncryptionState{Policy: policy, Phase: wire.PhaseExecute, Epoch: epoch, Fallback: causes}})
}

func (n *node) wait(d time.Duration) {
	<-time.After(d)
	for _, p := range n.peers {
		p.Tick()
	}
}

// withMeeting runs a test on two members of a required meeting, in simulated time.
func withMeeting(t *testing.T, test func(t *testing.T, n *node, ann, ben *peer)) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{t: t}
		ann, ben := n.connect("ann", wire.EncryptionRequired), n.connect("ben", wire.EncryptionRequired)
		n.distribute(n.order(ann, true, ben), ben)
		n.announce(wire.EncryptionRequired, 1)
		test(t, n, ann, ben)
	})
}

func TestDowngradeIsRefused(t *testing.T) {
	withMeeting(t, func(t *testing.T, n *node, ann, ben *peer) {
		n.announce(wire.EncryptionPreferred, 1, wire.FallbackCause{Kind: wire.FallbackClient})
		ann.expectAlarms(AlarmDowngrade)
		ann.delivered = nil
		ann.Handle(&wire.ChatLine{ID: "c1", From: "ben", Text: "plaintext"})
		accepted, _, _ := NewDecryptor(ann.Session, Origin{}, nil).Decrypt(Input{Codec: frame.Opus, Data: []byte("audio"), Arrived: time.Now()})
		if bytes.Contains(ann.encrypt(), []byte("audio")) || accepted != nil || len(ann.delivered) > 0 {
			t.Error("plaintext is sent or accepted")
		}

		n.wait(alarmInterval)
		ben.Handle(&wire.E2EEExcluded{Reason: wire.ResetRestart})
		weak := n.order(n.connect("eve", wire.EncryptionPreferred), true, ben)
		ben.Handle(&wire.E2EEWelcome{Epoch: 2, Welcome: weak.Welcome})
		ben.expectAlarms(AlarmDowngrade, AlarmDowngrade)
		if ben.Status().Epoch != 1 {
			t.Error("entered a group without the required flag")
		}
	})
}

func TestRollbackIsRefused(t *testing.T) {
	withMeeting(t, func(t *testing.T, n *node, ann, ben *peer) {
		commit := n.order(ann, false)
		n.distribute(commit)
		n.announce(wire.EncryptionRequired, 2)
		ben.Handle(&wire.E2EECommitted{Epoch: 2, Commit: commit.Commit})
		ben.expectAlarms(AlarmRollback)
		n.announce(wire.EncryptionRequired, 1)
		ann.expectAlarms(AlarmRollback)
		if got := ann.media.Load().sendEpoch; got != 2 {
			t.Errorf("sends with epoch %d", got)
		}
	})
}

func TestKeysChangeWithoutTheNode(t *testing.T) {
	withMeeting(t, func(t *testing.T, n *node, ann, ben *peer) {
		old := [][]byte{ann.encrypt(), ann.encrypt()}
		n.distribute(n.order(ann, false))
		for i, want := range []error{nil, frame.ErrUnknownKey} {
			n.wait(keyRetention / 2)
			if _, _, err := ben.ring.Decrypt(frame.Opus, old[i]); !errors.Is(err, want) || ann.media.Load().sendEpoch != 2 {
				t.Errorf("step %d: %v; sends with epoch %d", i, err, ann.media.Load().sendEpoch)
			}
		}
	})
}

func TestLostRaceAndBadCommit(t *testing.T) {
	withMeeting(t, func(t *testing.T, n *node, ann, ben *peer) {
		n.order(ben, false)
		n.distribute(n.order(ann, false))
		if a, b := ann.Status(), ben.Status(); a.Epoch != 2 || a.Code != b.Code {
			t.Errorf("after a race: %+v and %+v", a, b)
		}
		ben.Handle(&wire.E2EECommitted{Epoch: 3, Commit: "AAAA"})
		if ben.expectAlarms(AlarmHandshake); len(takeSent[*wire.E2EEReset](ben)) != 1 {
			t.Error("no reset is requested")
		}
	})
}

func TestHiddenMember(t *testing.T) {
	withMeeting(t, func(t *testing.T, n *node, ann, ben *peer) {
		n.peers = []*peer{ben} // only Ben learns of the joiners
		eve, mallory := n.connect("eve", wire.EncryptionRequired), n.connect("mallory", wire.EncryptionRequired)
		if commit := n.order(ann, false, mallory); commit.Welcome != "" || !slices.Equal(commit.Refused, []string{"mallory"}) {
			t.Errorf("an applicant outside the roster: refused = %v", commit.Refused)
		}
		n.peers = []*peer{ann, ben, eve}
		n.distribute(n.order(ben, false, eve), eve)
		ann.expectAlarms(AlarmHidden, AlarmHidden)
		if _, err := ann.Seal(t.Context(), &wire.Chat{Text: "secret"}); !errors.Is(err, ErrNoKey) || ann.encrypt() != nil {
			t.Errorf("sends to a hidden member: %v", err)
		}
	})
}

func TestNoKeyIsExportedWhilePaused(t *testing.T) {
	withMeeting(t, func(t *testing.T, n *node, ann, _ *peer) {
		n.roster = n.roster[:1]
		ann.Handle(&wire.Left{Participant: "ben", Reason: wire.LeftLeave})
		n.wait(time.Minute)
		if _, _, err := ann.ExportKey(t.Context(), "data"); !ann.Status().Paused || !errors.Is(err, ErrNoKey) {
			t.Errorf("ExportKey: %v; status %+v", err, ann.Status())
		}
	})
}

// Such a member gets the keys of the earlier chat.
func TestMemberAddedUnderPolicyOffIsAKeyHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{t: t}
		ann := n.connect("ann", wire.EncryptionPreferred)
		n.distribute(n.order(ann, true))
		n.announce(wire.EncryptionOff, 1, wire.FallbackCause{Kind: wire.FallbackPolicy})
		if holders := ann.Status().KeyHolders; len(holders) != 0 {
			t.Errorf("key holders under the policy off: %+v", holders)
		}
		n.order(ann, false, n.connect("eve", wire.EncryptionPreferred))
		if holders := ann.Status().KeyHolders; !slices.ContainsFunc(holders, func(h KeyHolder) bool { return h.Participant == "eve" }) {
			t.Errorf("key holders after the Welcome: %+v", holders)
		}
	})
}

func TestConsentToRecordAdmitsNoOtherKind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{t: t, roster: []wire.Participant{{ID: "service"}}}
		ann := n.connect("ann", wire.EncryptionPreferred)
		ann.AllowConnector(true)
		for _, kind := range []string{"invented", "recorder"} {
			applicant := member{Credential: e2eeformat.Credential{Participant: "service", Connector: kind, AdmittedBy: "ann"}}
			if got := ann.checkApplicant(applicant); got != (kind == "recorder") {
				t.Errorf("kind %s: admitted = %t", kind, got)
			}
		}
	})
}

func TestCommitRemovesLeavesThatAreNotKept(t *testing.T) {
	withMeeting(t, func(t *testing.T, n *node, ann, _ *peer) {
		n.roster, n.peers = n.roster[:1], n.peers[:1]
		n.distribute(n.order(ann, false))
		if members := ann.Status().Members; len(members) != 1 {
			t.Errorf("members = %v", members)
		}
	})
}

func TestImpostorIsRefused(t *testing.T) {
	withMeeting(t, func(t *testing.T, n *node, ann, ben *peer) {
		// Ann keeps her signature key across a restart.
		n.broadcast(&wire.E2EEExcluded{Reason: wire.ResetRestart})
		n.distribute(n.order(ann, true, ben), ben)
		if status := ben.Status(); status.Epoch != 2 || status.Restarts != 1 {
			t.Errorf("after a restart: %+v", status)
		}
		ben.Handle(&wire.E2EEExcluded{Reason: wire.ResetRestart})
		forged := n.order(n.connect("ann", wire.EncryptionRequired), true, ben)
		ben.Handle(&wire.E2EEWelcome{Epoch: 3, Welcome: forged.Welcome})
		if ben.expectAlarms(AlarmImpostor); ben.Status().Epoch != 2 {
			t.Error("entered the impostor's group")
		}
	})
}

func TestPreferredMeetingTrustsNeitherFlagsNorPlaintext(t *testing.T) {
	n := &node{t: t}
	ann, eve := n.connect("ann", wire.EncryptionPreferred), n.connect("eve", wire.EncryptionRequired)
	n.distribute(n.order(eve, true, ann), ann)
	ann.delivered = nil
	ann.Handle(&wire.ChatLine{ID: "c1", From: "eve", Text: "plaintext without a fallback"})
	if status := ann.Status(); status.Pin != e2eeformat.PinNone || status.Epoch != 0 || len(ann.delivered) > 0 {
		t.Errorf("status %+v, %d events", status, len(ann.delivered))
	}
}

func TestBreakoutsDoNotExcuseDepartedMembers(t *testing.T) {
	var w rosterWatch
	now := time.Now()
	w.update([]wire.Participant{{ID: "moved"}, {ID: "left"}}, true, now)
	w.noteEvent(&wire.Left{Participant: "left", Reason: wire.LeftLeave}, now)
	w.update(nil, true, now)
	left, moved := e2eeformat.Credential{Participant: "left"}, e2eeformat.Credential{Participant: "moved"}
	if later := now.Add(2 * rosterGrace); w.locate(left, now) != Leaving || w.locate(left, later) != Unlisted || w.locate(moved, later) != Elsewhere {
		t.Error("only a participant that moved stays accounted for")
	}
}

func TestFlickeringBreakoutsDoNotRenewTheGrace(t *testing.T) {
	var w rosterWatch
	now := time.Now()
	w.update([]wire.Participant{{ID: "eve"}}, false, now)
	var got []Presence
	for range 5 {
		w.update(nil, true, now)
		w.update(nil, false, now.Add(10*time.Millisecond))
		now = now.Add(4 * time.Second)
		got = append(got, w.locate(e2eeformat.Credential{Participant: "eve"}, now))
	}
	if want := []Presence{Elsewhere, Elsewhere, Elsewhere, Unlisted, Unlisted}; !slices.Equal(got, want) {
		t.Errorf("presences = %v, want %v", got, want)
	}
}

func TestAFallbackStopsTheClockOfTheGrace(t *testing.T) {
	var w rosterWatch
	now := time.Now()
	w.update([]wire.Participant{{ID: "ben"}}, false, now)
	w.noteEvent(&wire.Left{Participant: "ben", Reason: wire.LeftLeave}, now)
	w.update(nil, false, now)
	w.noteSendMode(true, now.Add(5*time.Second))
	now = now.Add(time.Hour)
	w.noteSendMode(false, now)
	ben := e2eeformat.Credential{Participant: "ben"}
	got := []Presence{w.locate(ben, now.Add(10*time.Second)), w.locate(ben, now.Add(11*time.Second))}
	if want := []Presence{Leaving, Unlisted}; !slices.Equal(got, want) {
		t.Errorf("presences = %v, want %v", got, want)
	}
}

func TestForgedChat(t *testing.T) {
	withMeeting(t, func(t *testing.T, _ *node, ann, ben *peer) {
		request, err := ann.Seal(t.Context(), &wire.Chat{Text: "hello"})
		if err != nil {
			t.Fatal(err)
		}
		sealed := request.(*wire.Chat).Sealed
		ben.delivered = nil
		ben.Handle(&wire.ChatLine{ID: "c1", From: "ann", Name: "forged", Text: "forged", Sealed: sealed})
		ben.Handle(&wire.ChatLine{ID: "c2", From: "ann", Sealed: sealed})
		ben.Handle(&wire.ChatLine{ID: "c3", From: "ben", Sealed: sealed})
		ben.Handle(&wire.ChatLine{ID: "c4", From: "ann", Sealed: sealed[:len(sealed)-4]})
		ben.Handle(&wire.ChatEdited{ID: "c1", Sealed: sealed})
		ben.Handle(&wire.CaptionLine{From: "ann", Sealed: sealed})
		ben.expectAlarms(AlarmReplayed, AlarmMessage, AlarmMessage)
		if line := ben.delivered[0].(*wire.ChatLine); len(ben.delivered) != 1 || line.Text != "hello" || line.Name != "ann" {
			t.Errorf("%d events, the first %+v", len(ben.delivered), line)
		}
	})
}

func TestLargeWelcomeAndEarlyChat(t *testing.T) {
	withMeeting(t, func(t *testing.T, n *node, ann, _ *peer) {
		var joiners []*peer
		for i := range 16 {
			joiners = append(joiners, n.connect(fmt.Sprint(i, strings.Repeat("x", 1500)), wire.EncryptionRequired))
		}
		request, _ := ann.Seal(t.Context(), &wire.Chat{Text: "early"})
		line := &wire.ChatLine{ID: "c1", From: "ann", Sealed: request.(*wire.Chat).Sealed}
		joiners[0].Handle(line)
		n.distribute(n.order(ann, false, joiners...), joiners...)
		if joiners[0].Status().Code != ann.Status().Code || line.Text != "early" || !slices.Contains(joiners[0].delivered, wire.Event(line)) {
			t.Errorf("the joiner has %+v", line)
		}
	})
}

func TestOmittedChatKeysHideEarlierChat(t *testing.T) {
	for omit, want := range map[bool][]string{false: {"earlier", "later"}, true: {"later"}} {
		withMeeting(t, func(t *testing.T, n *node, ann, _ *peer) {
			sealLine := func(text string) *wire.ChatLine {
				return &wire.ChatLine{ID: text, From: "ann", Sealed: must(ann.Seal(t.Context(), &wire.Chat{Text: text})).(*wire.Chat).Sealed}
			}
			earlier, cem := sealLine("earlier"), n.connect("cem", wire.EncryptionRequired)
			n.omitChatKeys = omit
			commit := n.order(ann, false, cem)
			if (commit.ChatKeys == "") != omit {
				t.Errorf("omit %t: the commit has the chat keys %q", omit, commit.ChatKeys)
			}
			n.distribute(commit, cem)
			n.announce(wire.EncryptionRequired, 2)
			cem.expectAlarms()

			cem.Handle(earlier) // from a node that does not withhold it
			cem.Handle(sealLine("later"))
			var read []string
			for _, e := range cem.delivered {
				if line, ok := e.(*wire.ChatLine); ok {
					read = append(read, line.Text)
				}
			}
			if !slices.Equal(read, want) {
				t.Errorf("omit %t: the newcomer reads %q, want %q", omit, read, want)
			}
		})
	}
}

func TestMediaAlarms(t *testing.T) {
	for want, change := range map[AlarmKind]func(fresh, first []byte) []byte{
		AlarmTampered:      func(fresh, _ []byte) []byte { return append(fresh, 0) },
		AlarmReplayed:      func(_, first []byte) []byte { return first },
		AlarmUndecryptable: func(_, _ []byte) []byte { return []byte("\x70 unknown epoch, as long as a tag") },
		AlarmSwapped:       func(fresh, _ []byte) []byte { return fresh },
	} {
		withMeeting(t, func(t *testing.T, n *node, ann, ben *peer) {
			d, first := NewDecryptor(ben.Session, Origin{"cat", wire.Microphone}, func() bool { return true }), ann.encrypt()
			d.Decrypt(Input{Codec: frame.Opus, Data: first, Arrived: time.Now()})
			for i := 0; i < 400 && len(ben.alarms) == 0; i++ {
				n.wait(100 * time.Millisecond)
				data, origin, _ := d.Decrypt(Input{Codec: frame.Opus, Data: change(ann.encrypt(), first), Arrived: time.Now()})
				if (data != nil) != (want == AlarmSwapped) || data != nil && origin.Participant != "ann" || i == 0 && len(ben.alarms) > 0 {
					t.Fatalf("%s: frame %d = %q from %v, alarms %v", want, i, data, origin, ben.alarms)
				}
			}
			ben.expectAlarms(want)
		})
	}
}

func FuzzSealed(f *testing.F) {
	keys := chatKeys{1: make([]byte, e2eeformat.KeySize)}
	sealed, _ := keys.seal(1, "chat", map[string]any{"text": "hello"})
	f.Add(sealed)
	f.Fuzz(func(t *testing.T, sealed string) {
		if fields, _, err := keys.open("chat", sealed); err == nil && fields["text"] != "hello" {
			t.Errorf("opened %v", fields)
		}
	})
}
