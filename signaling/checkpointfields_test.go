package signaling

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	labmust "github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/signaling/apptoken"
	"github.com/sotto-edge/sotto/internal/signaling/credential"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/internal/poll"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// exportEveryField returns a checkpoint with all named fields. No real meeting has them all, so most are set directly.
func exportEveryField(p *nodePair) []byte {
	ann := p.encrypting("Ann", true)
	_, task := ann.requestLink()
	must[*wire.E2EECommitOK](ann, &wire.E2EECommit{Task: task.Task, Commit: "commit", ViewerKey: keyOfEpoch2})
	must[*wire.SetDoorOK](ann, &wire.SetDoor{Door: wire.Door{Lobby: true}})
	for _, name := range []string{"Colleague", "Guest"} {
		p.connect().ask(&wire.Knock{Version: 1, Token: p.joinToken(false), Name: name})
	}
	synctest.Wait()
	r := p.meeting().room
	sess := r.member(ann.join.Participant)
	r.mu.Lock()
	a, e, knocks := &r.admission, &r.encryption, r.lobby.queue.Knockers()
	r.speakers[mainRoom] = ann.join.Participant
	a.guard.origin, a.guard.allowed = roomOrigin{true, "example.org", "app"}, wire.Guard{Viewers: true}
	a.guard.approvals = map[string]time.Time{"holder": time.Now().Add(time.Minute)}
	a.policy.Colleagues, a.policy.History = wire.ColleaguesAdmit, wire.HistoryHidden
	a.owner.account, a.merge.cutOffRegion, a.merge.cutOffAtMs = "u_owner", "region", 1234
	r.lobby.queue.SetAccount(knocks[0].Knock, "u_colleague", "example.org", true)
	r.lobby.queue.MarkUnencrypted(knocks[1].Knock)
	c := credential.Credential{
		Lineages: [4]grant.Lineage{{Account: "u_ann", Device: "device", IssuedAt: 5}}, Links: 6, Subject: "subject",
		Admission: credential.Admission{Person: "person", User: "user", AtMs: 7, Region: "region", CutOff: true},
	}
	a.access.knocks[knocks[0].Knock] = c
	r.starter.set(Principal{Account: "u_ann", pass: Pass{ID: "pass"}, credential: c})
	r.chat.history = historyFilter{ann.join.Participant: 0, "poll": 1}
	long := poll.Entry{Author: "author", Sealed: strings.Repeat("x", 33000)} // two exceed one value
	r.chat.polls.set = poll.Set{{Entry: long, ID: "poll", Name: "Ann", Votes: []poll.Entry{long}}}
	sess.principal.application = &apptoken.Session{Application: "app", TokenID: "token", Permissions: wire.Permissions{Chat: true, ReadChat: true}}
	sess.principal.callMember, sess.principal.rejoinedWith, sess.resumeID = "member", "rejoin", 8
	sess.principal.resumption.supported, sess.principal.wrapsV2 = true, true
	sess.media.video.report = &wire.CallerVideo{Codecs: []string{"vp8"}, MaxPixels: 9}
	e.fallback.withheld[sess], e.fallback.deferred[sess] = true, []string{"t_1", "t_2"}
	e.fallback.cleanAt[sess] = time.Now().Add(group.CiphertextDrain / 2)
	e.connector = newConnector(r, ConnectorAssignment{Room: r.id, Participant: "p_connector", Sponsor: ann.join.Participant})
	e.connector.proof = connectorProof{kept: true, text: "proof"}
	r.mu.Unlock()
	defer func() { // nothing runs this connector
		r.mu.Lock()
		defer r.mu.Unlock()
		e.connector = nil
	}()
	must[*wire.ChatOK](ann, &wire.Chat{Sealed: "sealed", Archivable: true})
	return p.export(sfu.Copy).Expose()
}

// rewriteCheckpoint restores a room, and returns its fields and its encoded state before anything has run in it.
func rewriteCheckpoint(t *testing.T, e envelope) (fields []string, state []byte) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		st := labmust.Get(readRoomState(e.state, e.version, time.Now()))(t)
		r := newRestoration(p.svc, e.room, st, nil).room
		p.svc.rooms[r.id] = r
		defer r.meeting.Abandon()
		fields = dumpRoom(r, 0)
		r.mu.Lock()
		defer r.mu.Unlock()
		group.Resume(r.encryption.group, &r.encryption, -groupExtension, func(string) bool { return true })
		var err error
		state, _, err = writeRoomState(r, 0, time.Now())
		labmust.Succeed(t, err)
	})
	return fields, state
}

// The golden files are exportEveryField as release d8ad9129 wrote and restored it. They never change.
func TestReleasedFieldsKeepTheirBytes(t *testing.T) {
	if *updateCheckpoint {
		var b []byte
		inBubble(t, nil, func(_ *testing.T, p *nodePair) { b = exportEveryField(p) })
		fields, _ := rewriteCheckpoint(t, labmust.Get(readEnvelope(b))(t))
		labmust.Succeed(t, os.WriteFile("testdata/checkpoint-fields.bin", b, 0o644))
		labmust.Succeed(t, os.WriteFile("testdata/checkpoint-fields.txt", []byte(strings.Join(fields, "\n")+"\n"), 0o644))
	}
	e := labmust.Get(readEnvelope(readTestdata(t, "checkpoint-fields.bin")))(t)
	fields, state := rewriteCheckpoint(t, e)
	for line := range strings.Lines(string(readTestdata(t, "checkpoint-fields.txt"))) {
		if !slices.Contains(fields, strings.TrimSuffix(line, "\n")) {
			t.Errorf("lost %.200s", line)
		}
	}
	if !bytes.Equal(e.state, state) {
		t.Errorf("the bytes have changed:\n%s", cmp.Diff(e.state, state))
	}
}

func readTestdata(t testing.TB, name string) []byte {
	t.Helper()
	return labmust.Get(os.ReadFile("testdata/" + name))(t)
}
