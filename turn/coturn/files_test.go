package coturn

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestMissingCertificateIsReported(t *testing.T) {
	present := filepath.Join(t.TempDir(), "both.pem")
	must.Succeed(t, os.WriteFile(present, nil, 0o600))
	for key, isReported := range map[string]bool{present: false, present + ".absent": true} {
		result := must.Get(Convert("turnserver.conf", fmt.Appendf(nil, "lt-cred-mech\nrealm=r\nuser=a:b\ncert=%s\npkey=%s\n", present, key), Options{}))(t)
		if result.NoteMissingFiles(); strings.Contains(fmt.Sprint(result.Notes), key+" does not exist") != isReported {
			t.Errorf("%s: %v", key, result.Notes)
		}
	}
}
