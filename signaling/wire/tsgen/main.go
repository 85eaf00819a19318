// Command tsgen generates the web client's message types, web/src/lib/wire.ts, from package wire. Run
// it with "go generate ./signaling/wire". A test of package wire fails if the file is out of date.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/signaling/wire/tsgen/ts"
)

func main() {
	out := flag.String("o", "", "file to write")
	flag.Parse()
	if err := run(".", *out); err != nil {
		fmt.Fprintln(os.Stderr, "tsgen:", err)
		os.Exit(1)
	}
}

func run(source, out string) error {
	text, err := ts.Generate(source)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(out), 0o755); err != nil {
		return err
	}
	return os.WriteFile(out, text, 0o644)
}
