package devicepolicy

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/managedconfig"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	maxTokens = 20 // per organization
	// signInWindow is how long an enrollment lasts if its key has no session.
	signInWindow = time.Hour
	tokenPurpose = "enrollment token"
)

var (
	insertToken      = core.Domain.Query(`INSERT INTO id_enrollment_token (id, organisation, name, digest, created, issuer) VALUES (?, ?, ?, ?, ?, ?)`)
	selectTokens     = core.Domain.Query(`SELECT id, name, created, digest = id FROM id_enrollment_token WHERE organisation = ? ORDER BY created, id`)
	selectToken      = core.Domain.Query(`SELECT id, organisation FROM id_enrollment_token WHERE digest = ?`)
	deleteToken      = core.Domain.Query(`DELETE FROM id_enrollment_token WHERE id = ? AND organisation = ?`)
	selectEnrollment = core.Domain.Query(`SELECT coalesce(max(token), '') FROM id_enrollment WHERE thumbprint = ?`)
	upsertEnrollment = core.Domain.Query(`INSERT INTO id_enrollment (thumbprint, token, enrolled) VALUES (?, ?, ?)
		ON CONFLICT (thumbprint) DO UPDATE SET token = excluded.token, enrolled = excluded.enrolled`)
	deleteUnusedEnrollments = core.Domain.Query(`DELETE FROM id_enrollment WHERE enrolled < ?
		AND NOT EXISTS (SELECT 1 FROM id_device d WHERE d.proof = id_enrollment.thumbprint AND d.closed = 0)`)
)

// EnrollmentToken is a secret that an organization deploys to its managed devices.
type EnrollmentToken struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Created time.Time `json:"created"`
	Devices int       `json:"devices" doc:"Signed-in devices that are enrolled with the token."`
	Ended   bool      `json:"ended,omitempty" doc:"The token enrolls no more devices, because all grants of its issuer were revoked."`
	Token   string    `json:"token,omitempty" doc:"Returned only on creation."`
}

// EnrollmentTokens is the tokens of an organization, oldest first.
type EnrollmentTokens struct {
	Tokens    []EnrollmentToken `json:"tokens" nullable:"false"`
	Unmanaged int               `json:"unmanaged" doc:"Signed-in devices that are not enrolled."`
}

// NewEnrollmentToken asks for a token.
type NewEnrollmentToken struct {
	Name string `json:"name" maxLength:"256"`
}

type (
	enrollment struct {
		Token string `json:"token" maxLength:"256"`
	}
	createTokenIn struct {
		route.OrganisationQuery
		Body NewEnrollmentToken
	}
	revokeTokenIn struct {
		ChangeQuery
		route.IDPath
	}
)

// Enrollments serves enrollment tokens, and enrolls device keys.
type Enrollments struct {
	core    *core.Core
	secrets secrets.Wrapper
}

// NewEnrollments returns the Enrollments of a service.
func NewEnrollments(core *core.Core, wrapper secrets.Wrapper) *Enrollments {
	return &Enrollments{core, wrapper}
}

// Register adds the operations to the API.
func (s *Enrollments) Register(api huma.API) {
	const path = "/v1/enrollment-tokens"
	huma.Register(api, route.Describe("list-enrollment-tokens", http.MethodGet, path, "List the enrollment tokens",
		route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, 200, 404), s.listTokens)
	huma.Register(api, route.Describe("create-enrollment-token", http.MethodPost, path, "Create an enrollment token",
		route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings, Secret: true}, 201, 400, 404, 409), s.createToken)
	huma.Register(api, route.Describe("revoke-enrollment-token", http.MethodDelete, path+"/{id}", "Revoke an enrollment token and its enrollments",
		route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings}, 204, 404, 409), s.revokeToken)
	huma.Register(api, route.Describe("enroll-device", http.MethodPut, "/v1/session/enrollment", "Enroll a device key as managed",
		route.Needs{Level: route.DeviceKey, Secret: true}, 204, 401, 403), s.enrollKey)
}

