package archtest

import (
	"regexp"
	"testing"
)

// An invalid expression would otherwise panic only at its first use.
func TestLazyExpressionsCompile(t *testing.T) {
	_, files := loadRepository(t)
	call, found := regexp.MustCompile("lazyregexp\\.New\\(`(.*)`\\)"), 0
	for _, f := range files {
		for _, match := range call.FindAllSubmatch(f.Text, -1) {
			found++
			if _, err := regexp.Compile(string(match[1])); err != nil {
				t.Errorf("%s: %v", f.Path, err)
			}
		}
	}
	if found == 0 {
		t.Error("found no expression")
	}
}
