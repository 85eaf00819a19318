package signaling

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/signaling/streamtoken"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// startedJobs implements Captioners.
type startedJobs chan streamtoken.Job

func (startedJobs) QueryCaptioners(context.Context) wire.CaptionerQueryOK {
	return wire.CaptionerQueryOK{}
}

func (jobs startedJobs) StartCaptioner(_ context.Context, _, sponsor string, q wire.CaptionerStart) error {
	jobs <- streamtoken.Job{ID: q.Admission, Captions: true, Host: sponsor, Admission: q.Admission}
	return nil
}

func TestCaptionsConnectorAdmission(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		jobs := make(startedJobs, 1)
		SetCaptioners(p.svc, jobs)
		host, guest := p.connect(), p.connect()
		ann := must[*wire.JoinOK](host, &wire.Join{Version: 1, Token: p.joinToken(true), Name: "Ann", E2EE: 1}).Participant
		must[*wire.JoinOK](guest, &wire.Join{Version: 1, Token: p.joinToken(false), Name: "Ben", E2EE: 1})
		host.setDoor(true, true)
		guest.refused(wire.Forbidden, &wire.CaptionerStart{Language: "en", Admission: "a"})
		host.refused(wire.Forbidden, &wire.CaptionerReport{Recognizer: wire.RecognizerSlow})
		p.connect().refused(wire.Forbidden, &wire.Join{Version: 1, Token: p.streamingToken(streamtoken.Job{ID: "a", Captions: true}), Name: "Captions"})
		var connector *client
		start := func(admission string, resume bool) *wire.JoinOK {
			must[*wire.CaptionerStartOK](host, &wire.CaptionerStart{Language: "en", Admission: admission, Resume: resume})
			connector = p.connect()
			return must[*wire.JoinOK](connector, &wire.Join{Version: 1, Token: p.streamingToken(<-jobs), Name: "Captions", E2EE: 1})
		}
		awaitLeft := func(ok *wire.JoinOK) {
			t.Helper()
			time.Sleep(time.Second) // roster events are batched
			synctest.Wait()
			for see[*wire.Left](host).Participant != ok.Participant {
			}
		}

		start("a", false)
		start("failing", true)
		must[*wire.LeaveOK](connector, &wire.Leave{})
		start("replaced", true)
		ok := start("b", true)
		e := findOwnEntry(ok)
		if e.Connector != wire.ConnectorCaptions || e.Role != wire.RoleCaptioner || e.Telephone || e.Destination != "" || ok.AdmittedBy != ann || len(ok.Roster) != 3 || len(ok.Encryption.Fallback) > 0 {
			t.Errorf("%+v, %+v", e, ok)
		}

		// A caption that was under way when its speaker's device took over is dropped.
		must[*wire.CaptionsOK](guest, &wire.Captions{Language: "*"})
		for _, own := range []string{"en", ""} {
			must[*wire.OwnCaptionsOK](host, &wire.OwnCaptions{Language: own})
			must[*wire.CaptionOK](connector, &wire.Caption{Speaker: ann, Language: "en", Passage: "own:" + own, Sealed: "AAAA", Final: true})
		}
		if got := see[*wire.CaptionLine](guest); got.Passage != "own:" {
			t.Errorf("a duplicate: %+v", got)
		}

		must[*wire.ModerateOK](host, &wire.Moderate{Action: wire.ActionRemove, Participant: ok.Participant})
		awaitLeft(ok)
		host.refused(wire.Conflict, &wire.CaptionerStart{Language: "en", Admission: "c", Resume: true})

		// A connector without keys does not keep the meeting from becoming encrypted.
		must[*wire.SetEncryptionOK](host, &wire.SetEncryption{Policy: wire.EncryptionOff})
		ok = start("d", false)
		must[*wire.SetEncryptionOK](host, &wire.SetEncryption{Policy: wire.EncryptionRequired, ZeroTrust: true})
		awaitLeft(ok)
		host.refused(wire.Forbidden, &wire.CaptionerStart{Language: "en", Admission: "e", Resume: true})
	})
}
