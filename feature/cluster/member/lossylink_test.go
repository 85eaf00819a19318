package member

import "testing"

func TestClassifyLink(t *testing.T) {
	for name, c := range map[string]struct {
		isLost func(i int) bool
		want   linkQuality
	}{
		"clean":                  {func(int) bool { return false }, linkUsable},
		"5 % loss":               {func(i int) bool { return i%20 == 0 }, linkUsable},
		"17 % loss":              {func(i int) bool { return i%6 == 0 }, linkUnclear},
		"33 % loss":              {func(i int) bool { return i%3 == 0 }, linkLossy},
		"80 % loss":              {func(i int) bool { return i%5 != 0 }, linkLossy},
		"a short cut":            {func(i int) bool { return i > 25 && i < 75 }, linkUnclear},
		"a cut with little loss": {func(i int) bool { return i > 25 && i < 75 || i%20 == 0 }, linkUnclear},
		"the end of a cut":       {func(i int) bool { return i < 55 }, linkUnclear},
		"a cut":                  {func(int) bool { return true }, linkSilent},
	} {
		answered := make([]bool, 100)
		for i := range answered {
			answered[i] = !c.isLost(i)
		}
		if got := classifyLink(answered); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
