// Package transcript reads and writes the captions in the directory of a recording
// (docs/reference/recording-format.md#transcript).
package transcript

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
)

const (
	// File has one Line on each line, as JSON.
	File = "transcript.jsonl"
	// MaxBytes limits a File.
	MaxBytes = 16 << 20
	// CaptionsConnector is the kind of connector whose captions need no Cue.Via.
	CaptionsConnector = "captions"
)

// Reasons why a caption is not stored.
var (
	ErrFull        = errors.New("transcript: the file has reached 16 MiB")
	ErrNoConnector = errors.New("transcript: no recording connector can take the caption")
)

// Cue is the content of a final caption.
type Cue struct {
	Name     string `json:"name"`          // of the speaker; empty if unknown
	Via      string `json:"via,omitempty"` // the name of a captioner who wrote it for the speaker
	Language string `json:"language"`
	Text     string `json:"text"`
}

// Line is a stored caption. That of an encrypted recording has no Cue.
type Line struct {
	// Start is when the speech began, and End when its caption arrived, in Unix milliseconds.
	Start     int64  `json:"start"`
	End       int64  `json:"end"`
	User      string `json:"user,omitempty"` // the speaker's account ID
	Cue       *Cue   `json:"cue,omitempty"`
	Sealed    []byte `json:"sealed,omitempty"`    // the Cue under the file key
	Escrow    []byte `json:"escrow,omitempty"`    // the Cue under EscrowKey
	EscrowKey string `json:"escrowKey,omitempty"` // URI of a KMS key
}

// Append adds a line to the File in a directory. It is safe for concurrent use.
func Append(dir string, line Line) error {
	text, err := json.Marshal(line)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, File), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(appendText(f, text), f.Close())
}

func appendText(f *os.File, text []byte) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	var last [1]byte
	if _, err := f.ReadAt(last[:], info.Size()-1); err == nil && last[0] != '\n' { // an earlier write was cut off
		text = append([]byte{'\n'}, text...)
	}
	if info.Size()+int64(len(text)) >= MaxBytes {
		return ErrFull
	}
	_, err = f.Write(append(text, '\n'))
	return err
}

// Read returns the lines of a File. It skips those that a crash or a full disk has cut off.
func Read(r io.Reader) (lines []Line, _ error) {
	text, err := io.ReadAll(io.LimitReader(r, MaxBytes))
	for encoded := range bytes.Lines(text) {
		if line := (Line{}); json.Unmarshal(encoded, &line) == nil {
			lines = append(lines, line)
		}
	}
	return lines, err
}
