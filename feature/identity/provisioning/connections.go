package provisioning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/feature/identity/ldapdir"
	"github.com/sotto-edge/sotto/feature/identity/optional"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/providers"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	maxDirectories = 20 // of an organisation

	scimTokenPurpose = "scim token"

	directoryColumns = `id, organisation, settings, secret, created, last_success, next_sync, lease, lease_until, last_sync, last_dry_run, ended, client_key`
)

var (
	getDirectory              = core.Domain.Query(`SELECT ` + directoryColumns + ` FROM id_directory WHERE id = ?`)
	directoriesOfOrganisation = core.Domain.Query(`SELECT ` + directoryColumns + ` FROM id_directory WHERE organisation = ?`)
	directoriesOfProvider     = core.Domain.Query(`SELECT ` + directoryColumns + ` FROM id_directory WHERE sso_provider = ?`)
	// A change of the settings takes the lease from a synchronization that uses the old ones.
	putDirectory = core.Domain.Query(`INSERT INTO id_directory (` + directoryColumns + `, sso_provider) VALUES (?, ?, ?, ?, ?, 0, ?, '', 0, '', '', '', ?, ?) ON CONFLICT (id) DO UPDATE
		SET settings = excluded.settings, secret = excluded.secret, client_key = excluded.client_key,
		next_sync = excluded.next_sync, sso_provider = excluded.sso_provider, lease = '', lease_until = 0`)
	dropDirectory         = core.Domain.Query(`DELETE FROM id_directory WHERE id = ?`)
	detachProvisioned     = core.Domain.Query(`DELETE FROM id_directory_user WHERE directory = ? AND account = ?`)
	countDirectoryEntries = core.Domain.Query(`SELECT (SELECT count(*) FROM id_directory_user WHERE directory = ? AND status <> 'removed'),
		(SELECT count(*) FROM id_directory_group WHERE directory = ?)`)
)

type directoryRow struct {
	wire.DirectorySettings
	id, organisation, secret, clientKey        string
	lease, lastSync, lastDryRun                string
	created, lastSuccess, nextSync, leaseUntil int64
	tokenEnded                                 grant.Cause
}

func scanDirectory(row store.Row) (d directoryRow, err error) {
	var settings string
	err = row.Scan(&d.id, &d.organisation, &settings, &d.secret, &d.created, &d.lastSuccess, &d.nextSync, &d.lease, &d.leaseUntil, &d.lastSync, &d.lastDryRun, &d.tokenEnded, &d.clientKey)
	if err != nil {
		return d, err
	}
	return d, core.DecodeJSON(settings, &d.DirectorySettings)
}

// connections administers the sources of accounts and groups.
type connections struct {
	core    *core.Core
	secrets secrets.Wrapper
	sync    *ldapSync
}

type (
	directoryIn struct {
		Directory string `path:"directory" pattern:"^[a-z0-9_]{1,64}$"`
	}
	directoryWith[T any] struct {
		Directory string `path:"directory" pattern:"^[a-z0-9_]{1,64}$"`
		Body      T
	}
	directoryChange struct {
		httpapi.Precondition
		Directory string `path:"directory" pattern:"^[a-z0-9_]{1,64}$"`
		Body      wire.DirectorySettings
	}
	directoryUser struct {
		Directory string `path:"directory" pattern:"^[a-z0-9_]{1,64}$"`
		User      string `path:"user" pattern:"^[a-z0-9_]{1,64}$"`
	}
	newDirectoryIn struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		Body         wire.DirectorySettings
	}
)

