// Package killtest kills each program after each system call that changes the disk, and checks that it
// recovers. It has no API.
//
// A first run of a scenario lists its points. Every further run is killed at one of them, together with
// all child processes. Afterwards:
//
//   - A killed command can be repeated, unless it had finished.
//   - The server starts with all that it had acknowledged, and accepts new data.
//   - No hidden or temporary file is left.
//
// KILL_POINTS is the number of points in each scenario, or "all", and KILL_SEED selects them. A kill
// leaves the page cache intact, so these tests do not check fsync.
package killtest
