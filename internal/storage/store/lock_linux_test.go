package store_test

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// A backup opens the database of its own process a second time. The first Store must keep its shared
// lock, which stops other processes from deleting the write-ahead log.
func TestSecondStoreKeepsFileLock(t *testing.T) {
	database := storetest.SQLite.Fresh(t)
	s := storetest.Open(t, database, ledger)
	must.Succeed(t, s.Update(t.Context(), func(tx *store.Tx) error { return writeEntry(tx, 0) })) // opens the log
	must.Succeed(t, must.Get(store.Inspect(t.Context(), store.Config{Database: database}))(t).Close())

	file := must.Get(os.Open(database))(t)
	defer file.Close()
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	must.Succeed(t, unix.FcntlFlock(file.Fd(), unix.F_OFD_GETLK, &lock)) // it also reports this process's locks
	if lock.Type != unix.F_RDLCK {
		t.Errorf("lock type %d, want a shared lock", lock.Type)
	}
}
