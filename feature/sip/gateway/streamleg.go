package gateway

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/audiostream"
	"github.com/sotto-edge/sotto/feature/sip/dialplan"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
)

const queuedStreamFrames = 10

// streamLeg is a webLeg that has a stream in place of a room, and so needs no database. It has no checkpoint.
type streamLeg struct {
	*webLeg
	stream *audiostream.Stream
	heard  audiostream.Buffer
}

// StreamEmergencyCall implements phonelink.EmergencyDialer.
func (w *webClients) StreamEmergencyCall(r phonelink.EmergencyRequest, in io.ReadCloser, out io.Writer) (err error) {
	settings, target := w.g.cfg.Store.Snapshot(), dialplan.TrimTerminator(r.Number)
	own, active := settings.ExtensionOfUser(r.User)
	l := new(streamLeg)
	switch _, emergency := settings.ParseEmergency(target); {
	case !active:
		err = errors.New("the user has no active extension")
	case !emergency || len(settings.EmergencyTrunks()) == 0:
		err = errors.New("the number is not an emergency number with a trunk")
	case w.g.calls.isClosed():
		err = errStopping
	default:
		l.stream, err = audiostream.Accept(r.Key, in, out)
	}
	if err != nil {
		w.g.counters.refused.Add(1)
		w.g.log.Warn("sip: emergency stream refused", "user", r.User, "reason", err.Error())
		return err
	}
	c := w.g.newCall(store.CDR{
		Direction: store.Inbound, From: own.Extension, To: target, User: r.User,
		Routing: store.Routing{PartyUser: r.User}, Signaling: store.Signaling{Transport: "web"},
	})
	c.party = party{user: r.User, language: w.g.cfg.Language}
	l.webLeg = w.newLeg(c)
	l.target = target
	e := endingWebLost
	if w.g.calls.addEmergency(c) == nil {
		e = l.carryCall(in)
	}
	l.finishLeg(e)
	return nil
}

func (l *streamLeg) carryCall(in io.Closer) *ending {
	defer in.Close()
	l.tasks.Go(l.sendKeys)
	l.tasks.Go(func() { l.end(l.readMessages()) })
	frames := make(chan audiostream.Frame, queuedStreamFrames)
	var fromClient, toClient audiostream.Frame
	defer l.g.engine.AddTask(l.isEmergency, func() {
		fromClient, toClient = l.heard.TakeFrame(), audiostream.Frame{}
		l.pair.exchangeFrame(fromClient[:], toClient[:])
		select {
		case frames <- toClient:
		default:
		}
	})()
	for err := l.writeStatus(webStatus{State: "calling"}); err == nil; {
		select {
		case frame := <-frames:
			err = l.stream.WriteMessage(audiostream.Message{Audio: frame})
		case <-l.statusDue:
			if l.describe().State == stateRinging {
				err = l.writeStatus(webStatus{State: stateRinging})
			}
		case <-l.pair.changed:
			l.updateRecord(func(r *store.CDR) { r.Status, r.AnsweredAt = 200, cmp.Or(r.AnsweredAt, time.Now()) })
			l.setState(stateConnected)
			err = l.writeStatus(webStatus{State: stateConnected, Party: l.pair.describePartner().toParty()})
		case failure := <-l.dialed:
			if failure != nil {
				_ = l.writeStatus(webStatus{State: "ended", Reason: failure.refusal, Cause: failure.hostCause}) // the stream ends anyway
				return l.noteFailure(failure)
			}
		case <-l.ctx.Done():
			if e := l.ending(); !e.abandon && e.cause == causeNormal { // otherwise the client reports a lost call
				_ = l.writeStatus(webStatus{State: "ended"})
			}
			return l.ending()
		}
	}
	return endingWebLost
}

func (l *streamLeg) writeStatus(status webStatus) error {
	text, _ := json.Marshal(status) // cannot fail
	return l.stream.WriteMessage(audiostream.Message{Control: text})
}

// readMessages dials at the first message, which shows that the appliance has not tried another gateway instead.
func (l *streamLeg) readMessages() *ending {
	stalled := time.AfterFunc(phonelink.StreamTimeout, func() { l.end(endingWebLost) })
	defer stalled.Stop()
	for started := false; ; stalled.Reset(phonelink.StreamTimeout) {
		message, err := l.stream.ReadMessage()
		var command webCommand
		switch {
		case errors.Is(err, audiostream.ErrMalformed) || message.Control != nil && json.Unmarshal(message.Control, &command) != nil:
			return &ending{by: byGateway, reason: "malformed message of the web client", cause: causeTemporaryFailure}
		case err != nil:
			return endingWebHangup
		case message.Control == nil:
			l.heard.AddFrame(message.Audio)
		case command.Held != nil:
			l.held.Store(*command.Held)
		}
		if l.queueKeys(command.Keys); !started {
			started = true
			l.tasks.Go(func() { l.dialed <- l.g.board.dial(l.call, l.target, func() { signal(l.statusDue) }) })
		}
	}
}
