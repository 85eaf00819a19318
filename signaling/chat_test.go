package signaling

import (
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/signaling/internal/chat"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func (c *client) write(text string) *wire.ChatOK {
	c.w.t.Helper()
	return must[*wire.ChatOK](c, &wire.Chat{Text: text})
}

func (c *client) texts() (out []string) {
	c.w.t.Helper()
	for _, line := range must[*wire.HistoryOK](c, &wire.History{}).Lines {
		out = append(out, line.Text)
	}
	return out
}

// C11: who comes late reads what was written, as it is now.
func TestHistory(t *testing.T) {
	w := newWorld(t, nil)
	host, a, b := w.member("Host", true), w.member("Ada", false), w.member("Bo", false)
	one, two, three := a.write("one"), b.write("two"), a.write("three")
	if one.ID >= two.ID || two.ID >= three.ID {
		t.Errorf("ids %s, %s, %s do not grow", one.ID, two.ID, three.ID)
	}
	must[*wire.ChatEditOK](a, &wire.ChatEdit{Line: one.ID, Text: "One"})
	if e := see[*wire.ChatEdited](b); e.ID != one.ID || e.Text != "One" || e.Edited == 0 {
		t.Errorf("chatEdited %+v", e)
	}
	b.refused(wire.Forbidden, &wire.ChatEdit{Line: one.ID, Text: "x"})
	host.refused(wire.Forbidden, &wire.ChatEdit{Line: one.ID, Text: "x"}) // nobody puts words into others' mouths
	b.refused(wire.Forbidden, &wire.ChatDelete{Line: one.ID})
	a.refused(wire.BadRequest, &wire.ChatEdit{Line: one.ID, Text: "a\u202eb"})
	a.refused(wire.NotFound, &wire.ChatEdit{Line: "c0", Text: "x"})
	must[*wire.ChatDeleteOK](host, &wire.ChatDelete{Line: two.ID})
	if e := see[*wire.ChatDeleted](b); e.ID != two.ID || e.By != host.join.Participant {
		t.Errorf("chatDeleted %+v", e)
	}
	must[*wire.ChatDeleteOK](a, &wire.ChatDelete{Line: three.ID})
	late := w.member("Cy", false)
	got := must[*wire.HistoryOK](late, &wire.History{})
	want := []wire.ChatLine{{ID: one.ID, From: a.join.Participant, Name: "Ada", Text: "One", At: one.At, Edited: got.Lines[0].Edited}}
	if diff := cmp.Diff(want, got.Lines); diff != "" || got.Cut || got.Lines[0].Edited == 0 {
		t.Errorf("history, cut %v (-want +got):\n%s", got.Cut, diff)
	}
	// A new seat of the same person is the same person.
	must[*wire.LeaveOK](a, &wire.Leave{})
	back := w.member2(a.join.Pass)
	must[*wire.ChatEditOK](back, &wire.ChatEdit{Line: one.ID, Text: "Uno"})
	b.write("four")
	if lines := must[*wire.HistoryOK](back, &wire.History{}).Lines; len(lines) != 2 || !lines[0].Own || lines[1].Own {
		t.Errorf("history after a reload: %+v", lines)
	}
}

// What is remembered is bounded, by lines and by bytes.
func TestHistoryBounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		a := w.member("Ada", false)
		for i := range chat.MaxMessages + 1 {
			time.Sleep(time.Second / roomEventsPerSecond)
			a.write(strconv.Itoa(i))
		}
		if got := a.texts(); len(got) != chat.MaxMessages || got[0] != "1" {
			t.Errorf("%d lines, the first %q", len(got), got[0])
		}
		long := strings.Repeat("x", wire.MaxChatBytes)
		for range chat.MaxBytes/len(long) + 1 {
			time.Sleep(time.Second / roomEventsPerSecond)
			a.write(long)
		}
		if got := a.texts(); len(got) != chat.MaxBytes/len(long) || got[0] != long {
			t.Errorf("%d long lines", len(got))
		}
		must[*wire.LeaveOK](a, &wire.Leave{})
		if got := w.member("Bo", false).texts(); len(got) != 0 {
			t.Errorf("%d lines outlive the meeting", len(got))
		}
	})
}

