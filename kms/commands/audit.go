package commands

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/auditarchive"
	"github.com/sotto-edge/sotto/kms/wire"
)

const (
	// maxScannedRecords bounds the work of one request with a filter.
	maxScannedRecords = 20_000
	scanBatch         = 500
	// maxPageBytes allows for the escaping of the output, which at most doubles it.
	maxPageBytes = wire.MaxText/2 - 2048
	maxProblems  = 20
)

type auditQuery struct {
	Before  int64         `json:"before"`
	Limit   int           `json:"limit"`
	Event   string        `json:"event"` // prefix
	Actor   string        `json:"actor"` // prefix
	Outcome audit.Outcome `json:"outcome"`

	Search string    `json:"search"` // substring of any text
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until"`
	// HideReads leaves out the records that viewing the console causes.
	HideReads bool `json:"hideReads"`
}

func (q auditQuery) matches(r audit.Row) bool {
	isRead := r.Outcome == audit.Done && (r.Event == "audit.read" || strings.HasPrefix(r.Event, "session."))
	if q.HideReads && isRead || r.At.Before(q.Since) || !q.Until.IsZero() && !r.At.Before(q.Until) {
		return false
	}
	if q.Search != "" {
		text := strings.Join([]string{r.Event, r.Actor, r.Client, r.Service, r.Via, r.Object, r.Resource, r.Reason}, " ")
		if !strings.Contains(strings.ToLower(text), strings.ToLower(q.Search)) {
			return false
		}
	}
	return strings.HasPrefix(r.Event, q.Event) && strings.HasPrefix(r.Actor, q.Actor) && (q.Outcome == "" || q.Outcome == r.Outcome)
}

type auditPage struct {
	Records []json.RawMessage `json:"records"`
	Next    int64             `json:"next,omitempty"` // the before of the next page
	// Archived is the number of rows before the first one in the database. No page has them.
	Archived int64 `json:"archived,omitempty"`
}

// listAudit returns the organization's records, newest first. Reading is audited, because the log
// holds the queries of compliance officers.
func listAudit(ctx context.Context, c call, q auditQuery) (page auditPage, err error) {
	if q.Limit, err = checkLimit(q.Limit); err != nil {
		return page, err
	}
	if err := c.Store.View(ctx, func(tx *store.Tx) (err error) {
		if page, err = scanAudit(tx, c.Host, q); err != nil {
			return err
		}
		oldest, err := audit.Rows(tx, c.Host, 0, 1)
		if len(oldest) > 0 {
			page.Archived = oldest[0].Seq - 1
		}
		return err
	}); err != nil {
		return page, err
	}
	reason := fmt.Sprintf("%d records", len(page.Records))
	return page, c.Keyring.Record(ctx, audit.Entry{Org: c.Host, Event: "audit.read", Outcome: audit.Done, Actor: c.actor, Reason: reason})
}

func scanAudit(tx *store.Tx, org string, q auditQuery) (auditPage, error) {
	page := auditPage{Records: []json.RawMessage{}, Next: cmp.Or(q.Before, math.MaxInt64)}
	for size, scanned := 0, 0; scanned < maxScannedRecords; scanned += scanBatch {
		rows, err := audit.Last(tx, org, page.Next, scanBatch)
		if err != nil {
			return page, err
		}
		for _, r := range rows {
			if q.matches(r) {
				text, err := json.Marshal(auditarchive.NewRecord(r))
				if size += len(text) + 1; err != nil || size > maxPageBytes || len(page.Records) == q.Limit {
					return page, err
				}
				page.Records = append(page.Records, text)
			}
			page.Next = r.Seq
		}
		if len(rows) < scanBatch || rows[0].At.Before(q.Since) {
			page.Next = 0
			break
		}
	}
	return page, nil
}

type verification struct {
	Records  int64    `json:"records"`
	Head     string   `json:"head"` // DOMAIN/ROW/HASH, an anchor for sotto kms audit verify
	Problems []string `json:"problems"`
}

// verifyAudit also checks the KMS's own chain, which shows whether the organization's was deleted.
func verifyAudit(ctx context.Context, c call, _ none) (verification, error) {
	reports, err := audit.New(c.Barrier, time.Now).VerifyAll(ctx, c.Store)
	out := verification{Problems: []string{}}
	for _, report := range reports {
		prefix := ""
		switch report.Org {
		case c.Host:
			out.Records, out.Head = report.Rows, fmt.Sprintf("%s/%d/%s", c.Host, report.Head.Seq, hex.EncodeToString(report.Head.Hash[:]))
		case "":
			prefix = "the KMS's own chain, "
		default:
			continue
		}
		for _, p := range report.Problems[:min(len(report.Problems), maxProblems-len(out.Problems))] {
			out.Problems = append(out.Problems, prefix+p.String())
		}
	}
	return out, err
}
