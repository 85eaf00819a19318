// Package tlsbuffer frees the read buffers of an idle TLS connection.
//
// crypto/tls keeps one buffer as large as the ClientHello, and one at least as large as the largest
// record that it has received, for the life of a connection. It has no API to shrink them, so
// [Release] writes to unexported fields of [tls.Conn].
//
// Guarantees:
//   - Only empty buffers are dropped, under the connection's read lock, and their memory is not reused.
//     No key or other protocol state is accessed.
//   - Release does nothing unless the Go release is the reviewed one and the fields have the expected types.
package tlsbuffer

import (
	"bytes"
	"crypto/tls"
	"net"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"unsafe"
)

// reviewedRelease is the Go release in whose crypto/tls/conn.go the mutex of Conn.in guards rawInput,
// input and hand, and their zero values are valid between two reads. Check both before changing it.
const reviewedRelease = "go1.26."

// maxRetained is the capacity up to which a buffer is kept, so that small records allocate nothing.
const maxRetained = 1024

// fields holds the offsets of fields in tls.Conn.
type fields struct{ mutex, rawInput, input, hand uintptr }

var offsets, supported = findFields()

func findFields() (f fields, ok bool) {
	ok = strings.HasPrefix(runtime.Version(), reviewedRelease) &&
		findField[sync.Mutex](&f.mutex, "in", "Mutex") &&
		findField[bytes.Buffer](&f.rawInput, "rawInput") &&
		findField[bytes.Reader](&f.input, "input") &&
		findField[bytes.Buffer](&f.hand, "hand")
	return f, ok
}

// findField stores the offset of a nested field of tls.Conn, and reports whether it exists with type T.
func findField[T any](offset *uintptr, path ...string) bool {
	t := reflect.TypeFor[tls.Conn]()
	for _, name := range path {
		if t.Kind() != reflect.Struct {
			return false
		}
		field, ok := t.FieldByName(name)
		if !ok || len(field.Index) != 1 { // a promoted field's offset is relative to another struct
			return false
		}
		*offset, t = *offset+field.Offset, field.Type
	}
	return t == reflect.TypeFor[T]()
}

// Wrapper is a connection that reads from a TLS connection.
type Wrapper interface {
	UnwrapTLS() *tls.Conn
}

// Release frees the read buffers of conn that are large and empty. It never blocks, and does nothing if
// a read or handshake is in progress, or conn is neither a *tls.Conn nor a [Wrapper].
func Release(conn net.Conn) {
	if wrapper, ok := conn.(Wrapper); ok {
		conn = wrapper.UnwrapTLS()
	}
	c, ok := conn.(*tls.Conn)
	if !ok || !supported {
		return
	}
	base := unsafe.Pointer(c)
	mutex := (*sync.Mutex)(unsafe.Add(base, offsets.mutex))
	if !mutex.TryLock() {
		return
	}
	defer mutex.Unlock()
	dropIfEmpty((*bytes.Buffer)(unsafe.Add(base, offsets.hand)))
	// input is the unread plaintext, a view into rawInput.
	if input := (*bytes.Reader)(unsafe.Add(base, offsets.input)); input.Len() == 0 {
		input.Reset(nil)
		dropIfEmpty((*bytes.Buffer)(unsafe.Add(base, offsets.rawInput)))
	}
}

func dropIfEmpty(b *bytes.Buffer) {
	if b.Len() == 0 && b.Cap() > maxRetained {
		*b = bytes.Buffer{}
	}
}
