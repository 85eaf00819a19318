package record

import (
	"testing"
)

func TestSecondRecorderLeavesAnActiveRecordingAlone(t *testing.T) {
	cfg := Config{Directory: t.TempDir(), MinFree: 1}
	first, err := New(cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	recording, err := first.Start(Options{Conference: "room"})
	if err != nil {
		t.Fatal(err)
	}
	second, err := New(cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()
	if m, err := ReadManifest(recording.dir); err != nil || m.State != StateRecording {
		t.Errorf("state %q, %v", m.State, err)
	}
}
