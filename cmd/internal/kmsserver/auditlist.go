package kmsserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/auditarchive"
)

// ListConfig configures ListAudit.
type ListConfig struct {
	Data, Database string
	Domain         string // of the chain
	EventPrefix    string
	After          int64    // row number
	Archives       []string // further directories
}

// ListAudit prints the records of one audit chain as JSON lines, archived ones included. It fails
// after printing if some are left out. It does not verify those in the database.
func ListAudit(ctx context.Context, c ListConfig, out io.Writer) (err error) {
	s, err := store.Inspect(ctx, service.KMSData(c.Data, c.Database).Store())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	encoder, found := json.NewEncoder(out), false
	dirs := slices.Concat(c.Archives, []string{auditarchive.LocateDirectory(c.Data)})
	err = auditarchive.List(ctx, s, dirs, c.Domain, c.After, func(r audit.Row) error {
		if found = true; !strings.HasPrefix(r.Event, c.EventPrefix) {
			return nil
		}
		return encoder.Encode(auditarchive.NewRecord(r))
	})
	if omission, ok := errors.AsType[auditarchive.OmissionError](err); ok {
		return fmt.Errorf("%w\nName the directories with other copies of the archives in --archives, or skip these rows with --after %d", err, omission.Last)
	} else if err == nil && !found && c.After == 0 {
		return errors.New("the domain " + c.Domain + " has no audit log; `sotto kms audit verify` lists the domains")
	}
	return err
}
