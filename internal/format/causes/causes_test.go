package causes_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The web client has the same test, in web/src/servertext.test.ts.
func TestGoClientsMatchNoMessages(t *testing.T) {
	matching := regexp.MustCompile(`strings\.(Contains|HasPrefix|HasSuffix)\([\w.]*\.(Message|Detail|Hint|Error\(\)),|\.(Message|Detail|Hint) [!=]= "[^"]`)
	err := filepath.WalkDir(filepath.Join("..", "..", "..", "client"), func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if found := matching.Find(source); found != nil {
			t.Errorf("%s matches the text of an error (%s); send a cause instead", path, found)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
