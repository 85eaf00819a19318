// Command sotto-with-ebpf runs the server of a container image with the capabilities for kernel forwarding.
//
// A container runtime passes no ambient capabilities, so a user other than root gets only those that
// the container allows and the executable has as file capabilities. This program has them, and makes them
// ambient. On sotto itself, they would also reach its children, and put the Go runtime into secure mode,
// which suppresses stack traces.
package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"

	"github.com/sotto-edge/sotto/internal/system/capability"
)

func main() {
	// Secure mode has set this variable.
	env := slices.DeleteFunc(os.Environ(), func(variable string) bool { return variable == "GOTRACEBACK=none" })
	var server string
	for _, server = range []string{"/usr/bin/sotto", "/usr/bin/sotto-edge", "/usr/bin/sotto-turn"} { // each image has one
		if _, err := os.Stat(server); err == nil {
			break
		}
	}
	err := capability.Exec(capability.KernelForwarding, append([]string{server}, os.Args[1:]...), env)
	if errors.Is(err, syscall.EPERM) {
		err = fmt.Errorf("%w; the container needs the capabilities BPF, NET_ADMIN and PERFMON, "+
			"and image storage that keeps file capabilities and is not mounted nosuid", err)
	}
	fmt.Fprintln(os.Stderr, "sotto-with-ebpf:", err)
	os.Exit(1)
}