func (dc *connections) register(api huma.API) {
	read, write := route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts}
	secret := route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts, Secret: true}
	const path = "/v1/directories/{directory}"
	type connection = route.Body[wire.DirectoryConnection]
	huma.Register(api, route.Describe("list-directories", http.MethodGet, "/v1/directories", "List the SCIM, LDAP and CSV directories", read, 200, 404),
		func(ctx context.Context, in *route.OrganisationQuery) (*route.Body[wire.DirectoryConnections], error) {
			return route.Respond(dc.list(ctx, core.CallerOf(ctx), in.Organisation))
		})
	huma.Register(api, route.Describe("create-directory", http.MethodPost, "/v1/directories", "Add a directory", secret, 201, 400, 404, 409),
		func(ctx context.Context, in *newDirectoryIn) (*connection, error) {
			return route.Respond(dc.create(ctx, core.CallerOf(ctx), in))
		})
	huma.Register(api, route.Describe("get-directory", http.MethodGet, path, "Get a directory and its status", read, 200, 404),
		func(ctx context.Context, in *directoryIn) (*httpapi.Versioned[wire.DirectoryConnection], error) {
			return httpapi.AddVersion(dc.get(ctx, core.CallerOf(ctx), in.Directory))
		})
	huma.Register(api, route.Describe("change-directory", http.MethodPut, path, "Replace the settings of a directory", secret, 200, 400, 404, 409, 412),
		func(ctx context.Context, in *directoryChange) (*connection, error) {
			c := core.CallerOf(ctx)
			return route.Respond(dc.change(ctx, c, in.Directory, "directory.change", func(tx *store.Tx, d *directoryRow) error {
				if err := httpapi.CheckRead(in.Precondition, func() (wire.DirectoryConnection, error) { return dc.describe(tx, *d) }); err != nil {
					return err
				}
				return dc.save(tx, c, d, in.Body)
			}))
		})
	huma.Register(api, route.Describe("delete-directory", http.MethodDelete, path, "Delete a directory and keep its accounts and groups", write, 204, 404),
		func(ctx context.Context, in *directoryIn) (*route.Empty, error) {
			return nil, dc.delete(ctx, core.CallerOf(ctx), in.Directory)
		})
	huma.Register(api, route.Describe("rotate-directory-token", http.MethodPost, path+"/token", "Replace the token of a SCIM directory", secret, 200, 404, 409),
		func(ctx context.Context, in *directoryIn) (*connection, error) {
			return route.Respond(dc.rotateToken(ctx, core.CallerOf(ctx), in.Directory))
		})
	huma.Register(api, route.Describe("detach-directory-user", http.MethodDelete, path+"/users/{user}", "Make a directory forget an account", write, 204, 404),
		func(ctx context.Context, in *directoryUser) (*route.Empty, error) {
			return nil, dc.detachUser(ctx, core.CallerOf(ctx), in)
		})
	huma.Register(api, route.Describe("test-directory", http.MethodPost, path+"/test", "Test the connection to an LDAP directory", write, 200, 404, 409),
		func(ctx context.Context, in *directoryIn) (*route.Body[wire.DirectoryTest], error) {
			return route.Respond(dc.sync.testConnection(ctx, core.CallerOf(ctx), in.Directory))
		})
	huma.Register(api, route.Describe("sync-directory", http.MethodPost, path+"/sync", "Synchronize an LDAP directory; after 15 s, poll it until running is false", write, 200, 404, 409),
		func(ctx context.Context, in *directoryWith[wire.SyncRequest]) (*connection, error) {
			c := core.CallerOf(ctx)
			if err := dc.sync.syncNow(ctx, c, in.Directory, in.Body); err != nil {
				return nil, err
			}
			return route.Respond(dc.get(ctx, c, in.Directory))
		})
}

// findDirectory returns a directory that the caller may see.
func findDirectory(tx *store.Tx, c *core.Caller, directory string) (directoryRow, error) {
	d, err := core.QueryOne(tx, getDirectory, scanDirectory, directory)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return d, err
	}
	if _, foreign := c.ResolveScope(d.organisation); err != nil || foreign != nil {
		return directoryRow{}, core.NotFound("directory")
	}
	return d, nil
}

func (d directoryRow) requireType(wanted string) error {
	if d.Type != wanted {
		return problem.New(http.StatusConflict, fmt.Sprintf("this needs a directory of type %s, not %s", wanted, d.Type), "")
	}
	return nil
}

func (dc *connections) describe(tx *store.Tx, d directoryRow) (wire.DirectoryConnection, error) {
	out := wire.DirectoryConnection{
		ID: d.id, DirectorySettings: d.DirectorySettings, Created: store.Time(d.created), Running: d.leaseUntil > store.Micros(dc.core.Now()),
		TokenEnded: string(d.tokenEnded),
	}
	if d.lastSuccess != 0 {
		out.LastSuccess = store.Time(d.lastSuccess)
	}
	if d.nextSync != 0 {
		out.NextSync = store.Time(d.nextSync)
	}
	if checksPasswords(d.LDAP) {
		code, basis, err := provenance.ReadDirectoryCode(tx, d.id)
		if err != nil && !errors.Is(err, store.ErrNone) { // it may just have been deleted
			return out, err
		}
		out.ConfirmationCode, out.ConfirmationBasis = code, basis
	}
	return out, errors.Join(
		core.DecodeJSON(cmp.Or(d.lastSync, "null"), &out.LastSync), core.DecodeJSON(cmp.Or(d.lastDryRun, "null"), &out.LastDryRun),
		tx.One(countDirectoryEntries, []any{d.id, d.id}, &out.Users, &out.Groups))
}

