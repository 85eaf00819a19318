// Command tsgen generates the web client's message types, web/src/lib/wire.ts, from package wire, and
// the reference of causes. Run it with "go generate ./signaling/wire". A test of package wire fails
// if a file is out of date.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/signaling/wire/tsgen/ts"
)

func main() {
	out := flag.String("o", "", "file to write the types to")
	reference := flag.String("causes", "", "file to write the reference of causes to")
	flag.Parse()
	if err := errors.Join(writeFile(*out, ts.Generate), writeFile(*reference, ts.GenerateCauseReference)); err != nil {
		fmt.Fprintln(os.Stderr, "tsgen:", err)
		os.Exit(1)
	}
}

func writeFile(out string, generate func(source string) ([]byte, error)) error {
	text, err := generate(".")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(out), 0o755); err != nil {
		return err
	}
	return os.WriteFile(out, text, 0o644)
}
