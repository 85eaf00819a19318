package archtest

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/test/lab/must"
)

var update = flag.Bool("update", false, "rewrite the lists of imports of the small programs")

// coreFeatures are the directories of feature that sotto-edge may import.
var coreFeatures = []string{"meetings", "turnserver", "cluster", "access", "operations", "backups"}

// A change to one of the lists shows a reviewer what a small program gains.
func TestImportsOfSmallPrograms(t *testing.T) {
	_, files := loadRepository(t)
	for program, forbidden := range map[string]string{
		"sotto-edge": `^(client|bench|feature/identity|kms/keyring|cmd/internal/(features|service))(/|$)`,
		"sotto-turn": `^(client|bench|sfu|signaling|perc|kms|web)(/|$)|^internal/storage/store$|^feature/(meetings|access|cluster/member)$`,
	} {
		imports, file := ListImports(files, "cmd/"+program), filepath.Join(root, "cmd", program, "imports.txt")
		for _, pkg := range imports {
			c, _ := classify(pkg)
			if c.layer == feature && !slices.Contains(coreFeatures, c.name) || regexp.MustCompile(forbidden).MatchString(pkg) {
				t.Errorf("%s imports %s", program, pkg)
			}
		}
		if *update {
			must.Succeed(t, os.WriteFile(file, []byte(strings.Join(imports, "\n")+"\n"), 0o644))
		}
		if diff := cmp.Diff(strings.Fields(string(must.Get(os.ReadFile(file))(t))), imports); diff != "" {
			t.Errorf("the imports of %s have changed; if it needs them, run `go test ./test/archtest -update` (-listed +imported):\n%s", program, diff)
		}
	}
}
