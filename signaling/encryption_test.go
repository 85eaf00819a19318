package signaling

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// encrypting joins with support for end-to-end encryption.
func (w *world) encrypting(name string, host bool) *client {
	w.t.Helper()
	c := w.connect()
	c.join = must[*wire.JoinOK](c, &wire.Join{Version: 1, Token: w.joinToken(host), Name: name, E2EE: wire.E2EEVersion})
	return c
}

// acknowledge answers the next encryption event and returns its state.
func (c *client) acknowledge() wire.EncryptionState {
	c.w.t.Helper()
	state := see[*wire.EncryptionChanged](c).Encryption
	must[*wire.E2EEReadyOK](c, &wire.E2EEReady{Step: state.Step})
	return state
}

func (c *client) createGroup() {
	c.w.t.Helper()
	must[*wire.E2EEKeyOK](c, &wire.E2EEKey{KeyPackage: "k"})
	must[*wire.E2EECommitOK](c, &wire.E2EECommit{Task: see[*wire.E2EETask](c).Task, Commit: "c"})
	c.acknowledge()
	c.acknowledge()
}

func TestReadyAcknowledgesEarlierEvents(t *testing.T) {
	w := newWorld(t, nil)
	ann := w.encrypting("Ann", true)
	must[*wire.E2EEKeyOK](ann, &wire.E2EEKey{KeyPackage: "k"})
	must[*wire.E2EECommitOK](ann, &wire.E2EECommit{Task: see[*wire.E2EETask](ann).Task, Commit: "c"})
	executeSeq := ann.seq // the first member gets both steps at once
	ann.acknowledge()
	ann = ann.resume(executeSeq - 1)
	if s := ann.acknowledge(); s.Phase != wire.PhaseExecute {
		t.Errorf("replayed %+v", s)
	}
	w.connect().refused(wire.SessionGone, ann.resumption(executeSeq-1))
}

func TestPlaintextClientWaitsForTheFallback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		ann := w.encrypting("Ann", true)
		ann.createGroup()
		must[*wire.ChatOK](ann, &wire.Chat{Sealed: "ciphertext"})

		joined := make(chan *client, 1)
		go func() { joined <- w.member("Old", false) }()
		for _, phase := range []wire.EncryptionPhase{wire.PhasePrepare, wire.PhaseExecute} {
			time.Sleep(time.Second)
			if len(joined) > 0 {
				t.Fatalf("joined before the step %s was acknowledged", phase)
			}
			if s := ann.acknowledge(); s.Phase != phase || s.Fallback[0] != (wire.FallbackCause{Kind: wire.FallbackClient, Name: "Old"}) {
				t.Fatalf("%+v", s)
			}
		}
		old := <-joined
		must[*wire.ChatOK](ann, &wire.Chat{Sealed: "in-flight"})
		unseen[*wire.ChatLine](old)
		unseen[*wire.EncryptionChanged](old)
		must[*wire.ChatOK](old, &wire.Chat{Text: "plain"})
		if all, plain := must[*wire.HistoryOK](ann, &wire.History{}), must[*wire.HistoryOK](old, &wire.History{}); len(all.Lines) != 3 || len(plain.Lines) != 1 {
			t.Errorf("histories %+v and %+v", all.Lines, plain.Lines)
		}
		old.refused(wire.Conflict, &wire.Chat{Sealed: "x"})
		old.refused(wire.Conflict, &wire.E2EEKey{KeyPackage: "k"})
		ann.refused(wire.BadRequest, &wire.Chat{Text: "both", Sealed: "x"})
		ann.refused(wire.BadRequest, &wire.Chat{Sealed: "<"})
		ann.refused(wire.Conflict, &wire.SetEncryption{Policy: wire.EncryptionRequired})

		must[*wire.LeaveOK](old, &wire.Leave{})
		ann.acknowledge()
		if s := ann.acknowledge(); s.Phase != wire.PhaseExecute || len(s.Fallback) > 0 || s.Epoch != 1 {
			t.Errorf("after the client left: %+v", s)
		}
		if st := w.svc.Stats(); st.Fallbacks != 1 || st.Commits != 1 {
			t.Errorf("%+v", st)
		}
	})
}

func TestRequiredRefusesPlaintextAndOutlivesTheMeeting(t *testing.T) {
	w := newWorld(t, nil)
	ann, bob := w.encrypting("Ann", true), w.encrypting("Bob", false)
	required := &wire.SetEncryption{Policy: wire.EncryptionRequired}
	bob.refused(wire.Forbidden, required)
	must[*wire.SetEncryptionOK](ann, required)
	if s := see[*wire.EncryptionChanged](bob).Encryption; s.Policy != wire.EncryptionRequired {
		t.Errorf("%+v", s)
	}
	bob.refused(wire.Forbidden, &wire.Chat{Text: "plain"})
	must[*wire.LeaveOK](ann, &wire.Leave{})
	must[*wire.LeaveOK](bob, &wire.Leave{})

	w.connect().refused(wire.Forbidden, &wire.Join{Version: 1, Token: w.joinToken(false), Name: "Old"})
	stream := StreamRequest{Room: w.room, Caller: Caller{Loopback: true}}
	_, _, whip := w.svc.Ingest(t.Context(), stream)
	_, _, whep := w.svc.Watch(t.Context(), stream)
	for _, err := range []error{whip, whep} {
		if !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
			t.Errorf("stream: %v", err)
		}
	}
	w.encrypting("Ann", true).refused(wire.Forbidden, &wire.SetEncryption{Policy: wire.EncryptionOff})
}

func TestDisconnectedCommitterIsPassedOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		ann := w.encrypting("Ann", true)
		ann.createGroup()
		ann.disconnect()
		bob := w.encrypting("Bob", false)
		must[*wire.E2EEKeyOK](bob, &wire.E2EEKey{KeyPackage: "k"})
		unseen[*wire.E2EETask](bob)
		time.Sleep(11 * time.Second)
		if task := see[*wire.E2EETask](bob); !task.Create || task.Epoch != 2 {
			t.Errorf("%+v", task)
		}
		if reset := see[*wire.E2EEExcluded](ann.resume(ann.seq)); reset.Reason != wire.ResetRestart {
			t.Errorf("%+v", reset)
		}
	})
}
