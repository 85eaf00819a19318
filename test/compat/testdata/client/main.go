// Command client exercises a server on loopback through the Go SDK:
//
//	client ACTION URL [ARGUMENT...]
//
// The compatibility tests compile it with the SDK of each release and with the current one. A file
// may use only the API of the release that its build constraint names, or of the first release if it
// has none. An action that creates data prints a JSON record, which its counterpart verifies.
package main

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"log"
	"os"
	"runtime/debug"
	"time"
)

// actions maps names to actions. Files with a build constraint add theirs.
var actions = map[string]func(ctx context.Context, url string, args []string){
	"meet":     meet,
	"populate": populate,
	"verify":   verify,
}

// insecure accepts the test server's self-signed certificate.
var insecure = &tls.Config{InsecureSkipVerify: true}

// watchdog ends a client that hangs, with the stacks of its goroutines.
var watchdog = time.AfterFunc(timeout, func() { panic("timed out") })

const timeout = 2 * time.Minute

func main() {
	log.SetFlags(log.Lshortfile)
	debug.SetTraceback("all")
	action, ok := actions[os.Args[1]]
	if !ok {
		log.Fatalf("unknown action %q", os.Args[1])
	}
	action(context.Background(), os.Args[2], os.Args[3:])
}

func printRecord(record any) { check(json.NewEncoder(os.Stdout).Encode(record)) }

func parseRecord[T any](text string) (record T) {
	check(json.Unmarshal([]byte(text), &record))
	return record
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
