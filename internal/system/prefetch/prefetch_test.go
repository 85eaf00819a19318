package prefetch

import (
	"io"
	"runtime"
	"strings"
	"testing"
	"unsafe"
)

func TestListRanges(t *testing.T) {
	var s struct {
		a, b int64
		c    [100]byte
		d    int64
	}
	var pinner runtime.Pinner // on the stack, s would move when the stack grows
	pinner.Pin(&s)
	defer pinner.Unpin()
	var l List
	Add(&l, &s)
	Add(&l, (*int)(nil))
	AddFields(&l, &s.b, &s.c)
	reader := strings.NewReader("")
	AddPointee(&l, io.Reader(reader))
	AddPointee(&l, nil)
	AddPointee(&l, 7)
	want := List{
		n:      3,
		starts: [listSize]uintptr{uintptr(unsafe.Pointer(&s)), uintptr(unsafe.Pointer(&s.b)), uintptr(unsafe.Pointer(reader))},
		sizes:  [listSize]uint16{uint16(unsafe.Sizeof(s)), 108, uint16(unsafe.Sizeof(*reader))},
	}
	if l != want {
		t.Errorf("got %+v, want %+v", l, want)
	}
	for range 2 * listSize {
		Add(&l, &s.d)
	}
	if l.n != listSize {
		t.Errorf("the list holds %d ranges", l.n)
	}
}

// Unmapped addresses do not fault, and nothing is allocated.
func TestFetchIsOnlyAHint(t *testing.T) {
	var l List
	l.add(1, 4096)
	l.add(^uintptr(0)>>1, 64)
	allocations := testing.AllocsPerRun(10, func() {
		l.Fetch()
		Object((*[256]byte)(nil))
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}
