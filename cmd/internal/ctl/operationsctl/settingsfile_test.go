package operationsctl

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/system/mount"
)

func TestSettingFromAShareThatHangsFails(t *testing.T) {
	hung := t.TempDir()
	_ = mount.Await(hung, 0, func() error { <-t.Context().Done(); return nil })
	err := settingsSet{Settings: []string{"turn.secrets=@" + hung}}.Run(nil)
	if err == nil || !strings.Contains(err.Error(), "the file system does not respond") {
		t.Errorf("got %v, want the stalled file system", err)
	}
}
