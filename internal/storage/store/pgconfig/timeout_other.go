//go:build !linux

package pgconfig

import (
	"syscall"
	"time"
)

func setUserTimeout(time.Duration) func(string, string, syscall.RawConn) error { return nil }
