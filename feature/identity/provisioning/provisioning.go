// Package provisioning creates and updates accounts and groups from SCIM, LDAP and CSV directories
// (id_directory*, id_user_import*). Two of its statements write id_group_member directly, because
// their condition is a directory record.
package provisioning

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/scim"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// Config holds the dependencies of a Service. All fields but Shared and Dependencies are required.
type Config struct {
	Core     *core.Core
	Secrets  secrets.Wrapper
	Sessions *devices.Sessions
	Wipes    *devices.Wipes
	Codes    *accounts.Codes
	// Tasks runs the synchronizations of LDAP directories.
	Tasks *run.Group
	// Shared says that other instances use the database, so that their changes are polled.
	Shared bool
	// Dependencies tracks the directories. It may be nil.
	Dependencies *dependency.Set
}

// Service provisions accounts and groups from SCIM, LDAP and CSV.
type Service struct {
	connections *connections
	imports     *userImports
	sync        *ldapSync
	scim        scimServer

	passwordServers *dependency.Group // by directoryRow.formatRevision
}

// New returns a Service. LDAP directories are synchronized while RunScheduler runs.
func New(cfg Config) *Service {
	shared := &provisioners{core: cfg.Core, sessions: cfg.Sessions, wipes: cfg.Wipes, codes: cfg.Codes}
	ldap := &ldapSync{core: cfg.Core, secrets: cfg.Secrets, provisioners: shared, tasks: cfg.Tasks, shared: cfg.Shared}
	s := &Service{
		connections: &connections{core: cfg.Core, secrets: cfg.Secrets, sync: ldap},
		imports:     &userImports{core: cfg.Core, codes: cfg.Codes, provisioners: shared},
		sync:        ldap,
		scim:        scimServer{core: cfg.Core, secrets: cfg.Secrets, provisioners: shared, scans: newScanLimiter()},

		passwordServers: cfg.Dependencies.NewGroup(),
	}
	cfg.Dependencies.AddSource(s.listDependencies)
	return s
}

// Register adds the operations to the API, and SCIM to mux.
func (s *Service) Register(api huma.API, mux *http.ServeMux) {
	s.connections.register(api)
	s.imports.register(api)
	mux.Handle(scim.Prefix+"/", &s.scim)
}

// ServeUnprotectedSCIM serves a SCIM request that the appliance can read.
func (s *Service) ServeUnprotectedSCIM(w http.ResponseWriter, r *http.Request) {
	server := s.scim
	server.unprotected = true
	server.ServeHTTP(w, r)
}

// RunScheduler starts the LDAP synchronizations that are due, until the context ends.
func (s *Service) RunScheduler(ctx context.Context) error { return s.sync.schedule(ctx) }

// DeleteExpired deletes the CSV uploads that have expired.
func DeleteExpired(tx *store.Tx, now time.Time) error {
	_, err := tx.Exec(dropExpiredUserImports, store.Micros(now))
	return err
}

// Records implements accounts.Provisioning and providers.Directories.
type Records struct{}

// ClearSuspension keeps a directory from enabling an account that it had disabled.
func (Records) ClearSuspension(tx *store.Tx, account string) error {
	_, err := tx.Exec(clearSuspended, account)
	return err
}

// IsManaged reports whether a directory has a record of an account.
func (Records) IsManaged(tx *store.Tx, account string) (bool, error) {
	found, err := store.All(tx, getProvisioned, []any{account}, scanProvisioned)
	return len(found) > 0, err
}

// FindAccount returns the account to which a first sign-in through a provider may be
// linked, given the value of the provider's claim. It returns store.ErrNone unless exactly one matches.
func (Records) FindAccount(tx *store.Tx, provider, value string) (core.Account, error) {
	if provider == "" || value == "" || !input.IsStorable(value) {
		return core.Account{}, store.ErrNone
	}
	all, err := store.All(tx, directoriesOfProvider, []any{provider}, scanDirectory)
	if err != nil {
		return core.Account{}, err
	}
	var matches []provisionedUser
	for _, d := range all {
		query, key := provisionedByExternalID, value
		if d.LinkBy == wire.LinkByUserName {
			query, key = provisionedByUserName, strings.ToLower(value)
		}
		found, err := findListedUsers(tx, query, key, d.id)
		if err != nil {
			return core.Account{}, err
		}
		matches = append(matches, found...)
	}
	if len(matches) != 1 || !matches[0].linkable {
		return core.Account{}, store.ErrNone
	}
	return core.FindAccount(tx, matches[0].account.ID)
}
