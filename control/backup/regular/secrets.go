package regular

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
)

// hashSecrets identifies the files of a backup, and the storage key that protects the local key. A change
// of either needs a new local key, because an earlier copy of the data directory has the present one.
func (k *Keeper) hashSecrets(m backup.Manifest) string {
	sum := sha256.New()
	fmt.Fprintln(sum, secretfile.IdentifyKey(k.file))
	for _, e := range m.Entries {
		if strings.HasPrefix(e.Name, "files/") && !strings.HasSuffix(e.Name, "-marker") { // the first upload to a destination adds one
			fmt.Fprintln(sum, e.Name, e.SHA256)
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}
