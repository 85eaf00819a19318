package lifecycle

import (
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/directory"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	meetingPrefix = "webhooks/meeting/"
	reasonLost    = "lost"
	// lostLifetime is how long the record of a lost meeting suppresses its owner's delayed report.
	lostLifetime = 24 * time.Hour
)

// ReportMeetingStart sends meeting.started, after meeting.ended if the room's previous meeting had none.
func (r *Reporter) ReportMeetingStart(room, application string, at time.Time) {
	key, started := meetingPrefix+room, record{State: stateRunning, Since: store.Micros(at), Application: application}
	// The earlier timestamp keeps the order for receivers that sort events.
	r.sendIf("meeting.ended", at.Add(-time.Millisecond), eventData{Room: room, Reason: reasonLost, application: application}, key, func(_ *store.Tx, old record) (bool, error) {
		return old.State == stateRunning && old.Since < started.Since, nil
	})
	r.sendIf("meeting.started", at, eventData{Room: room, application: application}, key, func(tx *store.Tx, old record) (bool, error) {
		if old.State == stateRunning && old.Since > started.Since { // delayed past the next meeting's start
			return false, nil
		}
		return true, sharedstate.Put(tx, key, started, time.Time{})
	})
}

// ReportMeetingEnd sends meeting.ended, unless another node has since reported the meeting as lost.
func (r *Reporter) ReportMeetingEnd(room, application string, at time.Time) {
	key := meetingPrefix + room
	r.sendIf("meeting.ended", at, eventData{Room: room, application: application}, key, func(tx *store.Tx, old record) (bool, error) {
		if old.Since > store.Micros(at) {
			return false, nil
		}
		_, err := sharedstate.Delete(tx, key)
		return true, err
	})
}

func findLostMeetings(tx *store.Tx, d *directory.Directory) (lost []transition, err error) {
	rooms, err := sharedstate.ListPermanent(tx, meetingPrefix)
	if err != nil {
		return nil, err
	}
	for _, room := range rooms {
		if vacant, err := d.ConfirmVacant(tx, room); err != nil {
			return nil, err
		} else if !vacant {
			continue
		}
		t := transition{
			key: meetingPrefix + room, to: record{State: stateFailed}, lifetime: lostLifetime, polls: meetingPolls,
			kind: "meeting.ended", data: eventData{Room: room, Reason: reasonLost},
		}
		if t.from, err = readRecord(tx, t.key); err != nil {
			return nil, err
		}
		t.data.application = t.from.Application
		lost = append(lost, t)
	}
	return lost, nil
}
