package provisioning

import (
	"context"
	"crypto/subtle"
	"errors"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/counters"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/providers"
	"github.com/sotto-edge/sotto/feature/identity/scim"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	touchDirectory       = core.Domain.Query(`UPDATE id_directory SET last_success = ? WHERE id = ?`)
	touchDirectoryGroups = core.Domain.Query(`UPDATE id_directory_group SET modified = ? WHERE directory = ? AND group_id IN (SELECT group_id FROM id_group_member WHERE account = ?)`)
	leaveDirectoryGroups = core.Domain.Query(`DELETE FROM id_group_member WHERE account = ? AND group_id IN (SELECT group_id FROM id_directory_group WHERE directory = ?)`)
)

// scimServer authenticates SCIM clients and gives each the stores of its directory.
type scimServer struct {
	core         *core.Core
	secrets      secrets.Wrapper
	provisioners *provisioners
	scans        *scanLimiter

	unprotected bool // the appliance can read the requests
}

// IsSCIMRequest reports whether a request is for the SCIM server.
func IsSCIMRequest(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, scim.Prefix+"/") }

// ServeHTTP implements http.Handler.
func (h *scimServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	d, err := h.authenticate(r)
	client := scimClient{h.core, h.provisioners, h.scans, d}
	if err != nil {
		err = client.translateError(r.Context(), err)
	} else if d.tokenEnded != "" {
		err = scim.Handler{Users: scimLeavers{refusingStore[scim.User]{client}}, Groups: refusingStore[scim.Group]{client}}.Serve(w, r)
	} else {
		err = scim.Handler{Users: scimUsers{client}, Groups: scimGroups{client}}.Serve(w, r)
	}
	if err != nil {
		status := strconv.Itoa(scim.WriteError(w, err))
		h.core.Counters.Update(func(all *counters.IdentityCounters) { all.SCIMErrors[status]++ })
	}
}

func (h *scimServer) authenticate(r *http.Request) (d directoryRow, err error) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	token = strings.TrimSpace(token)
	if directory, _, _ := strings.Cut(token, "."); strings.EqualFold(scheme, "Bearer") && len(token) < 128 && input.IsStorable(token) {
		err = h.core.View(r.Context(), func(tx *store.Tx) (err error) {
			d, err = core.QueryOne(tx, getDirectory, scanDirectory, directory)
			return err
		})
	}
	e := core.Entry{Organisation: d.organisation, Event: "scim.authenticate", Actor: d.id}
	switch {
	case err != nil && !errors.Is(err, store.ErrNone):
		return d, err
	case d.Type != wire.DirectorySCIM || subtle.ConstantTimeCompare([]byte(d.secret), []byte(h.secrets.Digest(scimTokenPurpose, token))) != 1:
		return d, core.Refuse(e, "unknown SCIM token", problem.New(http.StatusUnauthorized, "the bearer token is missing or not valid", ""))
	case d.tokenEnded != "" && !d.tokenEnded.IsLossOfIssuer():
		return d, core.Refuse(e, "SCIM token has ended", problem.New(http.StatusUnauthorized, d.tokenEnded.Error(), replaceTokenHint))
	case h.unprotected && !d.ViaAppliance:
		return d, core.Refuse(e, "unrestricted SCIM token exposed to the appliance", problem.New(http.StatusForbidden,
			"this token is valid only on the identity service's own listener", "the appliance has seen it, so rotate it"))
	case d.Paused:
		return d, core.Refuse(e, "the directory is paused", problem.New(http.StatusServiceUnavailable, "the directory is paused", ""))
	}
	if now := h.core.Now(); now.Sub(store.Time(d.lastSuccess)) > time.Minute {
		err = h.core.Update(r.Context(), func(tx *store.Tx) error {
			_, err := tx.Exec(touchDirectory, store.Micros(now), d.id)
			return err
		})
	}
	return d, err
}

// scimClient runs the transactions of one directory.
type scimClient struct {
	core         *core.Core
	provisioners *provisioners
	scans        *scanLimiter
	directory    directoryRow
}

// translateError audits a refusal and returns the error for the SCIM client.
func (c scimClient) translateError(ctx context.Context, err error) error {
	var denied *problem.Problem
	if errors.Is(err, store.ErrNone) {
		return scim.ErrNotFound
	} else if errors.As(err, new(*scim.Error)) {
		return err
	} else if errors.As(err, &denied) {
		err = core.Refuse(core.Entry{Organisation: c.directory.organisation, Event: "scim.change", Actor: c.directory.id}, core.Cause(denied.Detail), denied)
	}
	if err = c.core.ReportError(ctx, err); !errors.As(err, &denied) {
		return err
	}
	scimType := map[int]string{http.StatusBadRequest: "invalidValue", http.StatusConflict: "uniqueness"}[denied.Status]
	return &scim.Error{Status: denied.Status, Type: scimType, Detail: strings.TrimSuffix(denied.Detail+"; "+denied.Hint, "; ")}
}

func (c scimClient) read(ctx context.Context, f func(*store.Tx, *provisioner) error) error {
	return c.translateError(ctx, c.core.View(ctx, func(tx *store.Tx) error { return f(tx, c.provisioners.newProvisioner(c.directory)) }))
}

func (c scimClient) write(ctx context.Context, f func(*store.Tx, *provisioner) error) error {
	return c.translateError(ctx, c.core.Update(ctx, func(tx *store.Tx) error { return f(tx, c.provisioners.newProvisioner(c.directory)) }))
}

// scimUsers implements scim.Store. The ID of a resource is that of its account.
type scimUsers struct{ scimClient }

func decodeSCIMUser(u provisionedUser) (out scim.User, err error) {
	err = core.DecodeJSON(u.attributes, &out)
	out.Meta, out.Active = scim.Meta{ID: u.account.ID, Created: store.Time(u.created), Modified: store.Time(u.modified)}, u.status == core.Active
	return out, err
}

