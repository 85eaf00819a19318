// Package smoketest shows in a few seconds that the real binary carries an encrypted meeting and
// relays TURN traffic. Its tests run on loopback, and need neither root nor any program but Go.
package smoketest
