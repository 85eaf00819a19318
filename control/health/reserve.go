package health

import (
	"os"
	"path/filepath"
)

// reserveBytes covers what a start writes: node.json, and the write-ahead log and its index of each
// SQLite database.
const reserveBytes = 4 << 20

// AdjustReserve keeps a file in the data directory while the disk has space, and deletes it if the disk
// is full, so that the appliance can start. It does its best: the start reports what still fails.
func AdjustReserve(dir string) {
	file := filepath.Join(dir, "disk-reserve")
	free, full, err := CheckDisk(dir)
	if full != nil {
		_ = os.Remove(file)
	}
	if full != nil || err != nil || free < MinFreeBytes+2*reserveBytes {
		return
	}
	if f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err == nil {
		block := make([]byte, 32<<10)
		for written := 0; err == nil && written < reserveBytes; written += len(block) {
			_, err = f.Write(block)
		}
		_ = f.Close()
	}
}
