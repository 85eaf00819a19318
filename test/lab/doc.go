// Package lab runs the sotto binary for tests and benchmarks, and injects faults.
//
// A test calls [Start]. The zero [Config] gives one node on loopback with SQLite; its fields add the
// services, PostgreSQL, a cluster behind a load balancer, and network namespaces. [Run] runs a
// command, and [StartProcess] a further server. Programs, such as `sotto bench failover` and
// `make cluster`, call [Launch].
//
// Loopback needs no privileges. The network faults of [Machine] need Config.Namespaces, for which
// the program must first have moved into a namespace of its own with netns.Enter. Its clients then
// have the address netns.Address, and the host's network is never changed.
//
// Guarantees:
//   - A cluster is formed with the commands that an operator uses.
//   - Several labs can run at once, in one process or in several.
//   - A lab's processes, namespaces and files are removed by Close, and also if the program crashes.
//   - Under -short, a test is skipped before it builds or starts a program.
//   - A test fails if a process prints a panic or a report of the race detector.
//   - A test that fails logs the output of its processes. SOTTO_LAB_LOGS=1 logs it always.
//
// The sotto binary links this package for its benchmarks, so it does not import testing.
package lab
