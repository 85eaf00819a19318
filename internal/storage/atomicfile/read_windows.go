package atomicfile

import (
	"io/fs"
	"os"
)

// Only sotto-client runs on Windows, and it reads no other user's files.
const readFlags = os.O_RDONLY

func isForeignLink(_, _ fs.FileInfo) bool { return false }
