package calendar

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling"
)

var (
	upsertConnection = Domain.Query(`INSERT INTO msg_calendar_connection (account, device, created, resource, key_uri, content) VALUES (?, ?, ?, ?, ?, ?)
		ON CONFLICT (account) DO UPDATE SET device = excluded.device, created = excluded.created, resource = excluded.resource,
		key_uri = excluded.key_uri, content = excluded.content`)
	selectConnection = Domain.Query(`SELECT device, created, resource, key_uri, content, report FROM msg_calendar_connection WHERE account = ?`)
	selectAccounts   = Domain.Query(`SELECT account FROM msg_calendar_connection ORDER BY account`)
	updateReport     = Domain.Query(`UPDATE msg_calendar_connection SET report = ? WHERE account = ? AND key_uri = ?`)
	deleteConnection = Domain.Query(`DELETE FROM msg_calendar_connection WHERE account = ?`)
	deleteEnded      = Domain.Query(`DELETE FROM msg_calendar_connection WHERE account = ? AND created = ?`)
)

// setConnection keeps the report, which stays readable if only the password has changed.
func (s *Service) setConnection(ctx context.Context, actor string, in *api.Body[wire.CalendarConnection]) (*struct{}, error) {
	if wire.IsBot(actor) || wire.DomainOf(actor) != s.cfg.Domain {
		return nil, wire.Errorf(wire.CodeForbidden, "only users of %s can connect a calendar", s.cfg.Domain)
	}
	c := in.Body
	if err := checkCiphertext(c.Content, s.cfg.Domain); err != nil {
		return nil, err
	}
	return nil, s.executeQuery(ctx, upsertConnection, actor, api.CallerOf(ctx).Claims.Device, store.Micros(time.Now()), c.Resource, c.Content.Key, c.Content.Data)
}

// readConnection returns nil if there is none. It deletes one whose account was disabled, or whose
// device was wiped.
func (s *Service) readConnection(ctx context.Context, account string) (*wire.CalendarConnection, error) {
	var c wire.CalendarConnection
	var created int64
	lineage := grant.Lineage{Account: trimDomain(account), Binding: grant.BindAccount}
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		return tx.One(selectConnection, []any{account}, &lineage.Device, &created, &c.Resource, &c.Content.Key, &c.Content.Data, &c.Report)
	}); errors.Is(err, store.ErrNone) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if lineage.IssuedAt = store.Time(created).UnixMilli(); s.cfg.CheckLineage(ctx, lineage) != nil {
		return nil, s.executeQuery(ctx, deleteEnded, account, created)
	}
	return &c, nil
}

// actForConnected returns the caller and the rows of an account that has connected its calendar.
func (s *Service) actForConnected(ctx context.Context, account string) (caller signaling.Caller, _ Snapshot, _ error) {
	rows, err := s.readRows(ctx, account)
	if err == nil && rows.Connection != nil {
		caller, err = s.cfg.ActFor(ctx, trimDomain(account))
	}
	if err == nil && rows.Connection == nil || errors.Is(err, grant.AccountEnded) {
		err = wire.Errorf(wire.CodeAccountGone, "the account has no calendar connection")
	}
	return caller, rows, err
}

func (s *Service) listAccounts(ctx context.Context, _ struct{}) (accounts []string, err error) {
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		accounts, err = store.All(tx, selectAccounts, nil, func(row store.Row) (account string, err error) {
			err = row.Scan(&account)
			return account, err
		})
		return err
	})
	return accounts, err
}

func (s *Service) readSnapshot(ctx context.Context, in SnapshotRequest) (Snapshot, error) {
	caller, out, err := s.actForConnected(ctx, in.Account)
	if err == nil {
		err = s.addMeetings(ctx, caller, &out)
	}
	if err == nil && in.WithLinks {
		err = s.cfg.Schedule.AddLinks(ctx, s.cfg.URL, out.Meetings)
	}
	return out, err
}

func (s *Service) saveReport(ctx context.Context, in Report) (none struct{}, _ error) {
	s.mu.Lock()
	s.stats.Writes += in.Stats.Writes
	s.stats.Conflicts += in.Stats.Conflicts
	s.stats.Refused += in.Stats.Refused
	s.stats.Failures += in.Stats.Failures
	s.mu.Unlock()
	if in.Content == nil {
		return none, nil
	} else if len(in.Content.Data) > wire.MaxCalendarReportBytes {
		return none, wire.Errorf(wire.CodeTooLarge, "the report exceeds %d bytes", wire.MaxCalendarReportBytes)
	}
	return none, s.executeQuery(ctx, updateReport, in.Content.Data, in.Account, in.Content.Key)
}

// ReadStats returns the sums that the connector has reported to this node.
func (s *Service) ReadStats() (Stats, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stats, nil
}
