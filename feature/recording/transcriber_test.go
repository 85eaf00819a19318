package recording

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/internal/format/transcript"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestTranscriberAuthenticatesAndEscrowsCaptions(t *testing.T) {
	key := bytes.Repeat([]byte{1}, e2eeformat.KeySize)
	aead, err := newAEAD(key)
	if err != nil {
		t.Fatal(err)
	}
	var captions transcriber
	captions.addEpoch(captionEpoch{7, key, map[string]e2eeformat.Credential{
		"ann": {Name: "Ann"}, "ben": {Name: "Ben"}, "connector": {Connector: transcript.CaptionsConnector},
	}})
	seal := func(epoch byte, kind, from string) string {
		fields := fmt.Appendf(nil, `{"from":%q,"speaker":"ann","language":"en","text":"hello\u202e"}`, from)
		return base64.RawURLEncoding.EncodeToString(aead.Seal([]byte{0, 0, 0, epoch}, nil, fields, append([]byte{0, 0, 0, epoch}, kind...)))
	}
	escrow := escrowKey{"kms://example.org/keys/1", aead}
	for name, sealed := range map[string]string{
		"a chat message": seal(7, "chat", "ann"), "another sender": seal(7, "caption", "ben"), "an unknown epoch": seal(8, "caption", "ann"),
		"no epoch": "AA", "no ciphertext": "AAAABw",
	} {
		if _, err := captions.sealCaption(wire.CaptionLine{From: "ann", Speaker: "ann", Language: "en", Sealed: sealed}, escrow); !errors.Is(err, errBadCaption) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for from, via := range map[string]string{"ann": "", "connector": "", "ben": "Ben"} {
		line, err := captions.sealCaption(wire.CaptionLine{From: from, Speaker: "ann", Language: "en", Sealed: seal(7, "caption", from)}, escrow)
		if err != nil || line.Cue != nil {
			t.Fatal(line, err)
		}
		src, dst := t.TempDir(), t.TempDir()
		if err := errors.Join(transcript.Append(src, *line), exportTranscript(src, dst, map[string]escrowKey{escrow.uri: escrow})); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join(dst, transcript.File))
		lines, _ := transcript.Read(bytes.NewReader(text))
		if len(lines) != 1 || *lines[0].Cue != (transcript.Cue{Name: "Ann", Via: via, Language: "en", Text: "hello"}) {
			t.Errorf("from %s: exported %s, %v", from, text, err)
		}
	}
}
