package readonly

import (
	"bytes"
	"database/sql"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// The files are those of a process that was killed during its first commit.
func TestLogOfKilledWriter(t *testing.T) {
	live := filepath.Join(t.TempDir(), "live.db")
	db := must.Get(sql.Open("sqlite", live+"?_pragma=journal_mode(WAL)"))(t)
	defer db.Close()
	must.Get(db.Exec(`CREATE TABLE schema_first (version_id); INSERT INTO schema_first VALUES (1); PRAGMA wal_checkpoint(TRUNCATE);
		CREATE TABLE schema_second AS SELECT 1 AS version_id`))(t)
	read := func(name string) []byte { return must.Get(os.ReadFile(name))(t) }
	log := read(live + "-wal")
	for _, size := range []int{0, logHeaderBytes - 1, logHeaderBytes, logHeaderBytes + 24, len(log) - 1, len(log)} {
		file, files := filepath.Join(t.TempDir(), "killed.db"), map[string][]byte{"": read(live), "-shm": read(live + "-shm"), "-wal": log[:size]}
		for suffix, content := range files {
			must.Succeed(t, os.WriteFile(file+suffix, content, 0o600))
		}
		want := []string{"first"}
		if size == len(log) {
			want = append(want, "second")
		}
		if got, err := ListSchemas(t.Context(), file); err != nil || !slices.Equal(got, want) {
			t.Errorf("with a log of %d bytes: %q, %v; want %q", size, got, err, want)
		}
		for suffix, content := range files {
			if !bytes.Equal(read(file+suffix), content) {
				t.Errorf("with a log of %d bytes, %s has changed", size, file+suffix)
			}
		}
	}
}
