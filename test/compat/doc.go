// Package compat tests that programs and data of earlier releases keep working. It has no API.
//
// The lists in testdata record every released command and flag, configuration key, HTTP route,
// signaling message, JSON name, metric and TypeScript SDK name. A test fails if an entry has
// disappeared, or if there is a new one that is not recorded yet. To record new entries and
// regenerate the references in docs/reference, run
//
//	go test ./test/compat -update
//
// That command only adds to the lists. Remove an entry by hand: a released one needs an upgrade step
// in the changelog.
// Hidden flags, and routes whose path is assembled at run time, cannot be discovered: add them to
// the list by hand, and the tests probe for them. The test of the commands and flags is
// TestReleasedCommandLine in cmd/sotto, which has their grammar; -update runs it too.
//
// Go names are not listed. The last release's examples and the Go blocks of its manual must compile;
// testdata/documented declares what the blocks of each page take for granted.
//
// Each directory in testdata/releases holds what one release wrote: a data directory, backups, a
// recovery kit, a record of their contents, and configuration files with all of its keys. The current
// binary opens them, and the current SDK uses the data. The admin token and the services'
// certificates in them are valid for ten years; otherwise any clock from 2026 on will do.
//
// The suite compat builds the releases from the git history, and keeps the results in
// .tools/releases:
//
//   - apidiff compares client and client/messaging with the last release.
//   - The last release's Go client uses the current server, and shares an encrypted meeting with current
//     clients. web/e2e/core/compat/compat.test.mjs does the same with its SDK bundle and with
//     the browser profile of each release.
//   - A cluster is upgraded from the last release while an encrypted meeting goes on.
//
// To add a release, make its commit lastRelease, append that to releases, write its configuration files, and run
//
//	go test ./test/compat -run TestWriteReleasedData -write-data COMMIT
//
// If it stores a new kind of data, first add an entry to features.
//
// The tests that need the binary are skipped with -short. SOTTO_BIN names a binary to test instead
// of building one.
package compat
