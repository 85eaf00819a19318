package atomicfile

import (
	"io/fs"
	"os"
)

// tryLock takes no lock, so nothing counts as abandoned.
func tryLock(*os.File) (locked, isHeld bool) { return false, false }

func isOwnFile(fs.FileInfo) bool { return false }
