// Package calendar is the appliance's side of meetings in spaces and of the calendar connector
// (docs/use/calendar.md). It stores ciphertext beside the scheduled meetings of package signaling.
//
// Call [New] and [Service.Register].
package calendar

import (
	"context"
	"embed"
	"net/http"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/signaling"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package.
var Domain = store.NewDomain("messaging_calendar", migrations)

// Config configures [New].
type Config struct {
	Database     spaces.Database
	Domain       string // of the organization that the connector serves
	URL          string // base URL of links
	Schedule     signaling.Calendar
	ActFor       func(ctx context.Context, id string) (signaling.Caller, error)
	CheckLineage func(context.Context, grant.Lineage) error
}

// Service serves clients and the connector.
type Service struct {
	cfg Config

	mu    sync.Mutex
	stats Stats
}

// New returns a Service.
func New(cfg Config) *Service { return &Service{cfg: cfg} }

// Register adds the operations of clients, and the procedures of the connector.
func (s *Service) Register(server *api.Server, connector *contentlink.Router) {
	api.Register(server, api.Operation("get-calendar", http.MethodGet, "/calendar", "Get your meetings with encrypted titles, and your calendar connection"), s.getCalendar)
	api.Register(server, api.Operation("set-agenda", http.MethodPut, "/calendar/meetings/{space}/{room}", "Place a meeting that you organize in a space"), s.setAgenda)
	api.Register(server, api.Operation("connect-calendar", http.MethodPut, "/calendar/connection", "Replace your calendar connection"), s.setConnection)
	api.Register(server, api.Operation("disconnect-calendar", http.MethodDelete, "/calendar/connection", "Delete your calendar connection"),
		func(ctx context.Context, actor string, _ *struct{}) (*struct{}, error) {
			return nil, s.executeQuery(ctx, deleteConnection, actor)
		})
	ListAccounts.Handle(connector, s.listAccounts)
	ReadSnapshot.Handle(connector, s.readSnapshot)
	Reserve.Handle(connector, s.reserveMeeting)
	Release.Handle(connector, s.releaseMeeting)
	SaveReport.Handle(connector, s.saveReport)
}

// Forget deletes the agendas, the connection and the reservations of an erased account.
func Forget(tx *store.Tx, account string) error {
	for _, query := range []store.Query{deleteAgendasOfSender, deleteConnection, deleteReservations} {
		if _, err := tx.Exec(query, account); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) executeQuery(ctx context.Context, query store.Query, args ...any) error {
	return s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(query, args...)
		return err
	})
}

func trimDomain(account string) string {
	id, _, _ := strings.Cut(account, "@")
	return id
}

// checkCiphertext refuses content that is empty, too large, or not under a key of the domain.
func checkCiphertext(content wire.Sealed, domain string) error {
	if key, ok := kmswire.ParseURI(content.Key); !ok || key.Kind != kmswire.Keys || key.Host != domain || len(content.Data) == 0 {
		return wire.Errorf(wire.CodeBadRequest, "content: want data, and a key of %s", domain)
	} else if len(content.Data) > wire.MaxAgendaBytes {
		return wire.Errorf(wire.CodeTooLarge, "the content exceeds %d bytes", wire.MaxAgendaBytes)
	}
	return nil
}
