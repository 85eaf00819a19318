package devices

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// signedPageSize keeps a page within one message of the secure channel.
const signedPageSize = 200

// listSignedIn reads all that core.VerifySession would, because the service of a remote site pays a
// round trip for each statement.
var listSignedIn = core.Domain.Query(`SELECT d.id, d.proof, d.seen, d.rotated, d.ends, d.provider_seen, a.id, a.organisation, a.name, a.roles,
		EXISTS (SELECT 1 FROM id_device_assurance s WHERE s.device = d.id AND s.multi_factor),
		EXISTS (SELECT 1 FROM id_enrollment e JOIN id_enrollment_token t ON t.id = e.token WHERE e.thumbprint = d.proof AND t.organisation = a.organisation)
	FROM id_device d JOIN id_account a ON a.id = d.account
	WHERE d.closed = 0 AND d.ends > ? AND a.state = ? AND d.account >= ? AND (d.account > ? OR d.id > ?)
		AND (d.created >= ? OR d.provider_seen >= ? OR d.account IN (SELECT account FROM id_notice))
	ORDER BY d.account, d.id LIMIT ?`)

type signedListIn struct {
	Since int64  `query:"since" minimum:"0" maximum:"253402300799" doc:"Only the devices that have signed in since this Unix time, or whose account's roles have just changed."`
	After string `query:"after" pattern:"^[a-z0-9_.]{0,129}$" doc:"The member next of the previous page."`
	Nonce string `query:"nonce" pattern:"^[A-Za-z0-9_-]{0,64}$" doc:"Repeated in the signed response."`
}

type signedInRow struct {
	device                   core.Device
	account                  core.Account
	isMultiFactor, isManaged bool
}

func scanSignedIn(row store.Row) (r signedInRow, err error) {
	var roles string
	d, a := &r.device, &r.account
	err = row.Scan(&d.ID, &d.Thumbprint, &d.Seen, &d.Rotated, &d.Ends, &d.ProviderSeen, &a.ID, &a.Organisation, &a.Name, &roles, &r.isMultiFactor, &r.isManaged)
	a.Roles = core.DecodeRoles(roles)
	return r, err
}

// sessionRules are the policies of an organization that can end a session.
type sessionRules struct {
	general policy.Policy
	factors wire.SecondFactorPolicy
	devices core.DevicePolicy
}

func readSessionRules(tx *store.Tx, domain string) (*sessionRules, error) {
	o, err := core.FindOrganisation(tx, domain)
	if err != nil {
		return nil, err
	}
	general, generalErr := core.ParsePolicy(o.Policy)
	factors, factorsErr := core.ReadFactorPolicy(tx, domain)
	devices, devicesErr := core.ReadDevicePolicy(tx, domain)
	return &sessionRules{general, factors, devices}, errors.Join(generalErr, factorsErr, devicesErr)
}

// overdueGrace is how long the list keeps a session that awaits its identity provider, which a site that is
// cut off cannot reach.
const overdueGrace = 7 * 24 * time.Hour

// allowsRefresh reports whether the device would get new tokens now, or is within overdueGrace.
func (s *sessionRules) allowsRefresh(r signedInRow, now time.Time) bool {
	return (r.isMultiFactor || !core.RequiresFactor(s.factors, r.account)) &&
		(r.isManaged || s.devices.Unmanaged != core.UnmanagedBlock) && !hasIdledOut(s.general, r.device, now, 0) && !awaitsProvider(r.device, now.Add(-overdueGrace))
}

func (s *Service) registerSignedList(api huma.API) {
	operation := route.Describe("list-device-status", http.MethodGet, issuer.DevicesPath, "Get a signed page of the signed-in devices (the appliance)", route.Needs{}, 200, 403)
	huma.Register(api, httpapi.DeclareMediaType("text/plain", operation), func(ctx context.Context, in *signedListIn) (*route.Text, error) {
		if !core.CallerOf(ctx).Transport.Appliance {
			return nil, problem.New(http.StatusForbidden, "only the appliance lists the signed-in devices", "")
		}
		return route.RespondText(core.Read(ctx, s.core, func(tx *store.Tx) (string, error) {
			keys, err := s.sessions.keys.Load(tx)
			if err != nil {
				return "", err
			}
			page, err := readDevicePage(tx, in, s.core.Now())
			if err != nil {
				return "", err
			}
			return page.Sign(keys.Signer)
		}))
	})
}

func readDevicePage(tx *store.Tx, in *signedListIn, now time.Time) (issuer.DevicePage, error) {
	page := issuer.DevicePage{Nonce: in.Nonce, At: now.UTC()}
	account, device, _ := strings.Cut(in.After, ".")
	since := store.Micros(time.Unix(in.Since, 0))
	rows, err := store.All(tx, listSignedIn, []any{store.Micros(now), core.Active, account, account, device, since, since, signedPageSize}, scanSignedIn)
	if err != nil {
		return page, err
	}
	if len(rows) == signedPageSize {
		last := rows[len(rows)-1]
		page.Next = last.account.ID + "." + last.device.ID
	}
	var people []core.Account
	rules := map[string]*sessionRules{}
	for _, r := range rows {
		a, d := r.account, r.device
		if rules[a.Organisation] == nil {
			if rules[a.Organisation], err = readSessionRules(tx, a.Organisation); err != nil {
				return page, err
			}
		}
		if core.IsBot(a.ID) || d.IsIntegration() || !rules[a.Organisation].allowsRefresh(r, now) {
			continue
		}
		people = append(people, a)
		page.Devices = append(page.Devices, issuer.ListedDevice{
			ID: d.ID, Thumbprint: d.Thumbprint, Ends: store.Time(d.Ends).Unix(),
			Account: a.ID, Organization: a.Organisation, Name: a.Name, Moderator: a.Roles.May(policy.Meetings),
		})
	}
	disabled, err := switches.ReadDisabledOfPeople(tx, people)
	for i, d := range page.Devices {
		page.Devices[i].DisabledFeatures = strings.Join(disabled[d.Account], " ")
	}
	return page, err
}
