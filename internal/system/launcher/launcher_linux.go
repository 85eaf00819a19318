// Package launcher starts the server of a container image with the capabilities that the container allows.
//
// Most container runtimes pass no ambient capabilities, so a user other than root gets only those that
// the container allows and the executable has as file capabilities. sotto-with-ebpf has them, and makes
// them ambient. On the server itself, they would also reach its children, and put the Go runtime into
// secure mode, which suppresses stack traces.
//
// [Start] and [StartWithCapabilities] replace the process, and return only on failure.
package launcher

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/system/capability"
)

const (
	// lowPortsOnly, as its argv[0], makes sotto-with-ebpf leave out the capabilities for eBPF.
	lowPortsOnly = "sotto-with-low-ports"
	// savedTraceback carries GOTRACEBACK through secure mode, which overwrites it.
	savedTraceback = "SAVED_GOTRACEBACK"
)

// Start is the image's default entry point, which adds only NET_BIND_SERVICE. Its executable has no file
// capabilities, because they would clear the ambient ones that Podman passes.
func Start() error {
	argv, env := listServerArguments(), os.Environ()
	program := argv[0]
	allowed, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, unix.CAP_NET_BIND_SERVICE, 0, 0, 0) // -1 on failure
	if allowed == 1 && capability.ReadPermitted() == 0 {
		program, argv[0] = "/usr/bin/sotto-with-ebpf", lowPortsOnly
		if level := os.Getenv("GOTRACEBACK"); level != "" {
			env = append(env, savedTraceback+"="+level)
		}
	}
	return fmt.Errorf("run %s: %w", program, syscall.Exec(program, argv, env))
}

// StartWithCapabilities is sotto-with-ebpf.
func StartWithCapabilities() error {
	permitted := capability.ReadPermitted()
	wanted := capability.LowPorts
	if os.Args[0] != lowPortsOnly {
		if !permitted.CanForwardInKernel() {
			return errors.New("the container needs the capabilities NET_ADMIN and either BPF and PERFMON or SYS_ADMIN, " +
				"and image storage that keeps file capabilities and is not mounted nosuid")
		}
		load, _ := capability.SelectForEBPF()
		wanted |= load | capability.Network
	}
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return v == "GOTRACEBACK=none" || strings.HasPrefix(v, savedTraceback+"=") })
	if level := os.Getenv(savedTraceback); level != "" {
		env = append(env, "GOTRACEBACK="+level)
	}
	return capability.Exec(wanted&permitted, listServerArguments(), env)
}

func listServerArguments() []string {
	var server string
	for _, server = range []string{"/usr/bin/sotto", "/usr/bin/sotto-edge", "/usr/bin/sotto-turn"} { // each image has one
		if _, err := os.Stat(server); err == nil {
			break
		}
	}
	return append([]string{server}, os.Args[1:]...)
}