func (dc *connections) list(ctx context.Context, c *core.Caller, organisation string) (out wire.DirectoryConnections, err error) {
	if organisation, err = c.ResolveScope(organisation); err != nil {
		return out, err
	}
	err = dc.core.View(ctx, func(tx *store.Tx) error {
		all, err := store.All(tx, directoriesOfOrganisation, []any{organisation}, scanDirectory)
		slices.SortFunc(all, func(a, b directoryRow) int { return strings.Compare(a.Name, b.Name) })
		out.Directories = make([]wire.DirectoryConnection, len(all))
		for i := 0; i < len(all) && err == nil; i++ {
			out.Directories[i], err = dc.describe(tx, all[i])
			for _, report := range []*wire.SyncReport{out.Directories[i].LastSync, out.Directories[i].LastDryRun} {
				if report != nil {
					report.Changes, report.Problems = nil, nil
				}
			}
		}
		return err
	})
	return out, dc.core.ReportError(ctx, err)
}

func (dc *connections) get(ctx context.Context, c *core.Caller, directory string) (out wire.DirectoryConnection, err error) {
	err = dc.core.View(ctx, func(tx *store.Tx) error {
		d, err := findDirectory(tx, c, directory)
		if err == nil {
			out, err = dc.describe(tx, d)
		}
		return err
	})
	return out, dc.core.ReportError(ctx, err)
}

// change runs f on a directory, or on a zero row if the ID is empty, and audits the event.
func (dc *connections) change(ctx context.Context, c *core.Caller, directory, event string, f func(*store.Tx, *directoryRow) error) (out wire.DirectoryConnection, err error) {
	err = dc.core.Update(ctx, func(tx *store.Tx) error {
		var d directoryRow
		err := c.Reauthorize(tx, policy.Accounts)
		if err == nil && directory != "" {
			d, err = findDirectory(tx, c, directory)
		}
		if err == nil {
			err = f(tx, &d)
		}
		if err == nil {
			out, err = dc.describe(tx, d)
		}
		if err != nil {
			return err
		}
		object := d.id + ": " + d.Name
		if checksPasswords(d.LDAP) {
			object += ", checks passwords at " + strings.Join(ldapdir.ListServers(*d.LDAP), " ")
		}
		return dc.core.Record(tx, c.NewEntry(event, d.organisation, object))
	})
	dc.sync.changed.Ring()
	return out, dc.core.ReportError(ctx, err)
}

func (dc *connections) create(ctx context.Context, c *core.Caller, in *newDirectoryIn) (wire.DirectoryConnection, error) {
	organisation, err := c.ResolveScope(in.Organisation)
	if err != nil {
		return wire.DirectoryConnection{}, err
	}
	token := ""
	out, err := dc.change(ctx, c, "", "directory.create", func(tx *store.Tx, d *directoryRow) (err error) {
		if _, err := core.FindOrganisation(tx, organisation); errors.Is(err, store.ErrNone) {
			return core.NotFound("organisation")
		}
		d.id, d.organisation, d.created = id.New("dir_"), organisation, store.Micros(dc.core.Now())
		if in.Body.Type == wire.DirectorySCIM {
			token, err = dc.saveWithToken(tx, c, d, in.Body)
			return err
		}
		return dc.save(tx, c, d, in.Body)
	})
	out.Token = token
	return out, err
}

// saveWithToken saves a SCIM directory with a new token, which ends with the caller.
func (dc *connections) saveWithToken(tx *store.Tx, c *core.Caller, d *directoryRow, to wire.DirectorySettings) (string, error) {
	token := d.id + "." + id.Secret()
	d.secret, d.tokenEnded = dc.secrets.Digest(scimTokenPurpose, token), ""
	if err := dc.save(tx, c, d, to); err != nil {
		return "", err
	}
	if _, err := tx.Exec(resetTokenRemovals, d.id); err != nil {
		return "", err
	}
	return token, issuance.Record(tx, grant.SCIMToken, d.id, c, "", dc.core.Now())
}

func (dc *connections) rotateToken(ctx context.Context, c *core.Caller, directory string) (wire.DirectoryConnection, error) {
	token := ""
	out, err := dc.change(ctx, c, directory, "directory.token", func(tx *store.Tx, d *directoryRow) (err error) {
		if err := d.requireType(wire.DirectorySCIM); err != nil {
			return err
		}
		token, err = dc.saveWithToken(tx, c, d, d.DirectorySettings)
		return err
	})
	out.Token = token
	return out, err
}

func (dc *connections) delete(ctx context.Context, c *core.Caller, directory string) error {
	_, err := dc.change(ctx, c, directory, "directory.delete", func(tx *store.Tx, d *directoryRow) error {
		dc.sync.pools.Delete(d.id)
		_, err := tx.Exec(dropDirectory, d.id)
		return err
	})
	return err
}

