package signaling

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/internal/broadcast"
	"github.com/sotto-edge/sotto/signaling/internal/poll"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// RecordingHolder lets a recording wait for a meeting's last participant to return. NodeMedia implements it.
type RecordingHolder interface {
	// HoldRecording sets whether a recording continues while its conference has no endpoints.
	HoldRecording(ctx context.Context, conference string, held bool) error
}

// recordingEndWait bounds the wait of a new meeting's host for the previous meeting's recording to end.
const recordingEndWait = 2 * time.Second

var vacancyFields = []checkpointField{
	declareRoomField("vacancy", omitZero(asJSON[vacancyState]()), func(r *room) *vacancyState { return &r.vacancy.state }),
}

// roomVacancy keeps a meeting's recording, chat and polls for reloadGrace after its last participant has left.
// They continue if one of its participants returns with a rejoin token. Newcomers may enter meanwhile, but see
// neither the chat nor the polls, and do not keep them.
type roomVacancy struct {
	room  *room
	state vacancyState // guarded by the room's lock; zero: nobody is awaited

	applying       sync.Mutex  // guards the fields below; taken before the room's lock
	timer          *time.Timer // not nil while the vacancy has a reference to the room
	holdsRecording bool
}

// vacancyState is in checkpoints.
type vacancyState struct {
	UntilMs   int64 `json:"u"`
	Serial    int64 `json:"n"`           // of the meeting's last rejoin token
	Position  int64 `json:"p"`           // in the chat log, at the departure
	Left      bool  `json:"l,omitempty"` // otherwise the meeting was interrupted
	Recording bool  `json:"r,omitempty"`
}

func (s vacancyState) isOpen() bool { return s.UntilMs != 0 }

// noteEmpty follows the departure of the last participant. The room's lock is held, and apply must follow.
func (v *roomVacancy) noteEmpty(last *Session) {
	c := v.room.encryption.connector
	// Only the host that has admitted a connector can bring it into the next MLS group.
	v.open(v.room.recording.Active && (c == nil || c.Sponsor == string(last.participant) && last.principal.resumesRecording))
}

// open begins to wait, if the meeting has anything to lose. The room's lock is held.
func (v *roomVacancy) open(recording bool) {
	r, c := v.room, v.room.encryption.connector
	if v.state.isOpen() || r.closed || !recording && r.chat.log.IsEmpty() && len(r.chat.polls.set) == 0 {
		return
	}
	v.state = vacancyState{
		UntilMs: time.Now().Add(reloadGrace).UnixMilli(), Serial: r.admission.successions.takeSerial(), Position: r.chat.log.MarkPosition(),
		Left: r.admission.access.meeting.phase == meetingLeft, Recording: recording,
	}
	if recording && c != nil {
		c.awaitReturn(v.state.UntilMs)
	}
	r.chat.whiteboards.deleteLogs() // its tab has a copy, and newcomers must not see them
}

// noteArrival continues the meeting for a participant who returns, and hides it from a newcomer. The room's lock is held.
func (v *roomVacancy) noteArrival(sess *Session) {
	r, p := v.room, &sess.principal
	switch returns := p.rejoined && p.presentedSerial < v.state.Serial; {
	case !v.state.isOpen():
	case returns || !v.state.Left && (p.Role == wire.RoleHost || sess.direct || p.isIngest()): // an encoder has no rejoin token
		v.state = vacancyState{}
		if c := r.encryption.connector; c != nil {
			c.noteReturn()
		}
		r.svc.work.Go(v.apply)
	default:
		r.chat.history.hideBefore(sess, v.state.Position)
	}
}

// yieldTo ends the meeting that everyone has left, before a host starts the next one. It takes the room's lock.
func (v *roomVacancy) yieldTo(ctx context.Context, p Principal) {
	r := v.room
	r.mu.Lock()
	if !v.state.Left || p.Role != wire.RoleHost || p.rejoined {
		r.mu.Unlock()
		return
	}
	recorded := v.discard()
	if r.people() == 0 {
		r.breakouts.setTimer(0)
		r.breakouts.set.CloseAll()
		r.metadata = ""
		if r.broadcast.audience == nil {
			r.admission.guard.allowed = wire.Guard{}
			r.broadcast.state = broadcast.State{}
		}
	}
	r.mu.Unlock()
	if v.apply(); !recorded {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, recordingEndWait)
	defer cancel()
	_ = r.svc.stopRecording(ctx, r.id, "") // it has ended already, unless somebody else is there
	for v.isRecorded() && run.Sleep(ctx, 5*time.Millisecond) {
	}
}

// isRecorded takes the room's lock.
func (v *roomVacancy) isRecorded() bool {
	v.room.mu.Lock()
	defer v.room.mu.Unlock()
	return v.room.recording.Active || v.room.encryption.connector != nil
}

// expire ends the wait. It takes the room's lock.
func (v *roomVacancy) expire() {
	r := v.room
	r.mu.Lock()
	var stops bool
	if v.state.isOpen() && time.Now().UnixMilli() >= v.state.UntilMs && !r.departed.Load() {
		stops = v.discard() && r.people() > 0
		if r.people() == 0 {
			v.open(false) // for what newcomers have written, who have left too
		}
	}
	r.mu.Unlock()
	r.output.requestCheckpoint()
	if v.apply(); stops {
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()
		_ = r.svc.stopRecording(ctx, r.id, "") // fails if it has ended meanwhile
	}
}

// discard deletes what the vacancy has kept, and reports whether that includes a recording. The room's lock is held.
func (v *roomVacancy) discard() (recorded bool) {
	c, s := &v.room.chat, v.state
	c.log.DeleteBefore(s.Position)
	c.polls.set = slices.DeleteFunc(c.polls.set, func(p poll.Poll) bool { return c.history[p.ID] < s.Position })
	v.state = vacancyState{}
	return s.Recording
}

// apply gives the vacancy a reference to the room and a hold on the recording, or takes them away. It takes the
// room's lock, and is called before the last endpoint is closed.
func (v *roomVacancy) apply() {
	r := v.room
	v.applying.Lock()
	defer v.applying.Unlock()
	r.mu.Lock()
	if r.closed || r.departed.Load() || r.svc.stopped.Load() {
		v.state = vacancyState{}
	}
	s := v.state
	r.mu.Unlock()
	if s.Recording != v.holdsRecording && !r.departed.Load() {
		v.holdsRecording = s.Recording
		r.svc.holdRecording(r.id, s.Recording)
	}
	switch left := time.Until(time.UnixMilli(s.UntilMs)); {
	case s.isOpen() && v.timer != nil:
		v.timer.Reset(left)
	case s.isOpen() && r.retain():
		v.timer = time.AfterFunc(left, v.expire)
	case !s.isOpen() && v.timer != nil:
		v.timer.Stop()
		v.timer = nil
		r.svc.exit(r)
	}
}

func (s *Service) holdRecording(room string, held bool) {
	if s.cfg.RecordingHolder != nil {
		_ = s.cfg.RecordingHolder.HoldRecording(context.Background(), room, held) // fails only if there is no conference
	}
}
