// Package enrollment lets several instances of the KMS or of the identity service share one
// PostgreSQL database, and keeps an instance with other secrets from serving the same domain.
//
// The database records the fingerprints of the service's secrets. A process calls [Instance.Await]
// before it opens the database and [Instance.Register] once its secrets exist. [Instance.Invite] and
// [Instance.Join] copy the secrets to another node without involving the appliance.
package enrollment

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Role is the position in a cluster of the appliance that runs an instance.
type Role string

// The roles.
const (
	Unclustered Role = ""
	FirstNode   Role = "first"  // may create the service
	JoinedNode  Role = "joined" // must join the service
)

// Instance is one node's instance of a service.
type Instance struct {
	Service  datadir.Kind // KindKMS or KindIdentity
	Schema   Schema
	Domain   string
	Dir      string
	Database string // empty: SQLite in Dir
	SealKey  string // key file of a KMS

	// The remaining fields are for Await and Register.
	Role                Role
	Supervised          bool // an appliance runs the instance
	ExternalCertificate bool // the operator supplies the certificate

	protectedKey []byte // the seal key, if a systemd credential replaces its file
}

// Schema describes the database of a service.
type Schema struct {
	Describe func(dir, database string) *supervisor.Data
	// Items names what cannot move to another domain, in the plural.
	Items      string
	CountItems func(ctx context.Context, s *store.Store, domain string) (int, error)
	// ReleaseDomain forgets a domain that has no items. It may be nil.
	ReleaseDomain func(ctx context.Context, s *store.Store, domain string) error
}

const (
	certificateFile = "certificate.pem"
	seedFile        = "seed"
	membershipFile  = "membership.json"
	maxFileBytes    = 64 << 10
)

// record describes the service in its database.
type record struct {
	ID           string            `json:"id"`
	Fingerprints map[string]string `json:"fingerprints"` // by file name
}

// membership is the content of membershipFile.
type membership struct {
	ID      string `json:"id"`      // of the service
	Cluster bool   `json:"cluster"` // false: this node created the service outside a cluster
	// Marked is false if an earlier version wrote the file, which then shows a loss instead of the loss marker.
	Marked bool `json:"marked"`
}

func (in Instance) recordName() string { return "service/" + in.Domain }

func (in Instance) title() string { return in.Service.Title() }

func (in Instance) storeConfig(database string) store.Config {
	return in.Schema.Describe(in.Dir, database).Store()
}

func (in Instance) sqliteFile() string { return in.storeConfig("").Database }

// pinnedFiles returns the files that must be equal on all instances. A KMS checks its seal itself,
// and clients accept any static-seed that the certificate vouches for.
func (in Instance) pinnedFiles() (names []string) {
	if in.Service == datadir.KindIdentity {
		names = append(names, seedFile)
	}
	if !in.ExternalCertificate {
		names = append(names, certificateFile)
	}
	return names
}

// readFingerprints returns the fingerprints of the pinned files that exist.
func (in Instance) readFingerprints() (map[string]string, error) {
	fingerprints := map[string]string{}
	for _, name := range in.pinnedFiles() {
		switch content, err := secretfile.Read(filepath.Join(in.Dir, name)); {
		case err == nil:
			sum := sha256.Sum256([]byte("sotto enrollment 1\x00" + strings.TrimSpace(string(content))))
			fingerprints[name] = hex.EncodeToString(sum[:])
		case !errors.Is(err, fs.ErrNotExist):
			return nil, err
		}
	}
	return fingerprints, nil
}

// readMembership returns the zero value if the file is missing or damaged.
func (in Instance) readMembership() (m membership) {
	text, err := os.ReadFile(filepath.Join(in.Dir, membershipFile))
	if err != nil || json.Unmarshal(text, &m) != nil {
		return membership{}
	}
	return m
}

func (in Instance) writeMembership(m membership) error {
	if m.Marked = true; in.readMembership() == m {
		return nil
	}
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return atomicfile.Put(filepath.Join(in.Dir, membershipFile), append(text, '\n'), 0o600)
}

// database is a PostgreSQL database that was opened without changing its schema.
type database struct {
	*store.Store
	empty  bool    // it has no tables of the service
	record *record // nil: no instance has registered for the domain
}

// inspectDatabase refuses the database of another service.
func (in Instance) inspectDatabase(ctx context.Context) (_ database, err error) {
	s, err := store.Inspect(ctx, in.storeConfig(in.Database))
	if err != nil {
		return database{}, err
	}
	defer func() {
		if err != nil {
			_ = s.Close()
		}
	}()
	domains, err := s.PostgresDomains(ctx)
	if err != nil {
		return database{}, err
	}
	owners := datadir.KindsOf(domains)
	db := database{Store: s, empty: !slices.Contains(owners, in.Service)}
	if db.empty && len(owners) > 0 {
		return database{}, refusef("the database belongs to %s: give %s a database of its own", owners[0].Title(), in.title())
	}
	var service record
	found, err := sharedstate.Inspect(ctx, s, in.recordName(), &service)
	if found {
		db.record = &service
	}
	return db, err
}

func (in Instance) readRecord(tx *store.Tx) (*record, error) {
	var r record
	if found, err := sharedstate.Get(tx, in.recordName(), time.Time{}, &r); err != nil || !found {
		return nil, err
	}
	return &r, nil
}

func fileExists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// refusal is a problem that the operator must resolve.
type refusal string

func (r refusal) Error() string { return string(r) }

func refusef(format string, args ...any) error { return refusal(fmt.Sprintf(format, args...)) }
