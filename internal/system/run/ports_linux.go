package run

import (
	"syscall"

	"golang.org/x/sys/unix"
)

func grantPrivilegedPorts(attributes *syscall.SysProcAttr) {
	attributes.AmbientCaps = []uintptr{unix.CAP_NET_BIND_SERVICE}
}
