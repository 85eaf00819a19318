package mount

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

const exampleTable = `UUID=1 / ext4 defaults 0 1
/swap none swap sw
proc /proc proc
#nas:/old DIR/old nfs
nas:/a DIR/my\040nas/ nfs nofail 0 0
nas:/b DIR/absent nfs
/proc DIR/unbound none ro,bind
DIR/bound DIR/bound none bind
`

func TestUnmountedEntries(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, os.Mkdir(dir+"/my nas", 0o700), os.Mkdir(dir+"/bound", 0o700), os.Mkdir(dir+"/unbound", 0o700), os.Symlink("my nas", dir+"/link"))
	entries := parseTable(strings.ReplaceAll(exampleTable, "DIR", dir))
	for path, usable := range map[string]bool{
		"/proc/sys": true, dir + "/old": true, dir + "/my nas2": true, dir + "/bound": true,
		dir + "/my nas": false, dir + "/link/new/sotto": false, dir + "/absent/sotto": false, dir + "/unbound": false,
	} {
		if err := checkEntries(entries, path); (err == nil) != usable {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func FuzzParseTable(f *testing.F) {
	f.Add(exampleTable)
	f.Fuzz(func(t *testing.T, table string) {
		for _, e := range parseTable(table) {
			if !filepath.IsAbs(e.target) {
				t.Errorf("relative mount point %q", e.target)
			}
		}
	})
}
