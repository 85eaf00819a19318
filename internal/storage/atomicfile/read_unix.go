//go:build unix

package atomicfile

import (
	"io/fs"
	"os"
	"syscall"
)

// readFlags has O_NONBLOCK because opening a pipe would wait for a writer.
const readFlags = os.O_RDONLY | syscall.O_NOFOLLOW | syscall.O_NONBLOCK

// isForeignLink reports whether a file has several names, and another owner than its directory.
func isForeignLink(file, dir fs.FileInfo) bool {
	f, d := file.Sys().(*syscall.Stat_t), dir.Sys().(*syscall.Stat_t)
	return f.Nlink != 1 && f.Uid != d.Uid
}
