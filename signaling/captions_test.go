package signaling

import (
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestOwnCaptions(t *testing.T) {
	w := newWorld(t, nil)
	host, ann := w.member("Host", true), w.member("Ann", false)
	own := wire.Caption{Speaker: ann.join.Participant, Language: "ja-JP", Passage: "1", Text: "はい", Final: true}
	must[*wire.CaptionsOK](host, &wire.Captions{Language: "*"})
	ann.refused(wire.Forbidden, &own)
	ann.refused(wire.BadRequest, &wire.OwnCaptions{Language: "*"})
	must[*wire.OwnCaptionsOK](ann, &wire.OwnCaptions{Language: "ja-JP"})
	if roster := w.member("Late", false).join.Roster; !roster[0].ReadsCaptions || roster[1].ReadsCaptions || len(roster[1].Captions) != 1 {
		t.Errorf("roster %+v", roster)
	}
	must[*wire.CaptionOK](ann, &own)
	if got := see[*wire.CaptionLine](host); got.Text != own.Text || got.Speaker != got.From {
		t.Errorf("caption %+v", got)
	}
	for _, speaker := range []string{host.join.Participant, ""} {
		forged := own
		forged.Speaker = speaker
		ann.refused(wire.Forbidden, &forged)
	}

	interim := own
	interim.Final = false
	for range 2 * roomEventBurst {
		must[*wire.CaptionOK](ann, &interim)
	}
	must[*wire.ChatOK](ann, &wire.Chat{Text: "interim captions leave room for chat"})
	must[*wire.OwnCaptionsOK](ann, &wire.OwnCaptions{})
	ann.refused(wire.Forbidden, &own)
}

func TestChangingCaptionLanguageIsNotARoomEvent(t *testing.T) {
	ann := newWorld(t, nil).member("Ann", false)
	for range roomEventBurst {
		must[*wire.CaptionsOK](ann, &wire.Captions{Language: "en"})
		must[*wire.CaptionsOK](ann, &wire.Captions{Language: "ja"})
	}
	must[*wire.CaptionsOK](ann, &wire.Captions{})
}
