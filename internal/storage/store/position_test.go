package store

import (
	"reflect"
	"testing"
)

func FuzzDecodePositions(f *testing.F) {
	valid := positions{Writer: 7, Databases: map[int64]position{1: {Epoch: 2, Commits: map[int64]int64{0: 3}}}}.encode()
	f.Add(valid)
	f.Add(valid[:20])
	f.Fuzz(func(t *testing.T, file []byte) {
		p := decodePositions(file)
		if again := decodePositions(append(p.encode(), file...)); !reflect.DeepEqual(p, again) {
			t.Errorf("%+v becomes %+v", p, again)
		}
	})
}