// C10: a host can silence somebody, or everybody who is no host.
func TestQuiet(t *testing.T) {
	w := newWorld(t, nil)
	host, second, a, b := w.member("Host", true), w.member("Second", true), w.member("Ada", false), w.member("Bo", false)
	line := a.write("x").ID
	host.moderate(wire.ActionQuiet, a)
	if !a.updated(a.join.Participant).Quiet {
		t.Error("nobody is told")
	}
	a.refused(wire.Forbidden, &wire.Chat{Text: "x"})
	a.refused(wire.Forbidden, &wire.ChatEdit{Line: line, Text: "y"})
	a.refused(wire.Forbidden, &wire.React{Emoji: "👍"})
	must[*wire.LeaveOK](a, &wire.Leave{})
	a = w.member2(a.join.Pass) // loads the page anew
	if a.refused(wire.Forbidden, &wire.Chat{Text: "x"}); !see[*wire.Joined](b).Participant.Quiet {
		t.Error("who comes back quiet is not shown so")
	}
	must[*wire.HandOK](a, &wire.Hand{Raised: true})
	b.write("x")
	host.moderate(wire.ActionQuiet, nil)
	b.refused(wire.Forbidden, &wire.Chat{Text: "x"})
	second.write("x")
	must[*wire.LeaveOK](b, &wire.Leave{})
	host.moderate(wire.ActionUnquiet, nil)
	a.write("x")
	w.member2(b.join.Pass).write("x")
}

// C11: who asks for captions gets them, in the language asked for, from who may write them.
func TestCaptions(t *testing.T) {
	w := newWorld(t, nil)
	host, a, bot := w.member("Host", true), w.member("Ada", false), w.member("Bot", false)
	bot.refused(wire.Forbidden, &wire.Caption{Language: "en", Passage: "1", Text: "x"})
	host.moderate(wire.ActionMakeCaptioner, bot)
	must[*wire.CaptionsOK](a, &wire.Captions{Language: "pt-BR"})
	send := func(language, text string, final bool) {
		t.Helper()
		must[*wire.CaptionOK](bot, &wire.Caption{Speaker: host.join.Participant, Language: language, Passage: "1", Text: text, Final: final})
	}
	send("en", "Good", false)
	send("pt-br", "Bom", false)
	send("pt-BR", "Bom dia", true)
	for _, want := range []*wire.CaptionLine{
		{From: bot.join.Participant, Speaker: host.join.Participant, Language: "pt-br", Passage: "1", Text: "Bom"},
		{From: bot.join.Participant, Speaker: host.join.Participant, Language: "pt-br", Passage: "1", Text: "Bom dia", Final: true},
	} {
		if diff := cmp.Diff(want, see[*wire.CaptionLine](a)); diff != "" {
			t.Errorf("caption (-want +got):\n%s", diff)
		}
	}
	unseen[*wire.CaptionLine](host)
	if p := w.member("Late", false).join.Roster[2]; len(p.Captions) != 2 || p.Captions[1] != "pt-br" || p.Role != wire.RoleCaptioner {
		t.Errorf("captioner %+v", p)
	}
	must[*wire.CaptionsOK](a, &wire.Captions{})
	send("pt-br", "x", true)
	unseen[*wire.CaptionLine](a)

	for _, language := range []string{"e", "12", "en-", "en_US", "en-abcdefghi", "<b>"} {
		bot.refused(wire.BadRequest, &wire.Caption{Language: language, Passage: "1", Text: "x"})
		a.refused(wire.BadRequest, &wire.Captions{Language: language})
	}
	bot.refused(wire.NotFound, &wire.Caption{Speaker: "p_x", Language: "en", Passage: "1", Text: "x"})
	bot.refused(wire.BadRequest, &wire.Caption{Language: "en", Passage: "1", Text: "\u202e"})
	for i := range maxCaptionLanguages - 2 {
		send("en-x-"+strconv.Itoa(i), "x", true)
	}
	bot.refused(wire.TooMany, &wire.Caption{Language: "fr", Passage: "1", Text: "x"})

	// A host's token can name the role, nobody else's.
	reply, err := w.svc.JoinToken(t.Context(), Caller{}, w.room, wire.TokenRequest{HostToken: w.host, Role: wire.RoleCaptioner})
	if err != nil || reply.Role != wire.RoleCaptioner {
		t.Fatal(reply, err)
	}
	if _, err := w.svc.JoinToken(t.Context(), Caller{}, w.room, wire.TokenRequest{Role: wire.RoleCaptioner}); code(err) != wire.Unauthorized {
		t.Errorf("without a host token: %v", err)
	}
}
