package memo

import (
	"errors"
	"testing"
)

func TestTable(t *testing.T) {
	defer enabled.Store(false)
	table := Table[string]{Size: 2}
	for i, step := range []struct {
		a, b            string
		fails, computes bool
	}{
		{"a", "b", false, true}, // before Enable
		{"a", "b", false, true},
		{"a", "b", false, false},
		{"ab", "", false, true},
		{"bad", "", true, true},
		{"bad", "", true, true},
		{"c", "", false, true},
		{"a", "b", false, false},
		{"d", "", false, true},
		{"ab", "", false, true}, // evicted
	} {
		computed := false
		got, err := table.Compute(func() (_ string, err error) {
			if computed = true; step.fails {
				err = errors.New("invalid")
			}
			return step.a, err
		}, []byte(step.a), []byte(step.b))
		if got != step.a || (err != nil) != step.fails || computed != step.computes {
			t.Errorf("step %d: %q, %v, computed: %v", i, got, err, computed)
		}
		Enable()
	}
}
