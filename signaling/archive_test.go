package signaling

import (
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestArchivableMessagesSurviveAMove(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		c := p.connect()
		c.join = must[*wire.JoinOK](c, &wire.Join{Version: 1, Token: p.joinToken(false), Name: "Ada", CallMember: "u_ada"})
		must[*wire.ChatOK](c, &wire.Chat{Text: "not saved"})
		must[*wire.ChatOK](c, &wire.Chat{Text: "before", Archivable: true})
		p.move()
		c.follow()
		must[*wire.ChatOK](c, &wire.Chat{Text: "after", Archivable: true})
		lines := must[*wire.HistoryOK](c, &wire.History{}).Lines
		for i, user := range []string{"", "u_ada", "u_ada"} {
			if lines[i].User != user || lines[i].Archivable != (user != "") {
				t.Errorf("got %+v, want user %q", lines[i], user)
			}
		}
	})
}
