package recording

import (
	"cmp"
	"crypto/cipher"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/internal/format/transcript"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	cueAAD = "sotto recording 1 cue"
	// maxCaptionEpochs is how many epochs a caption's sender may lag behind the group.
	maxCaptionEpochs = 4
	epochBytes       = 4
)

var errBadCaption = errors.New("the caption is forged, altered or of an unknown epoch")

// transcriber decrypts the captions of a meeting and encrypts them for its recording, whose readers
// must not get the chat keys.
type transcriber struct {
	epochs  []captionEpoch // oldest first
	fileKey cipher.AEAD    // nil until the host has sent it
}

type captionEpoch struct {
	number  uint32
	chatKey []byte
	members map[string]e2eeformat.Credential // by participant ID
}

func (t *transcriber) addEpoch(e captionEpoch) {
	if t.epochs = append(t.epochs, e); len(t.epochs) > maxCaptionEpochs {
		clear(t.epochs[0].chatKey)
		t.epochs = slices.Delete(t.epochs, 0, 1)
	}
}

func (t *transcriber) erase() {
	for _, e := range t.epochs {
		clear(e.chatKey)
	}
}

// sealCaption returns a line that has only ciphertexts.
func (t *transcriber) sealCaption(caption wire.CaptionLine, escrow escrowKey) (*transcript.Line, error) {
	cue, err := t.openCaption(caption)
	if err != nil {
		return nil, err
	}
	plaintext, err := json.Marshal(cue)
	if err != nil {
		return nil, err
	}
	line := &transcript.Line{Escrow: escrow.aead.Seal(nil, nil, plaintext, []byte(cueAAD)), EscrowKey: escrow.uri}
	if t.fileKey != nil {
		line.Sealed = t.fileKey.Seal(nil, nil, plaintext, []byte(cueAAD))
	}
	return line, nil
}

// openCaption takes the names from the MLS credentials (docs/reference/e2ee-protocol.md#chat-and-captions).
func (t *transcriber) openCaption(caption wire.CaptionLine) (cue transcript.Cue, _ error) {
	sealed, err := base64.RawURLEncoding.DecodeString(caption.Sealed)
	if err != nil || len(sealed) < epochBytes {
		return cue, errBadCaption
	}
	i := slices.IndexFunc(t.epochs, func(e captionEpoch) bool { return e.number == binary.BigEndian.Uint32(sealed) })
	if i < 0 {
		return cue, errBadCaption
	}
	aead, err := newAEAD(t.epochs[i].chatKey)
	if err != nil {
		return cue, err
	}
	plaintext, err := aead.Open(nil, nil, sealed[epochBytes:], slices.Concat(sealed[:epochBytes], []byte("caption")))
	if err != nil {
		return cue, errBadCaption
	}
	fields, err := e2eeformat.ParseObject(plaintext)
	text, _ := fields["text"].(string)
	sender, isMember := t.epochs[i].members[caption.From]
	if err != nil || !isMember || len(text) > wire.MaxChatBytes || strings.TrimSpace(text) == "" ||
		fields["from"] != caption.From || fields["speaker"] != caption.Speaker || fields["language"] != caption.Language {
		return cue, errBadCaption
	}
	cue = transcript.Cue{Name: t.epochs[i].members[caption.Speaker].Name, Language: caption.Language, Text: e2eeformat.Sanitize(text)}
	if caption.From != caption.Speaker && sender.Connector != transcript.CaptionsConnector {
		cue.Via = cmp.Or(sender.Name, caption.From)
	}
	return cue, nil
}

// exportTranscript decrypts the transcript in src, if there is one, into dst. It keeps a line that
// does not decrypt as it is, so that damage to the transcript does not prevent the export of the media.
func exportTranscript(src, dst string, keys map[string]escrowKey) error {
	f, err := os.OpenInRoot(src, transcript.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("recorder: %w", err)
	}
	defer f.Close()
	lines, err := transcript.Read(f)
	for i := 0; i < len(lines) && err == nil; i++ {
		err = transcript.Append(dst, decryptLine(lines[i], keys[lines[i].EscrowKey]))
	}
	return err
}

func decryptLine(line transcript.Line, key escrowKey) transcript.Line {
	if line.Cue = nil; key.aead == nil { // only the appliance could have added plaintext
		return line
	}
	decrypted := transcript.Line{Start: line.Start, End: line.End, User: line.User}
	if plaintext, err := key.aead.Open(nil, nil, line.Escrow, []byte(cueAAD)); err != nil || json.Unmarshal(plaintext, &decrypted.Cue) != nil {
		return line
	}
	return decrypted
}
