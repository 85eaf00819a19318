package compose

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestFFmpegInheritsNoSettings(t *testing.T) {
	t.Setenv("SOTTO_SERVICE_DESTINATIONS", `["Site=rtmp://example.org/live/stream-key"]`)
	t.Setenv("FONTCONFIG_PATH", "/fonts")
	f := &FFmpeg{path: filepath.Join(t.TempDir(), "ffmpeg")}
	must.Succeed(t, os.WriteFile(f.path, []byte("#!/bin/sh\nenv\n"), 0o700))
	got := string(must.Get(f.command(t.Context()).Output())(t))
	if hasKey, hasFonts := strings.Contains(got, "stream-key"), strings.Contains(got, "FONTCONFIG_PATH=/fonts"); hasKey || !hasFonts {
		t.Errorf("the environment has the stream key: %t, and the fonts: %t", hasKey, hasFonts)
	}
}