func readTokens(tx *store.Tx, organisation string) ([]EnrollmentToken, error) {
	return store.All(tx, selectTokens, []any{organisation}, func(row store.Row) (t EnrollmentToken, err error) {
		var created int64
		err = row.Scan(&t.ID, &t.Name, &created, &t.Ended)
		t.Created = store.Time(created)
		return t, err
	})
}

func (s *Enrollments) listTokens(ctx context.Context, in *route.OrganisationQuery) (*route.Body[EnrollmentTokens], error) {
	return route.Respond(core.Read(ctx, s.core, func(tx *store.Tx) (out EnrollmentTokens, err error) {
		organisation, err := core.CallerOf(ctx).ResolveOrganisation(tx, in.Organisation)
		if err != nil {
			return out, err
		}
		devices, err := readInventory(tx, s.core, organisation)
		if err != nil {
			return out, err
		}
		tokens, err := readTokens(tx, organisation)
		for i, t := range tokens {
			tokens[i].Devices = devices.byToken[t.ID]
		}
		return EnrollmentTokens{Tokens: append([]EnrollmentToken{}, tokens...), Unmanaged: devices.byToken[""]}, err
	}))
}

func (s *Enrollments) createToken(ctx context.Context, in *createTokenIn) (*route.Body[EnrollmentToken], error) {
	name, err := input.ParseName(in.Body.Name)
	if err != nil {
		return nil, core.BadRequest(err)
	}
	t := EnrollmentToken{ID: id.New("et_"), Name: name, Created: s.core.Now(), Token: managedconfig.NewToken()}
	query := ChangeQuery{OrganisationQuery: in.OrganisationQuery}
	c := core.CallerOf(ctx)
	return route.Respond(t, applyChange(ctx, c, s.core, query, "enrollment.token.create", t.ID, func(tx *store.Tx, organisation string) error {
		if err := c.RequireUnrestricted(tx, c.NewEntry("enrollment.token.create", organisation, t.ID)); err != nil { // it could enroll itself
			return err
		}
		if existing, err := readTokens(tx, organisation); err != nil {
			return err
		} else if len(existing) >= maxTokens {
			return problem.New(http.StatusConflict, fmt.Sprintf("an organization can have at most %d enrollment tokens", maxTokens), "revoke one first")
		}
		_, err := tx.Exec(insertToken, t.ID, organisation, t.Name, s.secrets.Digest(tokenPurpose, t.Token), store.Micros(t.Created), c.Actor())
		return err
	}))
}

func (s *Enrollments) revokeToken(ctx context.Context, in *revokeTokenIn) (*route.Empty, error) {
	return nil, applyChange(ctx, core.CallerOf(ctx), s.core, in.ChangeQuery, "enrollment.token.revoke", in.ID, func(tx *store.Tx, organisation string) error {
		deleted, err := tx.Exec(deleteToken, in.ID, organisation)
		if err == nil && deleted == 0 {
			return core.NotFound("enrollment token")
		}
		return err
	})
}

func (s *Enrollments) enrollKey(ctx context.Context, in *route.Body[enrollment]) (*route.Empty, error) {
	thumbprint, digest := core.CallerOf(ctx).Key.Thumbprint(), s.secrets.Digest(tokenPurpose, in.Body.Token)
	return nil, s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error {
		e := core.Entry{Event: "enrollment.add"}
		if err := tx.One(selectToken, []any{digest}, &e.Object, &e.Organisation); errors.Is(err, store.ErrNone) {
			return core.Refuse(e, "unknown enrollment token", problem.New(http.StatusForbidden, "the enrollment token is unknown or revoked", ""))
		} else if err != nil {
			return err
		}
		previous, err := core.QueryOne(tx, selectEnrollment, core.ScanText, thumbprint)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(upsertEnrollment, thumbprint, e.Object, store.Micros(s.core.Now())); err != nil || previous == e.Object {
			return err
		}
		return s.core.Record(tx, e)
	}))
}

// DeleteExpired deletes the enrollments and PINs of devices that are not signed in.
func DeleteExpired(tx *store.Tx, now time.Time) error {
	if _, err := tx.Exec(deleteClosedLocks); err != nil {
		return err
	}
	_, err := tx.Exec(deleteUnusedEnrollments, store.Micros(now.Add(-signInWindow)))
	return err
}
