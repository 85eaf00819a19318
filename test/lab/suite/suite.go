// Package suite groups tests by subject, and lets them state what they need.
//
// Call [Require] at the start of a slow test, which then runs only if its suite
// is selected. Call [Selected] to widen a matrix or to guard one assertion in a
// test that also runs without the suite. `make test-all` selects all suites at
// once, so no test may depend on one being left out, except [Timing] and [Soak].
//
// A test states what it needs with [RequireTool], [RequireRoot], [RequireKernel],
// [RequireCommit] and [RequireShared]. Where that is missing, the test is skipped
// with the remedy, or fails with CI=true.
//
// The environment variable SOTTO_SUITE selects suites, as a comma-separated
// list of names. `make test-all SUITE=name` runs every package whose tests
// mention the suite's constant, so a test needs no other registration.
package suite

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// Name identifies a suite.
type Name string

// The suites of `make test-all`. The test runner relies on the value of each
// constant being its identifier in lower case.
const (
	Access      Name = "access"      // credentials that end, membership of spaces, leavers
	Appliance   Name = "appliance"   // the binary: commands, configuration, restarts, backups
	Chaos       Name = "chaos"       // ten minutes of faults in a whole installation under use
	Cluster     Name = "cluster"     // several nodes: failover, partitions, drain, upgrade, cascade
	Compat      Name = "compat"      // earlier releases, built from the git history
	Drill       Name = "drill"       // setup, loss and restore of a machine with every feature
	E2EE        Name = "e2ee"        // end-to-end encrypted meetings
	Identity    Name = "identity"    // single sign-on, directories, second factors, OAuth
	Integration Name = "integration" // vendors' products, the SDK as a package, large spaces
	Kernels     Name = "kernels"     // Debian 12's kernels, Docker and Podman, in QEMU
	Keys        Name = "keys"        // key service, secure channel, accounts
	Media       Name = "media"       // SFU, Go client, recording
	Messaging   Name = "messaging"   // spaces, files, search, compliance
	Operations  Name = "operations"  // packages, certificates, proxies, restores, monitoring
	Services    Name = "services"    // captions, whiteboard, calendar, assistant, incoming mail, XMPP
	Signaling   Name = "signaling"   // meetings, WebSocket, WHIP
	SIP         Name = "sip"         // telephone gateway: softphones, a carrier, dial-out
	Storage     Name = "storage"     // database engines, crashes, injected faults
	Tools       Name = "tools"       // benchmark programs and their peers
	TURN        Name = "turn"        // TURN server and relay
)

// The suites that need an otherwise idle machine. They run one package at a
// time and are not part of `make test-all`.
const (
	Timing Name = "timing" // `make timing`: assertions on wall-clock time, rates and CPU use
	Soak   Name = "soak"   // `make soak`: tests named TestSoak…
)

// Selected reports whether this run includes the suite.
func Selected(name Name) bool {
	return slices.Contains(strings.Split(os.Getenv("SOTTO_SUITE"), ","), string(name))
}

// Require skips the test unless this run includes the suite.
func Require(t testing.TB, name Name) {
	t.Helper()
	if !Selected(name) {
		t.Skipf("runs with SOTTO_SUITE=%s", name)
	}
}
