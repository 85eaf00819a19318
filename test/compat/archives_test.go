package compat

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/auditarchive"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/sealkey"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var (
	selectAuditOrganization = audit.Domain.Query(`SELECT max(org) FROM audit_head`)
	deleteAuditLog          = []store.Query{
		audit.Domain.Query(`DELETE FROM audit_row`), audit.Domain.Query(`DELETE FROM audit_head`), audit.Domain.Query(`DELETE FROM audit_key`),
	}
)

// writeAuditArchive makes the KMS's audit log a month old, and has the server archive it. It returns the file's name.
func writeAuditArchive(t *testing.T, s *server) string {
	dir := datadir.KMS(s.DataDir)
	must.Succeed(t, s.Stop())
	backdateAuditLog(t, dir, 30*24*time.Hour)
	must.Succeed(t, s.Configure("kms.audit_keep_days = 7"), s.Start(must.Context(t)), lab.WaitForServices(must.Context(t), s.Node))
	must.WaitFor(t, "the archive", func() bool {
		return strings.Contains(s.operate(t, "kms", "audit", "list", "localhost"), "audit.archive")
	})
	return encodeJSON(t, filepath.Base(globOne(t, auditarchive.LocateDirectory(dir), "*")))
}

// backdateAuditLog writes the organization's records again with an earlier time. It applies no migration.
func backdateAuditLog(t *testing.T, dir string, age time.Duration) {
	db := must.Get(store.Inspect(t.Context(), store.Config{Database: filepath.Join(dir, "kms.db"), Domains: keyring.Domains()}))(t)
	barrier := seal.New(time.Now)
	must.Succeed(t, barrier.Unseal(t.Context(), db, must.Get(sealkey.Open(datadir.KMSSealKey(dir), dir))(t)))
	log := audit.New(barrier, func() time.Time { return time.Now().Add(-age) })
	must.Succeed(t, db.Update(t.Context(), func(tx *store.Tx) error {
		var organization string
		if err := tx.One(selectAuditOrganization, nil, &organization); err != nil {
			return err
		}
		rows, err := audit.Rows(tx, organization, 0, 1<<20)
		for _, statement := range deleteAuditLog {
			if err == nil {
				_, err = tx.Exec(statement)
			}
		}
		for _, r := range rows {
			if err == nil {
				_, err = log.Append(tx, r.Entry)
			}
		}
		return err
	}), barrier.Seal(), db.Close())
}

// checkAuditArchive follows the chain into the archive.
func checkAuditArchive(t *testing.T, s *server, record string) {
	archives := auditarchive.LocateDirectory(datadir.KMS(s.DataDir))
	readFile(t, archives, decodeJSON[string](t, record))
	s.operate(t, "kms", "audit", "verify", "--archives", archives)
}
