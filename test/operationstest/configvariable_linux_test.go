package operationstest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
)

// Commands read the file in SOTTO_CONFIG, as an error that names its invalid key shows.
func TestConfigVariable(t *testing.T) {
	t.Parallel()
	dir := lab.TempDir(t)
	file := lab.WriteFile(t, "sotto.toml", fmt.Sprintf("[server]\ndata_dir = %q\nno_such_key = 1\n", dir))
	backup := " backup -output " + filepath.Join(dir, "out.age") + " -passphrase-file " + lab.WriteFile(t, "phrase", "a long enough passphrase\n")
	for line, reads := range map[string]bool{
		"kms" + backup: true, "identity" + backup: true, "sip" + backup: true,
		"kms audit verify": true, "kms invite": true, "identity invite": true, "config check": true,
		// A service with its own directory must not get the appliance's database.
		"kms" + backup + " -data " + dir: false, "identity invite -data " + dir: false,
	} {
		cmd := lab.Command(t, strings.Fields(line)...)
		cmd.Env = append(cmd.Environ(), "SOTTO_CONFIG="+file)
		if _, _, errs := lab.RunCommand(t, nil, cmd); strings.Contains(errs, "no_such_key") != reads {
			t.Errorf("sotto %s: want reads = %t, got %s", line, reads, errs)
		}
	}
}
