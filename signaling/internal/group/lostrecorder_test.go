package group

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// loseRecorder returns a group whose recorder, which Bob sponsors, is lost, and its last epoch.
func loseRecorder(t *testing.T) (*rig, int64) {
	r := newRig(t, wire.EncryptionPreferred, "ann", "bob")
	r.admitConnector("bob")
	ResetConnector(r.Group, "rec")
	r.log, r.inbox["rec"] = nil, nil
	r.Advance(r.now)
	r.run(time.Minute)
	r.wantTasks()
	return r, r.State().Epoch
}

func TestSendersUseNoEpochWithoutTheRecorder(t *testing.T) {
	r, last := loseRecorder(t)
	r.silent["bob"] = true
	r.offerKey("rec")
	r.run(20 * time.Second)
	r.silent["bob"] = false
	r.run(time.Second)
	r.wantTasks("bob: -rec", "bob: +rec")
	for _, event := range r.inbox["rec"] {
		if e, ok := event.(*wire.EncryptionChanged); ok && e.Encryption.Epoch != last+2 {
			t.Errorf("senders went from epoch %d to %d", last, e.Encryption.Epoch)
		}
	}
	if !r.SendersReached(last + 2) {
		t.Errorf("state %+v", r.State())
	}
}

func TestSendersDoNotWaitForASponsorThatStalls(t *testing.T) {
	r, last := loseRecorder(t)
	r.silent["bob"] = true
	r.offerKey("rec")
	r.handle("bob", r.task("bob"))
	if r.run(2 * commitTimeout); !r.SendersReached(last + 1) {
		t.Errorf("state %+v", r.State())
	}
}

func TestOneCommitReplacesTheRecorder(t *testing.T) {
	r, _ := loseRecorder(t)
	r.ReplaceRecorder("rec", "next")
	r.offerKey("next")
	r.run(time.Minute)
	r.wantTasks("bob: -rec +next")
}

func TestLostRecorderDelaysNoRemoval(t *testing.T) {
	for leaver, task := range map[string]string{"ann": "bob: -rec -ann", "rec": "ann: -rec"} {
		r, last := loseRecorder(t)
		r.Leave(leaver, r.now)
		r.run(time.Second)
		if r.wantTasks(task); !r.SendersReached(last + 1) {
			t.Errorf("after %s left: %+v", leaver, r.State())
		}
	}
}
