package edition

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// CheckDirectory returns an error if a data directory has data of a feature that the program lacks. It
// changes nothing.
func (e Edition) CheckDirectory(dir string) error {
	if e == Full {
		return nil
	}
	if kind := datadir.Detect(dir); kind != datadir.KindUnknown && kind != datadir.KindCore {
		return fmt.Errorf("%s is the data directory of %s: use the program %s, or choose another directory with --data", dir, kind.Title(), Full)
	}
	for _, place := range []struct {
		path string
		feature
	}{
		{datadir.Identity(dir), accounts},
		{datadir.KMS(dir), keys},
		{datadir.Files(dir), messaging},
		{datadir.Content(dir), messaging},
		{datadir.Inbound(dir), messaging},
		{datadir.SIP(dir), telephony},
		{datadir.Streaming(dir), streaming},
		{datadir.Captions(dir), captions},
		{datadir.Recordings(dir, ""), recording},
		{datadir.Recorder(dir), recording},
		{datadir.Cluster(dir), cluster},
		{datadir.CoreDatabase(dir), meetings},
		{datadir.OwnerToken(dir), meetings},
	} {
		if e.lacks(place.feature) && hasData(place.path) {
			program := Full.String()
			if place.smallest == Edge { // its database would tell, but this program cannot read one
				program = fmt.Sprintf("%s or %s", Edge, Full)
			}
			return fmt.Errorf("%s has data of %s, which %s does not include: use the program %s, or choose another directory with --data", place.path, place.name, e, program)
		}
	}
	return nil
}

// hasData reports whether a path is a file, or a directory that is not known to be empty. That of a service
// may belong to another user.
func hasData(path string) bool {
	if _, err := os.Lstat(path); err != nil {
		return false // opening the data directory reports an error
	}
	entries, err := os.ReadDir(path)
	return len(entries) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist)
}

// CheckSchemas returns an error if a database with the given schemas has data of a feature that the program
// lacks. sotto creates the schemas of all its features at once, so one of them stands for the others, and
// the new schemas of a later version of this program are accepted.
func (e Edition) CheckSchemas(database string, schemas []string) error {
	isService := func(kind datadir.Kind) bool { return kind != datadir.KindCore }
	if e == Full || !slices.Contains(schemas, "messaging") && !slices.ContainsFunc(datadir.KindsOf(schemas), isService) {
		return nil
	}
	return fmt.Errorf("%s has tables of features that %s does not include: use the program %s, or choose another database", database, e, Full)
}
