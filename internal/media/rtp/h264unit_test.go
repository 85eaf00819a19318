package rtp

import "testing"

func TestH264Reader(t *testing.T) {
	type found struct {
		units                   int
		start, bFrame, recovery bool
	}
	for name, c := range map[string]struct {
		payload []byte
		want    found
	}{
		"IDR":                    {[]byte{0x65, 0x88}, found{units: 1, start: true}},
		"second slice":           {[]byte{0x65, 0x40}, found{units: 1}},
		"P slice":                {[]byte{0x41, 0x9a}, found{units: 1, start: true}},
		"B slice in an FU-A":     {[]byte{0x1c, 0x81, 0x9e}, found{units: 1, start: true, bFrame: true}},
		"later fragment":         {[]byte{0x1c, 0x01, 0x9e}, found{}},
		"second SEI message":     {[]byte{0x06, 1, 1, 6, 6, 1, 0xc4, 0x80}, found{units: 1, recovery: true}},
		"other SEI message":      {[]byte{0x06, 5, 2, 6, 1, 0x80}, found{units: 1}},
		"STAP-A, last truncated": {[]byte{0x78, 0, 2, 0x68, 0xce, 0, 2, 0x65, 0x88, 0, 9, 0x65}, found{units: 2, start: true}},
	} {
		var got found
		r := NewH264Reader(c.payload)
		for u, ok := r.Next(); ok; u, ok = r.Next() {
			got = found{got.units + 1, got.start || u.StartsFrame(), got.bFrame || u.StartsBFrame(), got.recovery || u.IsRecoveryPoint()}
		}
		if got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func FuzzH264Reader(f *testing.F) {
	f.Add([]byte{0x78, 0, 2, 0x68, 0xce, 0, 5, 0x06, 6, 1, 0xc4, 0x80})
	f.Add([]byte{0x1c, 0x81, 0x9e})
	f.Fuzz(func(t *testing.T, payload []byte) {
		size := 0
		r := NewH264Reader(payload)
		for u, ok := r.Next(); ok; u, ok = r.Next() {
			_ = u.PPSID()
			if size += 1 + len(u.Body); size > len(payload) || u.StartsBFrame() && u.IsRecoveryPoint() {
				t.Fatalf("unit %+v of %x", u, payload)
			}
		}
	})
}
