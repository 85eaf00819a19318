// Command sotto-with-ebpf runs the server of a container image with the capabilities for kernel forwarding.
package main

import (
	"fmt"
	"os"

	"github.com/sotto-edge/sotto/internal/system/launcher"
)

func main() {
	fmt.Fprintln(os.Stderr, "sotto-with-ebpf:", launcher.StartWithCapabilities())
	os.Exit(1)
}