func (c scimUsers) find(tx *store.Tx, account string) (provisionedUser, error) {
	u, err := core.QueryOne(tx, getProvisioned, scanProvisioned, account)
	if err == nil && (u.directory != c.directory.id || u.status == removedFromDirectory) {
		err = store.ErrNone
	}
	return u, err
}

func (c scimUsers) put(tx *store.Tx, p *provisioner, was provisionedUser, user scim.User, history leaverHistory) (scim.User, error) {
	for _, unique := range [][2]string{{"userName", user.UserName}, {"externalId", user.ExternalID}} {
		holders, err := c.lookUpUsers(tx, scim.Lookup{Attribute: strings.ToLower(unique[0]), Value: unique[1]})
		if err != nil {
			return user, err
		} else if len(holders) > 0 && holders[0].account.ID != was.account.ID {
			return user, problem.New(http.StatusConflict, "another user has this "+unique[0], "if that user has left, delete it first")
		}
	}
	attributes, err := core.EncodeJSON(struct {
		scim.User
		leaverHistory
	}{user, history})
	if err != nil {
		return user, err
	}
	in := sourceUser{externalID: user.ExternalID, userName: user.UserName, name: user.FullName(), addresses: user.Addresses(), status: core.Disabled, attributes: attributes}
	if user.Active {
		in.status = core.Active
	}
	stored, err := p.putUser(tx, was, in)
	if err != nil {
		return user, err
	}
	return decodeSCIMUser(stored)
}

// Create implements scim.Store.
func (c scimUsers) Create(ctx context.Context, user scim.User) (out scim.User, err error) {
	err = c.write(ctx, func(tx *store.Tx, p *provisioner) (err error) {
		out, err = c.createOrRestore(tx, p, user)
		return err
	})
	return out, err
}

// Update implements scim.Store.
func (c scimUsers) Update(ctx context.Context, account string, change func(*scim.User) error) (out scim.User, err error) {
	var update userUpdate
	err = c.write(ctx, func(tx *store.Tx, p *provisioner) error {
		was, err := c.find(tx, account)
		if err == nil {
			update, err = planUpdate(was, change, c.core.Now())
		}
		if err == nil {
			out, err = c.put(tx, p, was, update.user, update.history)
		}
		return err
	})
	if err == nil && update.refusal != nil {
		err = c.translateError(ctx, update.refusal)
	}
	return out, err
}

// Delete implements scim.Store. The account stays, disabled; see createOrRestore.
func (c scimUsers) Delete(ctx context.Context, account string) error {
	return c.write(ctx, func(tx *store.Tx, p *provisioner) error {
		was, err := c.find(tx, account)
		if err == nil {
			_, err = p.putUser(tx, was, sourceUser{externalID: was.externalID, userName: was.userName, status: removedFromDirectory})
		}
		if err == nil {
			err = providers.SuspendLinks(tx, account)
		}
		if err == nil {
			err = p.exec(tx, dropIndexedEmails, account)
		}
		if err == nil {
			err = p.exec(tx, touchDirectoryGroups, store.Micros(c.core.Now()), c.directory.id, account)
		}
		if err != nil {
			return err
		}
		return p.exec(tx, leaveDirectoryGroups, account, c.directory.id)
	})
}

// scimGroups implements scim.Store. The ID of a resource is that of its group.
type scimGroups struct{ scimClient }

func encodeSCIMGroup(g provisionedGroup) scim.Group {
	return scim.Group{
		Meta:       scim.Meta{ID: g.id, Created: store.Time(g.created), Modified: store.Time(g.modified)},
		ExternalID: g.externalID, DisplayName: g.name, Members: maps.Clone(g.members),
	}
}

func (c scimGroups) put(tx *store.Tx, p *provisioner, was provisionedGroup, group scim.Group) (scim.Group, error) {
	if !strings.EqualFold(group.DisplayName, was.name) {
		if holders, err := c.findByName(tx, group.DisplayName); err != nil {
			return group, err
		} else if len(holders) > 0 {
			return group, problem.New(http.StatusConflict, "another group has this displayName", "")
		}
	}
	stored, err := p.putGroup(tx, was, group.ExternalID, group.DisplayName, group.Members)
	return encodeSCIMGroup(stored), err
}

// Create implements scim.Store.
func (c scimGroups) Create(ctx context.Context, group scim.Group) (out scim.Group, err error) {
	err = c.write(ctx, func(tx *store.Tx, p *provisioner) (err error) {
		out, err = c.put(tx, p, provisionedGroup{}, group)
		return err
	})
	return out, err
}

// Update implements scim.Store.
func (c scimGroups) Update(ctx context.Context, group string, change func(*scim.Group) error) (out scim.Group, err error) {
	err = c.write(ctx, func(tx *store.Tx, p *provisioner) error {
		was, err := core.QueryOne(tx, getProvisionedGroup, scanProvisionedGroup, c.directory.id, group)
		if err == nil {
			was.members, err = p.readMembers(tx, group)
		}
		if out = encodeSCIMGroup(was); err == nil {
			err = change(&out)
		}
		if err == nil {
			out, err = c.put(tx, p, was, out)
		}
		return err
	})
	return out, err
}

// Delete implements scim.Store.
func (c scimGroups) Delete(ctx context.Context, group string) error {
	return c.write(ctx, func(tx *store.Tx, p *provisioner) error {
		if _, err := core.QueryOne(tx, getProvisionedGroup, scanProvisionedGroup, c.directory.id, group); err != nil {
			return err
		}
		if err := groups.Delete(tx, group); err != nil {
			return err
		}
		return p.audit(tx, "group.delete", group)
	})
}
