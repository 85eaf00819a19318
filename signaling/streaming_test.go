package signaling

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/signaling/streamtoken"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func (w *world) streamingToken(job streamtoken.Job) string {
	job.Room = w.room
	text, err := streamtoken.Issue(w.tokens.Signer, job)
	if err != nil {
		w.t.Fatal(err)
	}
	return text
}

func findOwnEntry(ok *wire.JoinOK) wire.Participant {
	return ok.Roster[slices.IndexFunc(ok.Roster, func(p wire.Participant) bool { return p.ID == ok.Participant })]
}

func TestStreamOutJoinsAsConnector(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host := p.connect()
		ann := must[*wire.JoinOK](host, &wire.Join{Version: 1, Token: p.joinToken(true), Name: "Ann", E2EE: 1}).Participant
		host.setDoor(true, true)
		join := func(job streamtoken.Job) wire.Reply {
			return p.connect().ask(&wire.Join{Version: 1, Token: p.streamingToken(job), Name: "Video site", E2EE: 1})
		}
		wantCode(t, join(streamtoken.Job{ID: "a", Host: "absent", Admission: "x"}), wire.Conflict)
		first := join(streamtoken.Job{ID: "a", Host: ann, Admission: "x"}).(*wire.JoinOK)
		if e := findOwnEntry(first); e.Connector != wire.ConnectorStreaming || e.Destination != "Video site" || e.Telephone || e.Broadcast || first.AdmittedBy != ann || len(first.Encryption.Fallback) > 0 {
			t.Errorf("%+v, %+v", e, first)
		}
		second := join(streamtoken.Job{ID: "a", Host: ann, Admission: "y"}).(*wire.JoinOK)
		if len(second.Roster) != 2 || second.Admission != "y" {
			t.Errorf("the first session was not replaced: %+v", second)
		}
		opened := must[*wire.BreakoutOpenOK](host, &wire.BreakoutOpen{Rooms: []wire.BreakoutPlan{{Name: "A", Participants: []string{second.Participant}}}})
		if len(opened.Missing) != 1 {
			t.Error("a stream was moved to a breakout room")
		}
	})
}

func TestEncoderWaitsForHost(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host := p.connect()
		ann := must[*wire.JoinOK](host, &wire.Join{Version: 1, Token: p.joinToken(true), Name: "Ann", E2EE: 1}).Participant
		encoder, join := p.connect(), &wire.Join{Version: 1, Token: p.streamingToken(streamtoken.Job{ID: "a", Ingest: true}), Name: "OBS", E2EE: 1}
		wantCode(t, encoder.ask(join), wire.InLobby)
		knock := must[*wire.KnockOK](encoder, &wire.Knock{Version: 1, Token: join.Token, Name: "OBS"}).Knock
		if k := see[*wire.Knocked](host).Knocker; k.Connector != wire.ConnectorStreaming || k.Telephone {
			t.Errorf("%+v", k)
		}
		must[*wire.AdmitOK](host, &wire.Admit{Knocks: []string{knock}, Connectors: true})
		for join.Pass == "" {
			join.Pass = see[*wire.Lobby](encoder).Pass
		}
		ok := must[*wire.JoinOK](p.connect(), join)
		if e := findOwnEntry(ok); e.Connector != wire.ConnectorStreaming || e.Destination != "" || ok.AdmittedBy != ann || ok.Admission != knock || len(ok.Encryption.Fallback) > 0 {
			t.Errorf("%+v, %+v", e, ok)
		}
	})
}
