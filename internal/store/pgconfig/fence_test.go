package pgconfig

import "testing"

func TestFenceRisesForOneSystem(t *testing.T) {
	for _, c := range []struct {
		fence Fence
		want  bool
	}{{Fence{"71", 2}, true}, {Fence{"71", 1}, false}, {Fence{"71", 0}, false}, {Fence{"71", 2}, true}, {Fence{"72", 0}, true}} {
		if got := RaiseFence(c.fence); got != c.want {
			t.Errorf("%v: got %v", c.fence, got)
		}
	}
}

func FuzzParseFence(f *testing.F) {
	for _, seed := range []string{"7312/1\n", "-5/007", "/", "1/99999999999"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		fence, ok := ParseFence(text)
		if again, valid := ParseFence(fence.String()); valid != ok || again != fence {
			t.Errorf("%q is %v, and then %v", text, fence, again)
		}
	})
}
