package sipserver

import (
	"crypto/sha256"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	db "github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestDatabaseOpensHoweverItsKeyFileWasSaved(t *testing.T) {
	const saved = "\ufeffthe first line of the key\r\nand its second line\r\n"
	for _, secret := range []string{
		"the first line of the key\nand its second line", strings.TrimSpace(saved), strings.TrimSpace(strings.TrimPrefix(saved, "\ufeff")),
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, "sip.db")
		created := must.Get(store.Open(t.Context(), store.Config{Database: file, Dir: dir, Key: sha256.Sum256([]byte("sotto sip secrets\x00" + secret))}))(t)
		must.Succeed(t, created.Close(), os.WriteFile(filepath.Join(dir, datadir.SIPSecretKey), []byte(saved), 0o600))

		p := process{Config: Config{Dir: dir, Log: slog.New(slog.DiscardHandler)}, separate: true, monitor: &monitor{}}
		opened, err := p.openStore(t.Context(), lossmarker.Marker{Dir: dir, Store: db.Config{Database: file, Domains: store.Domains()}})
		if err != nil {
			t.Fatalf("created under %q: %v", secret, err)
		}
		must.Succeed(t, opened.Close())
	}
}
