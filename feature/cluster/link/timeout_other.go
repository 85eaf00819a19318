//go:build !linux

package link

import "time"

func setUserTimeout(*Conn, time.Duration) {}