func (dc *connections) detachUser(ctx context.Context, c *core.Caller, in *directoryUser) error {
	return dc.core.UpdateAsCaller(ctx, c, policy.Accounts, func(tx *store.Tx) (core.Entry, error) {
		d, err := findDirectory(tx, c, in.Directory)
		if err != nil {
			return core.Entry{}, err
		}
		detached, err := tx.Exec(detachProvisioned, d.id, in.User)
		if err == nil && detached == 0 {
			err = core.NotFound("user in this directory")
		}
		return c.NewEntry("directory.user.detach", d.organisation, d.id+": "+in.User), err
	})
}

// save validates settings, and stores them in a new or an existing directory.
func (dc *connections) save(tx *store.Tx, c *core.Caller, d *directoryRow, to wire.DirectorySettings) (err error) {
	if to.Name, err = input.ParseName(to.Name); err != nil {
		return core.BadRequest(fmt.Errorf("name: %w", err))
	}
	to.LinkBy = cmp.Or(to.LinkBy, wire.LinkByExternalID)
	if err := checkDirectorySettings(d.DirectorySettings, to); err != nil {
		return err
	}
	if to.LDAP != nil {
		to.LDAP = new(ldapdir.Normalize(keepOmittedSettings(*to.LDAP, d.LDAP)))
	}
	changesTrust := changesPasswordTrust(d.LDAP, to.LDAP)
	if changesTrust {
		if err := checkPasswordAuthority(c, *d); err != nil {
			return err
		}
	}
	// LDAP connections reach private addresses, and a test reports what answers there.
	newServer := to.LDAP != nil && (d.LDAP == nil || d.LDAP.URL != to.LDAP.URL || optional.Get(d.LDAP.FallbackURLs) != optional.Get(to.LDAP.FallbackURLs))
	if newServer && d.organisation != dc.core.Name && !c.Roles().May(policy.Organisations) {
		return core.Refuse(c.NewEntry("directory.change", d.organisation, d.id+": "+to.Name), core.CauseRight+" reach private networks",
			problem.New(http.StatusForbidden, "only an operator can set the LDAP server of this organisation", "ask an operator"))
	}
	if to.SSOProvider != "" && to.SSOProvider != d.SSOProvider {
		owner, err := providers.FindOrganisation(tx, cleanText(to.SSOProvider, 64))
		if err != nil && !errors.Is(err, store.ErrNone) {
			return err
		} else if owner != d.organisation || to.SSOProvider != cleanText(to.SSOProvider, 64) {
			return core.BadRequest(errors.New("ssoProvider: the organisation has no provider with this ID"))
		}
	}
	others, err := store.All(tx, directoriesOfOrganisation, []any{d.organisation}, scanDirectory)
	others = slices.DeleteFunc(others, func(other directoryRow) bool { return other.id == d.id })
	switch {
	case err != nil:
		return err
	case len(others) >= maxDirectories:
		return problem.New(http.StatusConflict, fmt.Sprintf("an organisation can have %d directories", maxDirectories), "")
	case slices.ContainsFunc(others, func(other directoryRow) bool { return strings.EqualFold(other.Name, to.Name) }):
		return problem.New(http.StatusConflict, "a directory has this name already", "")
	}
	if d.nextSync, d.leaseUntil = 0, 0; to.LDAP != nil {
		if to.LDAP, err = dc.prepareLDAP(d, *to.LDAP); err != nil {
			return err
		}
		if !to.Paused {
			d.nextSync = store.Micros(dc.core.Now())
		}
	}
	d.DirectorySettings = to
	settings, err := core.EncodeJSON(to)
	if err == nil {
		_, err = tx.Exec(putDirectory, d.id, d.organisation, settings, d.secret, d.created, d.nextSync, d.clientKey, to.SSOProvider)
	}
	if err == nil && changesTrust {
		err = provenance.RecordDirectoryChange(tx, d.id, dc.core.Now())
	}
	return err
}

// checkDirectorySettings validates the combination of settings. was is zero for a new directory.
func checkDirectorySettings(was, to wire.DirectorySettings) error {
	switch {
	case (to.Type == wire.DirectoryLDAP) != (to.LDAP != nil):
		return core.BadRequest(errors.New("ldap: required for the type ldap, and allowed for no other"))
	case to.ViaAppliance && to.Type != wire.DirectorySCIM:
		return core.BadRequest(errors.New("viaAppliance: applies to SCIM only"))
	case to.ViaAppliance && to.AdoptExisting:
		return core.BadRequest(errors.New("adoptExisting: SCIM through the appliance cannot take over accounts; use the identity service's own listener"))
	case was.Type != "" && (to.Type != was.Type || to.ViaAppliance != was.ViaAppliance || to.ViaAppliance && to.LinkBy != was.LinkBy):
		return problem.New(http.StatusConflict, "type, viaAppliance and, with viaAppliance, linkBy cannot be changed", "add another directory")
	}
	return nil
}
