package backups

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	signersRow      = "backup/signers"
	registerTimeout = time.Minute
	maxStatusBytes  = 64 << 10
)

// trustList is what the KMS's part says about the other parts.
type trustList struct {
	// Signers has every machine that has run this KMS, and the appliance's key.
	Signers []signer `json:"signers"`
	// Signed has the services that are known to sign. Others may have only an earlier release's backups.
	Signed map[string]signedPart `json:"signed"`
	// Shared means that the KMS is on PostgreSQL, so there may be other nodes.
	Shared bool `json:"shared,omitempty"`
}

// signer has the public keys of one machine, in hex by service.
type signer struct {
	Node string            `json:"node,omitempty"`
	Keys map[string]string `json:"keys"`
}

// signedPart is a service's last scheduled backup in a destination, if that is known.
type signedPart struct {
	File string `json:"file,omitempty"`
	Key  string `json:"key,omitempty"`
}

// signerRegistry keeps the signers in the KMS's database, which all nodes share and a restore inherits.
type signerRegistry struct {
	DataDir string            `json:"data_dir"`
	Keys    map[string]string `json:"keys"` // of this machine

	store store.Config
}

// openSignerRegistry registers this machine. It returns nil except in the KMS of an appliance.
func openSignerRegistry(target Target, log *slog.Logger) *signerRegistry {
	r := &signerRegistry{store: store.Config{Database: target.Store.Database, Domains: []*store.Domain{sharedstate.Domain}, Connections: 2}}
	if !target.isKMS() || json.Unmarshal([]byte(os.Getenv(signersVariable)), r) != nil {
		return nil
	}
	if _, err := r.registerKeys(); err != nil {
		log.Error("cannot register the backup signing keys of this node", "err", err)
	}
	return r
}

// registerKeys returns all signers.
func (r *signerRegistry) registerKeys() (signers []signer, _ error) {
	ctx, cancel := context.WithTimeout(context.Background(), registerTimeout)
	defer cancel()
	db, err := store.Inspect(ctx, r.store)
	if err != nil {
		return nil, err
	}
	node := readPublishedNodeName(r.DataDir)
	err = db.Update(ctx, func(tx *store.Tx) error {
		signers = nil
		if _, err := sharedstate.Get(tx, signersRow, time.Time{}, &signers); err != nil {
			return err
		}
		switch i := slices.IndexFunc(signers, func(s signer) bool { return maps.Equal(s.Keys, r.Keys) }); {
		case i < 0:
			signers = append(signers, signer{node, r.Keys})
		case signers[i].Node == "" && node != "": // only once, because the appliance supplies the name
			signers[i].Node = node
		default:
			return nil
		}
		return sharedstate.Put(tx, signersRow, signers, time.Time{})
	})
	return signers, errors.Join(err, db.Close())
}

func (r *signerRegistry) buildTrustList(o order) (*trustList, error) {
	signers, err := r.registerKeys()
	list := &trustList{Signers: signers, Signed: map[string]signedPart{}, Shared: store.Remote(r.store.Database)}
	if key := o.CoreKey; key != "" {
		list.Signers = append(list.Signers, signer{Keys: map[string]string{supervisor.Core: key}})
	}
	for _, service := range append(slices.Collect(maps.Keys(r.Keys)), supervisor.Core) {
		if last, signs := r.readLastPart(service, o); signs {
			list.Signed[service] = last
		}
	}
	return list, err
}

// readLastPart reads the status that a service's unit publishes, which the service's own database brings
// from the node that holds its lease. A child process depends on its parent in any case.
func (r *signerRegistry) readLastPart(service string, o order) (last signedPart, signs bool) {
	if service == supervisor.Core || !datadir.IsSeparated(r.DataDir) {
		last = o.Last[service]
		return last, last.Key != ""
	}
	dir := datadir.BackupState(datadir.Published(r.DataDir, service))
	status, _ := regular.Read(dir, o.To) // zero until the first backup
	if status.Signer != "" || !status.Made.IsZero() {
		return signedPart{status.SignedFile, status.Signer}, status.Signer != ""
	}
	// The appliance can add a destination and give the KMS the first turn there.
	names, _ := fs.Glob(os.DirFS(dir), "*-status.json") // the pattern is valid
	return last, slices.ContainsFunc(names, func(name string) bool {
		text, err := atomicfile.Read(filepath.Join(dir, name), maxStatusBytes)
		return err == nil && json.Unmarshal(text, &status) == nil && status.Signer != ""
	})
}
