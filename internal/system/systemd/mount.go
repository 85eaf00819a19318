package systemd

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
)

// RequireMounts mounts what /etc/fstab or a mount unit declares at or above an absolute path, as
// RequiresMountsFor= does for a path that a unit file knows.
func RequireMounts(ctx context.Context, path string) error {
	for dir := filepath.Clean(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		state, err := runTool(ctx, nil, "systemctl", "show", "--property=LoadState,ActiveState", dir)
		if err != nil || !bytes.Contains(state, []byte("LoadState=loaded")) || bytes.Contains(state, []byte("ActiveState=active")) {
			continue
		}
		if err := Control(ctx, "start", dir); err != nil {
			return fmt.Errorf("%s is not mounted: %w", dir, err)
		}
	}
	return nil
}
