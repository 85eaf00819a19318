// Package smoketest shows in a few seconds that the real binary carries an encrypted meeting and
// relays TURN traffic. It also observes the protections of docs/reference/security.md from outside the
// processes: in /proc, in their files and on their ports. Its tests run on loopback and need no program
// but Go and the system's own. Those that switch users or read the memory of a service need root.
package smoketest
