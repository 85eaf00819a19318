package signaling

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func (c *client) expectHistory(want string) {
	c.w.t.Helper()
	var texts []string
	for _, line := range must[*wire.HistoryOK](c, &wire.History{}).Lines {
		texts = append(texts, line.Text)
	}
	for _, p := range c.listPolls() {
		texts = append(texts, p.Text)
	}
	if got := strings.Join(texts, " "); got != want {
		c.w.t.Errorf("messages and polls: %q, want %q", got, want)
	}
}

func TestHiddenHistorySurvivesAMove(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host := p.member("Host", true)
		line, poll := must[*wire.ChatOK](host, &wire.Chat{Text: "draft"}).ID, host.createPoll("old?")
		early := p.member("Ada", false)
		hide := &wire.SetDoor{Door: wire.Door{History: wire.HistoryHidden}}
		early.refused(wire.Forbidden, hide)
		must[*wire.SetDoorOK](host, hide)
		must[*wire.SetDoorOK](host, &wire.SetDoor{}) // as from a client that does not know the setting

		late := p.member("Bo", false)
		must[*wire.ChatEditOK](host, &wire.ChatEdit{Line: line, Text: "old"})
		unseen[*wire.ChatEdited](late)
		must[*wire.PollVoteOK](early, &wire.PollVote{Poll: poll, Text: "0"})
		unseen[*wire.PollVoted](late)
		late.refused(wire.NotFound, &wire.PollVote{Poll: poll, Text: "0"})
		must[*wire.ChatOK](early, &wire.Chat{Text: "new"})
		early.createPoll("new?")
		see[*wire.PollCreated](late)

		p.move()
		for _, c := range []*client{host, early, late} {
			c.follow()
		}
		p.member("Cy", false).expectHistory("")
		early.expectHistory("old new old? new?")
		must[*wire.SetDoorOK](host, &wire.SetDoor{Door: wire.Door{History: wire.HistoryShown}})
		late.expectHistory("new new?")
		p.member("Di", false).expectHistory("old new old? new?")
	})
}

func TestChatKeysOfAnOlderCommitterAreDropped(t *testing.T) {
	got := withholdChatKeys(&wire.E2EEWelcome{Epoch: 2, Welcome: "w", ChatKeys: "k"}).(*wire.E2EEWelcome)
	if *got != (wire.E2EEWelcome{Epoch: 2, Welcome: "w"}) {
		t.Errorf("got %+v", got)
	}
}
