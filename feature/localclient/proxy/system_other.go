//go:build !windows

package proxy

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

func readSystemSettings(ctx context.Context) Settings {
	switch {
	case runtime.GOOS == "darwin":
		return parseMacOS(readOutput(ctx, "/usr/sbin/scutil", "--proxy"))
	case strings.Contains(os.Getenv("XDG_CURRENT_DESKTOP"), "KDE"):
		dir, _ := os.UserConfigDir()
		text, _ := os.ReadFile(filepath.Join(dir, "kioslaverc")) // without the file there is no proxy
		return parseKDE(string(text))
	}
	return parseGNOME(readOutput(ctx, "gsettings", "list-recursively", "org.gnome.system.proxy"))
}
