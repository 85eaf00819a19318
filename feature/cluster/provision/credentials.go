package provision

import (
	"context"
	"errors"
	"io/fs"

	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

func (l Layout) isProtected() bool {
	return servicesecrets.Machine{DataDir: l.DataDir, Services: l.Services}.HasCredentials()
}

func (f file) isDatabaseFile() bool {
	_, ok := servicesecrets.FindDatabaseFile(f.Path)
	return ok
}

// storeCredential writes a servicesecrets.DatabaseFile on a protected machine.
func (l Layout) storeCredential(path string, content []byte) (err error) {
	var key []byte
	if !l.Config.KMS.Sealed {
		// A joining node gets its seal key later, and then writes the recovery copies.
		if key, err = sealkey.Read(datadir.KMSSealKey(datadir.KMS(l.DataDir))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		defer clear(key)
	}
	f, _ := servicesecrets.FindDatabaseFile(path)
	return f.Store(context.Background(), content, key)
}
