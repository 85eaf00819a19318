package e2ee

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/perc/mls"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const victimID = "victim"

// A listener is an MLS member in the node's service. It keeps every key that it gets.
type listener struct {
	credential e2eeformat.Credential
	applicant  *mls.Applicant
	epoch      *mls.Epoch
	ring       frame.KeyRing
	chatKeys   chatKeys
}

// A hostileNode sends arbitrary messages to one Session, whose Owner it also is.
type hostileNode struct {
	t       *testing.T
	random  *rand.Rand
	victim  *Session
	pin     e2eeformat.Pin
	covered map[string]int

	roster                 []wire.Participant
	breakoutsOpen          bool
	history                []wire.Event
	listeners              []*listener
	group                  []*listener // in the victim's current epoch
	keyPackage             string      // the victim's latest
	commit                 wire.E2EECommit
	asksConsent, hasAgreed bool
	status                 Status // as the application was last told
}

func (n *hostileNode) Deliver(wire.Event) {}
func (n *hostileNode) ReportAlarm(Alarm)  {}
func (n *hostileNode) ViewRoster(view func([]wire.Participant, bool)) {
	view(n.roster, n.breakoutsOpen)
}

func (n *hostileNode) ReportStatus(s Status) {
	n.status, n.hasAgreed = s, n.hasAgreed && s.Mode == Fallback // an agreement ends with its fallback
}

// agree is the application's answer, if it is being asked.
func (n *hostileNode) agree() {
	n.hasAgreed = n.hasAgreed || n.status.AwaitsConsent
	n.victim.Plaintext.Agree()
}

