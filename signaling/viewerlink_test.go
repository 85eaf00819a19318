package signaling

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const keyOfEpoch2 = "AAAAAgAA"

// requestLink creates a group and a link, and returns the task that adds the link's leaf.
func (c *client) requestLink() (*e2eeformat.ViewerLink, *wire.E2EETask) {
	c.createGroup()
	link := e2eeformat.NewViewerLink(c.join.Room)
	must[*wire.ViewerLinkOK](c, &wire.ViewerLink{Link: link.ID()})
	return link, see[*wire.E2EETask](c)
}

func TestViewerLinkSurvivesAMove(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.encrypting("Ann", true)
		link, task := ann.requestLink()
		p.move()
		ann.follow()
		must[*wire.E2EECommitOK](ann, &wire.E2EECommit{Task: task.Task, Commit: "commit", ViewerKey: keyOfEpoch2, LinkSecret: "secret"})
		if c := see[*wire.E2EECommitted](ann); task.Link != link.ID() || c.LinkSecret != "secret" {
			t.Errorf("task %+v, commit %+v", task, c)
		}
		ann.acknowledge()
		unseen[*wire.EncryptionChanged](ann) // the viewers get a head start
		advanceClock(300 * time.Millisecond)
		if state := ann.acknowledge(); state.Phase != wire.PhaseExecute {
			t.Errorf("state %+v", state)
		}

		p.failOver(p.replicate())
		ann.follow()
		advanceClock(2 * linkGrace)
		var v LinkViewer
		if err := v.Find(p.svc, ann.join.Room, link.Token()); err != nil {
			t.Fatal(err)
		}
		if reply, err := v.AwaitKeys(t.Context(), 0); err != nil || !slices.Equal(reply.Keys, []string{keyOfEpoch2}) {
			t.Errorf("keys %v, %v", reply.Keys, err)
		}
		if err := v.Find(p.svc, ann.join.Room, link.ID()); !errors.Is(err, &wire.Error{Code: wire.NotFound}) {
			t.Errorf("the link's ID as a token: %v", err)
		}
	})
}

func TestViewerLinkEndsWithItsMeeting(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.encrypting("Ann", true)
		link, task := ann.requestLink()
		ann.refused(wire.BadRequest, &wire.E2EECommit{Task: task.Task, Commit: "commit", ViewerKey: "_____wAA"})
		must[*wire.E2EECommitOK](ann, &wire.E2EECommit{Task: task.Task, Commit: "commit", ViewerKey: keyOfEpoch2})
		ann.refused(wire.BadRequest, &wire.ViewerLink{Link: ann.join.Participant})
		ann.refused(wire.Conflict, &wire.ViewerLink{Link: e2eeformat.NewViewerLink("room").ID()})
		p.connect().refused(wire.UnsupportedVersion, &wire.Join{Version: wire.Version, Token: p.joinToken(false), Name: "Old", E2EE: wire.E2EEVersion})
		must[*wire.LeaveOK](ann, &wire.Leave{})

		advanceClock(linkGrace - time.Second)
		var v LinkViewer
		if err := v.Find(p.svc, ann.join.Room, link.Token()); err != nil {
			t.Fatal(err)
		}
		if _, err := v.AwaitKeys(t.Context(), task.Epoch); !errors.Is(err, &wire.Error{Code: wire.RoomClosed}) {
			t.Errorf("a waiting viewer: %v", err)
		}
		advanceClock(time.Second)
		if st := p.svc.Stats(); st.Rooms != 0 || st.Fallbacks != 0 {
			t.Errorf("%+v", st)
		}
	})
}

func TestViewerLinkEndsWithAReset(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.encrypting("Ann", true)
		link, task := ann.requestLink()
		must[*wire.E2EECommitOK](ann, &wire.E2EECommit{Task: task.Task, Commit: "commit", ViewerKey: keyOfEpoch2})
		var v LinkViewer
		if err := v.Find(p.svc, ann.join.Room, link.Token()); err != nil {
			t.Fatal(err)
		}
		if _, err := ResetLinksAsOperator(t.Context(), p.svc, Caller{}, ann.join.Room); err != nil {
			t.Fatal(err)
		}
		if _, err := v.AwaitKeys(t.Context(), task.Epoch); !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
			t.Errorf("a waiting viewer: %v", err)
		}
		if new(LinkViewer).Find(p.svc, ann.join.Room, link.Token()) == nil {
			t.Error("the link still admits viewers")
		}
		must[*wire.LeaveOK](ann, &wire.Leave{})
	})
}
