package signaling

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestEmptyMeetingEndsAfterItsGrace(t *testing.T) {
	for grace, leave := range map[time.Duration]func(*client){
		reloadGrace: func(c *client) { must[*wire.LeaveOK](c, &wire.Leave{}) },
		outageGrace: func(c *client) { c.disconnect(); time.Sleep(c.w.svc.cfg.ResumeWindow) },
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, nil)
			host := w.member("Host", true)
			host.setDoor(false, true)
			time.Sleep(time.Hour)
			leave(host)
			time.Sleep(grace - time.Second)
			host = w.member2(host.join.Pass)
			leave(host)
			time.Sleep(grace + time.Second)
			w.connect().refused(wire.RoomLocked, &wire.Join{Version: 1, Token: w.joinToken(false), Name: "x", Pass: host.join.Pass})
		})
	}
}

func TestMeetingOfACrashedServerEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stored := meetingRecord{lastEpoch: 1}
		stored.enterPhase(meetingRunning, outageGrace)
		before := credential.Meeting{Epoch: stored.lastEpoch}
		time.Sleep(outageGrace)
		issuer := stored
		issuer.expire()
		time.Sleep(time.Hour)
		if stored.expire(); stored.includes(before) || !stored.includes(credential.Meeting{Epoch: issuer.lastEpoch}) {
			t.Errorf("the next meeting has %+v, and the issuer of a token for it had %+v", stored, issuer)
		}
	})
}

func TestOperatorsViewerTokenPassesOneLobby(t *testing.T) {
	w := newWorld(t, nil)
	text, _, err := IssueStreamToken(t.Context(), w.svc, Caller{}, w.room, true, "", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	for _, meeting := range []struct {
		lobby bool
		want  wire.Code
	}{{true, ""}, {true, wire.Forbidden}, {false, ""}} {
		host := w.member("Host", true)
		host.setDoor(meeting.lobby, false)
		if _, err := w.stream(sfu.RecvOnly, func(r *StreamRequest) { r.Caller = Caller{Bearer: text} }); code(err) != meeting.want {
			t.Errorf("%+v: %v", meeting, err)
		}
		must[*wire.EndMeetingOK](host, &wire.EndMeeting{})
	}
}
