package store_test

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func startWriteProbe(t *testing.T, s *store.Store) *store.WriteProbe {
	probe, tasks := store.NewWriteProbe(s), run.NewGroup(t.Context())
	tasks.Go("probe", probe.Run)
	t.Cleanup(func() { _ = tasks.Stop() })
	return probe
}

func TestProbeNoticesFailingSQLite(t *testing.T) {
	suite.SkipIfShort(t)
	t.Parallel()
	file := storetest.SQLite.Fresh(t)
	s := storetest.Open(t, file, ledger)
	probe := startWriteProbe(t, s)
	other := must.Get(sql.Open("sqlite", (&url.URL{Scheme: "file", Path: file, RawQuery: "_pragma=busy_timeout(60000)"}).String()))(t)
	defer other.Close()
	must.Get(other.Exec(`ALTER TABLE account RENAME TO lost_account; ALTER TABLE idempotency RENAME TO lost_idempotency`))(t)
	if err := s.View(t.Context(), readBalance); err == nil {
		t.Fatal("a read without its table succeeds")
	}
	must.WaitFor(t, "the failure", func() bool { return probe.Ready() != nil })
	if err := probe.GetFileError(); err == nil || !strings.Contains(err.Error(), "no such table") {
		t.Errorf("the cause is %v", err)
	}
	must.Get(other.Exec(`ALTER TABLE lost_idempotency RENAME TO idempotency`))(t)
	must.Eventually(t, func() error { return errors.Join(probe.Ready(), probe.GetFileError()) })
}

func TestProbeReportsDamagedTable(t *testing.T) {
	file := storetest.SQLite.Fresh(t)
	s := storetest.Open(t, file, ledger)
	must.Succeed(t, s.Update(t.Context(), func(tx *store.Tx) error { _, err := add(tx, "doomed", 1); return err }), s.Close())
	content := must.Get(os.ReadFile(file))(t)
	const pageSize = 4096
	for at := bytes.Index(content, []byte("doomed")); at >= 0; at = bytes.Index(content, []byte("doomed")) {
		clear(content[at/pageSize*pageSize:][:pageSize])
	}
	must.Succeed(t, os.WriteFile(file, content, 0o600))

	s = storetest.Open(t, file, ledger)
	probe := startWriteProbe(t, s)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if s.View(canceled, readBalance) == nil || probe.GetFileError() != nil {
		t.Fatalf("after a canceled read: %v", probe.GetFileError())
	}
	if s.View(t.Context(), readBalance) == nil || !errors.Is(probe.GetFileError(), store.ErrDamaged) {
		t.Errorf("after a read of the damaged table: %v", probe.GetFileError())
	}
}
