package pgconfig

import "testing"

func TestFenceRisesForOneDatabase(t *testing.T) {
	for _, c := range []struct {
		fence Fence
		want  bool
	}{
		{Fence{"71", "5", 2}, true},
		{Fence{"71", "5", 1}, false},
		{Fence{"71", "5", 0}, false},
		{Fence{"71", "5", 2}, true},
		{Fence{"71", "6", 0}, true},
		{Fence{"72", "5", 0}, true},
	} {
		if got := RaiseFence(c.fence); got != c.want {
			t.Errorf("%v: got %v", c.fence, got)
		}
	}
}

func FuzzParseFence(f *testing.F) {
	for _, seed := range []string{"7312/16384/1\n", "-5/1/007", "/", "1/1/99999999999"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		fence, ok := ParseFence(text)
		if again, valid := ParseFence(fence.String()); valid != ok || again != fence {
			t.Errorf("%q is %v, and then %v", text, fence, again)
		}
	})
}
