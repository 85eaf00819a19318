// Command sotto-entrypoint runs the server of a container image with ports below 1024, if the container
// allows them.
package main

import (
	"fmt"
	"os"

	"github.com/sotto-edge/sotto/internal/system/launcher"
)

func main() {
	fmt.Fprintln(os.Stderr, "sotto-entrypoint:", launcher.Start())
	os.Exit(1)
}
