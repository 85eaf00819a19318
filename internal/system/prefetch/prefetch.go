// Package prefetch asks the processor to load memory that is about to be used.
//
// A media thread that has slept finds its caches cold, and the state of one session is a chain of
// pointers: followed one by one, each link is a cache miss. Requested together, the misses overlap.
//
// A prefetch is only a hint. It never faults, so a [List] may hold the address of an object that
// has been freed, and it keeps no object alive. On architectures other than amd64 and arm64 it does
// nothing.
package prefetch

import (
	"reflect"
	"unsafe"
)

// Object requests *p.
func Object[T any](p *T) { fetch(uintptr(unsafe.Pointer(p)), unsafe.Sizeof(*p)) }

// Fields requests the fields of a struct from *first to *last.
func Fields[F, L any](first *F, last *L) {
	start := uintptr(unsafe.Pointer(first))
	fetch(start, uintptr(unsafe.Pointer(last))+unsafe.Sizeof(*last)-start)
}

// listSize is the capacity of a List. Further ranges are ignored.
const listSize = 18

// List holds memory ranges that are used together. The zero value is empty.
type List struct {
	n      int
	sizes  [listSize]uint16
	starts [listSize]uintptr
}

// Add adds *p to a list, unless p is nil.
func Add[T any](l *List, p *T) { l.add(uintptr(unsafe.Pointer(p)), unsafe.Sizeof(*p)) }

// AddFields adds the fields of a struct from *first to *last.
func AddFields[F, L any](l *List, first *F, last *L) {
	start := uintptr(unsafe.Pointer(first))
	l.add(start, uintptr(unsafe.Pointer(last))+unsafe.Sizeof(*last)-start)
}

// AddPointee adds the object behind an interface value that holds a pointer.
func AddPointee(l *List, x any) {
	if v := reflect.ValueOf(x); v.Kind() == reflect.Pointer {
		l.add(v.Pointer(), v.Type().Elem().Size())
	}
}

func (l *List) add(start, size uintptr) {
	if start != 0 && l.n < listSize {
		l.starts[l.n], l.sizes[l.n] = start, uint16(min(size, 1<<12))
		l.n++
	}
}

// Fetch requests every range of the list.
func (l *List) Fetch() {
	for i := range l.n {
		fetch(l.starts[i], uintptr(l.sizes[i]))
	}
}