func (n *hostileNode) Send(r wire.Request) {
	switch r := r.(type) {
	case *wire.E2EEKey:
		n.keyPackage, n.group = r.KeyPackage, nil
	case *wire.E2EECommit:
		n.commit = *r
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (n *hostileNode) happens(percent int) bool { return n.random.IntN(100) < percent }

func pick[T any](n *hostileNode, values ...T) T { return values[n.random.IntN(len(values))] }

func (n *hostileNode) send(e wire.Event) {
	n.history = append(n.history, e)
	n.victim.Handle(e)
}

func (n *hostileNode) list(id string) {
	entry := wire.Participant{ID: id, Name: pick(n, id, "", victimID), Broadcast: n.happens(3)}
	if n.happens(3) {
		entry.Connector = "recorder"
	}
	n.roster = append(n.roster, entry)
	n.send(&wire.Joined{Participant: entry})
}

func (n *hostileNode) newListener(sponsor string) *listener {
	l := &listener{credential: e2eeformat.Credential{Participant: fmt.Sprint("p", len(n.listeners))}, chatKeys: chatKeys{}}
	if sponsor != "" && n.happens(20) {
		l.credential.Connector, l.credential.AdmittedBy = pick(n, "recorder", wire.ConnectorTelephone, "invented"), sponsor
	}
	l.applicant = must(mls.NewApplicant(mls.Config{Suite: mls.X25519, Credential: func([]byte) ([]byte, error) { return l.credential.Encode() }}))
	n.listeners = append(n.listeners, l)
	if n.happens(90) {
		n.list(l.credential.Participant)
	}
	return l
}

func (l *listener) enter(number int64, e *mls.Epoch) {
	l.epoch = e
	l.chatKeys.add(uint32(number), must(e.Export(e2eeformat.LabelChat, nil, e2eeformat.KeySize)))
	senders := map[uint32]string{}
	for _, m := range e.Members() {
		senders[m.Leaf] = must(e2eeformat.ParseCredential(m.Credential)).Participant
	}
	baseKey := must(e.Export(e2eeformat.LabelSFrame, nil, e2eeformat.KeySize))
	if err := l.ring.AddEpoch(frame.Epoch{Number: uint64(number), BaseKey: baseKey, OwnLeaf: e.OwnLeaf(), Senders: senders}); err != nil {
		panic(err)
	}
}

// follow takes the group to the epoch that the victim has entered by a commit.
func (n *hostileNode) follow(commit []byte, entered ...*listener) {
	for _, l := range n.group {
		if next, _, err := l.epoch.Process(commit); err == nil && !slices.Contains(entered, l) {
			l.enter(n.status.Epoch, next)
			entered = append(entered, l)
		}
	}
	n.group = entered
}

// orderCommit has the victim commit, and may give the Welcome to the joiner without accepting the commit.
func (n *hostileNode) orderCommit() {
	joiner, number := n.newListener(victimID), n.status.Epoch+1
	task := &wire.E2EETask{Epoch: number, Create: n.status.Code == ""}
	task.Add = []wire.E2EEAdd{{Participant: joiner.credential.Participant, KeyPackage: base64url.EncodeToString(joiner.applicant.KeyPackage())}}
	for _, l := range n.group {
		if n.happens(60) {
			task.Keep = append(task.Keep, l.credential.Participant)
		}
	}
	n.commit = wire.E2EECommit{}
	n.send(task)
	var joined []*listener
	if n.commit.Welcome != "" {
		joined = append(joined, joiner)
		joiner.enter(number, must(joiner.applicant.Join(must(base64url.DecodeString(n.commit.Welcome)))))
		if err := joiner.chatKeys.unwrap(&epoch{Epoch: joiner.epoch, number: number}, n.commit.ChatKeys); err != nil {
			n.t.Fatal(err)
		}
	}
	if n.happens(70) {
		if n.send(&wire.E2EECommitted{Epoch: number, Commit: n.commit.Commit}); n.status.Epoch == number {
			n.follow(must(base64url.DecodeString(n.commit.Commit)), joined...)
		}
	}
}

// commitAsMember has a listener add another one, and remove some.
func (n *hostileNode) commitAsMember() {
	if len(n.group) == 0 {
		return
	}
	committer, number := pick(n, n.group...), n.status.Epoch+1
	var removed []uint32
	for _, l := range n.group {
		if l != committer && n.happens(40) {
			removed = append(removed, l.epoch.OwnLeaf())
		}
	}
	joiner := n.newListener(committer.credential.Participant)
	pending := must(committer.epoch.Commit(removed, [][]byte{joiner.applicant.KeyPackage()}))
	if n.send(&wire.E2EECommitted{Epoch: number, Commit: base64url.EncodeToString(pending.Message)}); n.status.Epoch == number {
		committer.enter(number, pending.Next)
		joiner.enter(number, must(joiner.applicant.Join(pending.Welcome)))
		n.follow(pending.Message, committer, joiner)
	}
}

// restartGroup excludes the victim, and may welcome it to a group of the node's own.
func (n *hostileNode) restartGroup() {
	if n.send(&wire.E2EEExcluded{Reason: wire.ResetRestart}); n.happens(40) {
		return
	}
	creator, number := n.newListener(""), n.status.Epoch+pick[int64](n, 1, 1, 2)
	group := must(creator.applicant.CreateGroup(e2eeformat.NewGroupID(e2eeformat.GroupSettings{Room: "room", Pin: n.status.Pin, EpochOffset: uint32(number - 1)})))
	pending := must(group.Commit(nil, [][]byte{must(base64url.DecodeString(n.keyPackage))}))
	if n.send(&wire.E2EEWelcome{Epoch: number, Welcome: base64url.EncodeToString(pending.Welcome)}); n.status.Epoch == number {
		creator.enter(number, pending.Next)
		n.group = []*listener{creator}
	}
}

func (n *hostileNode) changeRoster() {
	id := victimID
	if len(n.listeners) > 0 && n.happens(97) {
		id = pick(n, n.listeners[max(0, len(n.listeners)-4):]...).credential.Participant
	}
	switch n.random.IntN(5) {
	case 0:
		n.list(id)
	case 1:
		n.breakoutsOpen = !n.breakoutsOpen
		n.send(&wire.Breakouts{})
	case 2:
		n.roster = []wire.Participant{{ID: victimID}}
		n.send(&wire.Moved{Roster: n.roster})
	default:
		n.roster = slices.DeleteFunc(n.roster, func(p wire.Participant) bool { return p.ID == id })
		n.send(&wire.Left{Participant: id, Reason: pick(n, wire.LeftMoved, wire.LeftLeave)})
	}
}

func (n *hostileNode) announceState() {
	state := wire.EncryptionState{
		Policy: pick(n, wire.EncryptionPreferred, wire.EncryptionOff), Phase: pick(n, wire.PhaseExecute, wire.PhaseExecute, wire.PhasePrepare),
		Epoch: n.status.Epoch + pick[int64](n, 0, 0, 0, -1, 1),
	}
	if n.happens(25) {
		state.Fallback = []wire.FallbackCause{{Kind: pick(n, wire.FallbackPolicy, wire.FallbackClient)}}
	}
	n.send(&wire.EncryptionChanged{Encryption: state})
}

func (n *hostileNode) replayEvent() {
	if len(n.history) == 0 {
		return
	}
	// A commit would be refused as a rollback, or leave the listeners behind.
	if e := pick(n, n.history...); e.Kind() != (&wire.E2EECommitted{}).Kind() {
		n.send(e)
	}
}

func (n *hostileNode) passTime() {
	<-time.After(pick(n, time.Second, 6*time.Second, 16*time.Second))
	n.victim.Tick()
}

// checkInvariants has the victim send a frame and a message, which every listener tries to decrypt.
func (n *hostileNode) checkInvariants(step int) {
	secret := []byte("a secret of the victim")
	media := must(NewEncryptor(n.victim, wire.Microphone).Encrypt(frame.Opus, secret))
	noWait, cancel := context.WithCancel(n.t.Context())
	cancel()
	chat := &wire.Chat{}
	if request, err := n.victim.Seal(noWait, &wire.Chat{Text: string(secret)}); err == nil {
		chat = request.(*wire.Chat)
	}
	if bytes.Contains(media, secret) || chat.Text != "" {
		n.covered["plaintext"]++
		if n.pin != e2eeformat.PinNone || n.status.Mode != Fallback || n.asksConsent && !n.hasAgreed {
			n.t.Fatalf("step %d: plaintext is sent under pin %d in mode %s; agreed: %t", step, n.pin, n.status.Mode, n.hasAgreed)
		}
	}
	for _, l := range n.listeners {
		_, _, mediaErr := l.ring.Decrypt(frame.Opus, slices.Clone(media))
		if _, _, chatErr := l.chatKeys.open("chat", chat.Sealed); mediaErr != nil && chatErr != nil {
			continue
		}
		i := slices.IndexFunc(n.status.KeyHolders, func(h KeyHolder) bool { return h.Participant == l.credential.Participant })
		if i < 0 || n.status.KeyHolders[i].Connector != l.credential.Connector || n.status.KeyHolders[i].Presence == Unlisted {
			n.t.Fatalf("step %d: %+v decrypts, and the key holders are %+v", step, l.credential, n.status.KeyHolders)
		}
		n.covered[string(n.status.KeyHolders[i].Presence)]++
		if !slices.Contains(n.group, l) {
			n.covered["outside the current epoch"]++
		}
	}
}

// Whoever can decrypt what a client sends is among its key holders. It sends plaintext only if the
// application has chosen E2EEPreferred and has been told of the fallback, and has agreed if it must consent.
// Row ME8.
func TestInvariantsUnderArbitraryNodeMessages(t *testing.T) {
	suite.SkipIfShort(t)
	covered := map[string]int{}
	for seed := range uint64(40) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := &hostileNode{t: t, random: rand.New(rand.NewPCG(seed, 0)), covered: covered, roster: []wire.Participant{{ID: victimID}}}
				n.pin = pick(n, e2eeformat.PinNone, e2eeformat.PinNone, e2eeformat.PinRequired, e2eeformat.PinZeroTrust)
				n.victim = NewSession(n, n.pin)
				if n.asksConsent = n.happens(50); n.asksConsent {
					n.victim.Plaintext.Require()
				}
				n.victim.Start(&wire.JoinOK{Room: "room", Participant: victimID, Encryption: wire.EncryptionState{Policy: wire.EncryptionPreferred}})
				for step := range 60 {
					pick(n, n.changeRoster, n.changeRoster, n.announceState, n.announceState, n.orderCommit, n.orderCommit,
						n.commitAsMember, n.restartGroup, n.replayEvent, n.passTime, n.agree)()
					n.checkInvariants(step)
				}
			})
		})
	}
	for _, situation := range []string{"plaintext", string(Here), string(Elsewhere), string(Leaving), "outside the current epoch"} {
		if covered[situation] < 20 && !t.Failed() {
			t.Errorf("%q occurred only %d times: %v", situation, covered[situation], covered)
		}
	}
}
