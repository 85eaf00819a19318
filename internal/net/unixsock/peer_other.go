//go:build !linux

package unixsock

import (
	"io/fs"
	"net"
)

func peer(*net.UnixConn) (user, pid int, err error) { return -1, 0, nil }

func owner(fs.FileInfo) int { return -1 }
