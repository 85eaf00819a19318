package backups

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestStalledShareIsReportedAndBlocksNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		to, release := t.TempDir(), make(chan struct{})
		defer close(release)
		block := func() error { <-release; return nil }
		c := &Coordinator{node: Node{Core: Target{Name: "core", Dir: t.TempDir()}}, log: slog.New(slog.DiscardHandler)}
		d := must.Get(Schedule{}.openWriter(to, c.node.Core, ""))(t)
		ctx, shutDown := context.WithCancel(t.Context())
		time.AfterFunc(2*mount.LongWait, func() {
			if !destination.IsStalled(d.stateDir, to) {
				t.Error("the stall is not reported")
			}
			shutDown()
		})
		if stalled, err := c.awaitCheck(ctx, d, block); !stalled || err == nil || destination.IsStalled(d.stateDir, to) {
			t.Errorf("after the shutdown: %v, %v", stalled, err)
		}

		_ = mount.Await(to, time.Second, block)
		usage := c.node.MeasureDestination(t.Context(), to)
		_, listed := c.node.ListBackups(t.Context(), to, "core")
		list := adminops.BackupStatusList{Backups: []adminops.BackupStatus{{Error: usage.Error}, {}}}
		for i, err := range []error{listed, dropStalled(&list), Restore(t.Context(), RestoreConfig{From: to}, nil, nil), probeOutput(to)} {
			if !errors.Is(err, destination.ErrStalled) {
				t.Errorf("operation %d: %v", i, err)
			}
		}
		if _, err := readSealKey(to); !errors.Is(err, mount.ErrNoResponse) {
			t.Errorf("a seal key on the share: %v", err)
		}
		if len(list.Backups) != 1 {
			t.Errorf("a request waits for %+v", list.Backups)
		}
	})
}

// A named pipe without data stands for a file on a share that stops responding during the restore.
func TestRestoreStopsWhenTheShareStalls(t *testing.T) {
	for _, name := range []string{"core/core-20260301T000000Z-full.age", "core.age", "file", "full"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, keyFile := t.TempDir(), filepath.Join(t.TempDir(), "key")
			from, full, hung, pipe := dir, "", dir, filepath.Join(dir, name)
			identity := must.Get(age.GenerateX25519Identity())(t)
			switch name {
			case "file":
				from, hung = pipe, pipe
			case "full":
				from, full, hung = filepath.Join(t.TempDir(), "incremental"), pipe, pipe
				var incremental bytes.Buffer
				source := backup.Source{Store: store.Config{Database: dir + "/core.db", Domains: []*store.Domain{sharedstate.Domain}}, Full: &backup.Full{Name: name}}
				must.Succeed(t, must.Get(store.Open(t.Context(), source.Store))(t).Close())
				must.Get(backup.Write(t.Context(), &incremental, source, identity.Recipient()))(t)
				must.Succeed(t, os.WriteFile(from, incremental.Bytes(), 0o600))
			}
			must.Succeed(t, os.Mkdir(dir+"/core", 0o700), syscall.Mkfifo(pipe, 0o600),
				os.WriteFile(keyFile, []byte(identity.String()), 0o600))
			done := make(chan error)
			go func() {
				core := Target{Name: "core", Dir: t.TempDir(), Store: store.Config{Domains: []*store.Domain{sharedstate.Domain}}}
				done <- Restore(must.Context(t), RestoreConfig{Secret: Secret{KeyFile: keyFile}, From: from, Full: full, Verify: true}, []Target{core}, io.Discard)
			}()
			defer must.Get(os.OpenFile(pipe, os.O_WRONLY, 0))(t).Close() // opens once the restore reads
			_ = mount.Await(hung, 0, func() error { <-t.Context().Done(); return nil })
			if err := <-done; !errors.Is(err, destination.ErrStalled) || !strings.Contains(err.Error(), "--from") || strings.Contains(err.Error(), "--at") {
				t.Error(err)
			}
		})
	}
}
