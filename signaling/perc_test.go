package signaling

import (
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func (w *world) percJoin(resource string, host bool) *wire.Join {
	return &wire.Join{Version: 1, Token: w.joinToken(host), Name: "Ann", PERC: resource}
}

func TestPERCMeetingAdmitsOnlyItsKind(t *testing.T) {
	w := newWorld(t, nil)
	w.connect().refused(wire.Forbidden, w.percJoin("r1", false))
	ann, bob := w.connect(), w.connect()
	must[*wire.JoinOK](ann, w.percJoin("r1", true))
	if ok := must[*wire.JoinOK](bob, w.percJoin("r1", false)); !ok.PERC || ok.Encryption.Epoch != 0 {
		t.Errorf("%+v", ok)
	}

	browser, both := w.percJoin("", true), w.percJoin("r1", true)
	browser.E2EE, both.E2EE = wire.E2EEVersion, wire.E2EEVersion
	w.connect().refused(wire.Conflict, browser)
	w.connect().refused(wire.BadRequest, both)
	w.connect().refused(wire.Conflict, w.percJoin("", true))
	w.connect().refused(wire.Conflict, w.percJoin("r2", true))
	ann.refused(wire.Conflict, &wire.SetEncryption{Policy: wire.EncryptionRequired})
	stream := StreamRequest{Room: w.room, Caller: Caller{Loopback: true}}
	_, _, whip := w.svc.Ingest(t.Context(), stream)
	_, _, whep := w.svc.Watch(t.Context(), stream)
	recording := w.svc.room(w.room).encryption.startRecording(t.Context(), roomgate.NoOperation, func() error { return nil })
	for _, err := range []error{whip, whep, recording} {
		if !errors.Is(err, &wire.Error{Code: wire.Conflict}) {
			t.Errorf("a consumer of plaintext: %v", err)
		}
	}

	must[*wire.LeaveOK](ann, &wire.Leave{})
	must[*wire.LeaveOK](bob, &wire.Leave{})
	if w.encrypting("Cat", false).join.PERC {
		t.Error("the room's next meeting is a PERC meeting")
	}
	w.connect().refused(wire.Conflict, w.percJoin("r1", true))
}

func TestPERCNeedsThePolicyPreferred(t *testing.T) {
	for _, level := range []wire.EncryptionPolicy{wire.EncryptionOff, wire.EncryptionRequired} {
		w := newWorld(t, nil)
		if err := (Encryption{w.svc}).SetPolicy(t.Context(), w.room, EncryptionPolicy{Level: level}); err != nil {
			t.Fatal(err)
		}
		w.connect().refused(wire.Forbidden, w.percJoin("r1", true))
	}
}
