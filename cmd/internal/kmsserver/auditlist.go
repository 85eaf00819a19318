package kmsserver

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/internal/kms/auditarchive"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/kms/audit"
)

const auditPageSize = 1000

// ListConfig configures ListAudit.
type ListConfig struct {
	Data, Database string
	Domain         string // of the chain
	EventPrefix    string
	After          int64 // row number
}

// ListAudit prints the records of one audit chain as JSON lines. It does not verify them.
func ListAudit(ctx context.Context, c ListConfig, out io.Writer) (err error) {
	s, err := store.Inspect(ctx, service.KMSData(c.Data, c.Database).Store())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	for encoder := json.NewEncoder(out); ; {
		var rows []audit.Row
		if err := s.View(ctx, func(tx *store.Tx) (err error) {
			rows, err = audit.Rows(tx, c.Domain, c.After, auditPageSize)
			return err
		}); err != nil {
			return err
		}
		if len(rows) == 0 && c.After == 0 {
			return errors.New("the domain " + c.Domain + " has no audit log; `sotto kms audit verify` lists the domains")
		} else if len(rows) == 0 {
			return nil
		}
		for _, r := range rows {
			if c.After = r.Seq; !strings.HasPrefix(r.Event, c.EventPrefix) {
				continue
			}
			if err := encoder.Encode(auditarchive.NewRecord(r)); err != nil {
				return err
			}
		}
	}
}
