package container

import (
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// Of a write that failed nothing is left in a file that is closed, whether the disk has room again by then or not.
func TestTorn(t *testing.T) {
	type writer interface {
		Flush() error
		Close() error
		Written() int64
	}
	for _, tt := range []struct {
		name string
		open func(*memory) (writer, func(int64) error, error)
	}{
		{"ogg", func(m *memory) (writer, func(int64) error, error) {
			o, err := NewOgg(m, 1, 1)
			return o, func(s int64) error { return o.Write(s*OpusRate, append([]byte{0xfc}, make([]byte, 1000)...)) }, err
		}},
		{"matroska", func(m *memory) (writer, func(int64) error, error) {
			w, err := NewMatroska(m, VideoConfig{Codec: rtp.VP8, Width: 2, Height: 2})
			return w, func(s int64) error { return w.Write(s*1e9, true, make([]byte, 1000)) }, err
		}},
		{"rtpdump", func(m *memory) (writer, func(int64) error, error) {
			d, err := NewDump(m, new(memory), 0)
			return d, func(s int64) error { return d.Write(s*1e9, 0, false, make([]byte, 1000)) }, err
		}},
	} {
		for _, full := range []bool{false, true} {
			var m memory
			w, write, err := tt.open(&m)
			if err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(write(0), w.Flush()); err != nil {
				t.Fatal(err)
			}
			m.full = true
			if errors.Join(write(1), w.Flush()) == nil {
				t.Fatalf("%s: a full disk took it", tt.name)
			}
			m.full = full
			_ = w.Close()
			want := w.Written()
			if d, ok := w.(*Dump); ok {
				want = d.out.off
			}
			if int64(len(m.b)) != want {
				t.Errorf("%s, full at the end %t: %d bytes, %d of them written", tt.name, full, len(m.b), want)
			}
		}
	}
}
