package transcript

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestAppendSurvivesATornLineAndStopsAtTheLimit(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, File)
	if err := errors.Join(os.WriteFile(path, []byte("{\"start\":1}\n{\"sta"), 0o600), Append(dir, Line{Cue: &Cue{Text: "a\nb"}})); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if lines, err := Read(bytes.NewReader(text)); err != nil || len(lines) != 2 || lines[0].Start != 1 || lines[1].Cue.Text != "a\nb" {
		t.Errorf("Read = %+v, %v", lines, err)
	}
	if err := errors.Join(os.Truncate(path, MaxBytes-1), Append(dir, Line{})); !errors.Is(err, ErrFull) {
		t.Errorf("Append to a full file = %v", err)
	}
}
