package provisioning

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/usercsv"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	userImportLifetime  = time.Hour
	maxUserImportChunks = 128
)

var (
	addUserImport = core.Domain.Query(`INSERT INTO id_user_import (id, organisation, actor, expires, report) VALUES (?, ?, ?, ?, '')`)
	getUserImport = core.Domain.Query(`SELECT organisation, report FROM id_user_import WHERE id = ? AND actor = ? AND expires > ?`)
	// An actor keeps its five newest uploads.
	dropOldUserImports = core.Domain.Query(`DELETE FROM id_user_import WHERE actor = ? AND id NOT IN
		(SELECT id FROM id_user_import WHERE actor = ? ORDER BY expires DESC LIMIT 4)`)
	dropExpiredUserImports = core.Domain.Query(`DELETE FROM id_user_import WHERE expires <= ?`)
	finishUserImport       = core.Domain.Query(`UPDATE id_user_import SET report = ? WHERE id = ? AND report = ''`)

	putUserImportChunk   = core.Domain.Query(`INSERT INTO id_user_import_chunk (import_id, number, data) VALUES (?, ?, ?) ON CONFLICT (import_id, number) DO UPDATE SET data = excluded.data`)
	listUserImportChunks = core.Domain.Query(`SELECT number, data FROM id_user_import_chunk WHERE import_id = ? ORDER BY number`)
	dropUserImportChunks = core.Domain.Query(`DELETE FROM id_user_import_chunk WHERE import_id = ?`)

	addUserImportCode   = core.Domain.Query(`INSERT INTO id_user_import_code (import_id, email, code) VALUES (?, ?, ?)`)
	listUserImportCodes = core.Domain.Query(`SELECT i.email, c.id, c.expires FROM id_user_import_code i JOIN id_code c ON c.id = i.code
		WHERE i.import_id = ? AND i.email > ? ORDER BY i.email LIMIT ?`)
)

// userImports receives CSV files in chunks, which fit the secure channel, and applies them. The
// chunks are in the database, because each request may reach another instance.
type userImports struct {
	core         *core.Core
	codes        *accounts.Codes
	provisioners *provisioners
}

type (
	userImportChunkIn struct {
		Import string `path:"import" pattern:"^[a-z0-9_]{1,64}$"`
		Number int    `path:"number" minimum:"0" maximum:"127"`
		Body   wire.UserImportChunk
	}
	userImportRunIn struct {
		Import string `path:"import" pattern:"^[a-z0-9_]{1,64}$"`
		Body   wire.UserImportRequest
	}
	userImportCodesIn struct {
		Import string `path:"import" pattern:"^[a-z0-9_]{1,64}$"`
		After  string `query:"after" maxLength:"254" doc:"Email address of the last code on the previous page."`
		Limit  int    `query:"limit" minimum:"1" maximum:"500" default:"500"`
	}
)

func (u *userImports) register(api huma.API) {
	secret := route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts, Secret: true}
	const path = "/v1/user-imports/{import}"
	huma.Register(api, route.Describe("create-user-import", http.MethodPost, "/v1/user-imports", "Begin the upload of a CSV file of users", secret, 201, 404),
		func(ctx context.Context, in *route.OrganisationQuery) (*route.Body[wire.UserImport], error) {
			return route.Respond(u.create(ctx, core.CallerOf(ctx), in.Organisation))
		})
	huma.Register(api, route.Describe("put-user-import-chunk", http.MethodPut, path+"/chunks/{number}", "Upload a part of the file; the first has the number 0", secret, 204, 400, 404, 409),
		func(ctx context.Context, in *userImportChunkIn) (*route.Empty, error) {
			return nil, u.putChunk(ctx, core.CallerOf(ctx), in)
		})
	huma.Register(api, route.Describe("run-user-import", http.MethodPost, path+"/run", "Check or apply the file; once it is applied, this returns the same report", secret, 200, 400, 404, 409),
		func(ctx context.Context, in *userImportRunIn) (*route.Body[wire.UserImportReport], error) {
			report, err := u.run(ctx, core.CallerOf(ctx), in.Import, in.Body)
			return route.Respond(report, u.core.ReportError(ctx, err))
		})
	huma.Register(api, route.Describe("list-user-import-codes", http.MethodGet, path+"/codes", "List the unused password codes of an import", secret, 200, 404),
		func(ctx context.Context, in *userImportCodesIn) (*route.Body[wire.PasswordCodes], error) {
			return route.Respond(u.listCodes(ctx, core.CallerOf(ctx), in))
		})
}

// find returns the organisation of one of the caller's imports, and its report if it was applied.
func (u *userImports) find(tx *store.Tx, c *core.Caller, upload string) (organisation, report string, err error) {
	err = tx.One(getUserImport, []any{upload, c.Actor(), store.Micros(u.core.Now())}, &organisation, &report)
	if errors.Is(err, store.ErrNone) {
		err = problem.New(http.StatusNotFound, "no such import", "an upload expires after an hour; upload the file again")
	}
	return organisation, report, err
}

func (u *userImports) create(ctx context.Context, c *core.Caller, organisation string) (out wire.UserImport, err error) {
	if organisation, err = c.ResolveScope(organisation); err != nil {
		return out, err
	}
	out = wire.UserImport{ID: id.New("imp_"), Expires: u.core.Now().Add(userImportLifetime).UTC(), ChunkBytes: wire.UserImportChunkBytes, MaxChunks: maxUserImportChunks}
	return out, u.core.UpdateAsCaller(ctx, c, policy.Accounts, func(tx *store.Tx) (e core.Entry, err error) {
		if _, err := core.FindOrganisation(tx, organisation); errors.Is(err, store.ErrNone) {
			return e, core.NotFound("organisation")
		}
		if _, err = tx.Exec(dropOldUserImports, c.Actor(), c.Actor()); err == nil {
			_, err = tx.Exec(addUserImport, out.ID, organisation, c.Actor(), store.Micros(out.Expires))
		}
		return c.NewEntry("users.import.upload", organisation, out.ID), err
	})
}

func (u *userImports) putChunk(ctx context.Context, c *core.Caller, in *userImportChunkIn) error {
	data, err := base64.StdEncoding.DecodeString(in.Body.Data)
	if err != nil || len(data) > wire.UserImportChunkBytes {
		return core.BadRequest(fmt.Errorf("data: want at most %d bytes in base64", wire.UserImportChunkBytes))
	}
	return u.core.ReportError(ctx, u.core.Update(ctx, func(tx *store.Tx) error {
		if _, report, err := u.find(tx, c, in.Import); err != nil {
			return err
		} else if report != "" {
			return problem.New(http.StatusConflict, "the import has been applied", "begin another one")
		}
		_, err := tx.Exec(putUserImportChunk, in.Import, in.Number, in.Body.Data)
		return err
	}))
}

func readUserImportFile(tx *store.Tx, upload string, chunks int) (file []byte, _ error) {
	expected := 0
	incomplete := problem.New(http.StatusConflict, fmt.Sprintf("the uploaded chunks are not those numbered 0 to %d", chunks-1), "upload the missing ones")
	_, err := store.All(tx, listUserImportChunks, []any{upload}, func(row store.Row) (number int, err error) {
		var data string
		if err = row.Scan(&number, &data); err == nil && number == expected {
			expected++
			file, err = base64.StdEncoding.AppendDecode(file, []byte(data))
		} else {
			expected = -1
		}
		return number, err
	})
	if err == nil && expected != chunks {
		err = incomplete
	}
	return file, err
}

// errImportRolledBack ends the transaction of an import that must not be committed.
var errImportRolledBack = errors.New("identity: the import was rolled back")

// run checks all rows without writing, and then applies them in one transaction.
func (u *userImports) run(ctx context.Context, c *core.Caller, upload string, request wire.UserImportRequest) (report wire.UserImportReport, err error) {
	job := importJob{upload: upload, caller: c, passwordCodes: request.PasswordCodes}
	var organisation, applied string
	var data []byte
	if err := u.core.View(ctx, func(tx *store.Tx) (err error) {
		if organisation, applied, err = u.find(tx, c, upload); err == nil && applied == "" {
			data, err = readUserImportFile(tx, upload, request.Chunks)
		}
		return err
	}); err != nil {
		return report, err
	} else if applied != "" {
		return report, core.DecodeJSON(applied, &report)
	}
	file, parseErr := usercsv.Parse(data, request.Encoding)
	report.Encoding, report.IgnoredColumns = file.Encoding, file.IgnoredColumns
	applyRows := func(tx *store.Tx, dryRun bool) (err error) {
		d := directoryRow{organisation: organisation}
		if request.Directory != "" {
			if d, err = findDirectory(tx, c, cleanText(request.Directory, 64)); err != nil {
				return err
			} else if d.organisation != organisation || d.Type != wire.DirectoryCSV {
				return core.BadRequest(errors.New("directory: want a csv directory of the organisation"))
			}
		}
		job.provisioner = u.provisioners.newProvisioner(d)
		job.auditAs, job.dryRun = c.NewEntry("", organisation, ""), dryRun
		if defect := (*usercsv.Error)(nil); errors.As(parseErr, &defect) {
			report.NeedsEncoding = defect.NeedsEncoding
			err = job.noteProblem(defect.Line, "", core.BadRequest(errors.New(defect.Message)))
		} else {
			err = job.applyRows(tx, file.Rows)
			if dryRun {
				report.Plan = base64.RawURLEncoding.EncodeToString(job.plan.Sum(nil))
			}
		}
		report.ProvisioningReport = job.report
		return err
	}
	if err := u.core.View(ctx, func(tx *store.Tx) error { return applyRows(tx, true) }); err != nil || request.DryRun {
		return report, err
	}
	if report.ProblemCount == 0 {
		err = u.core.Update(ctx, func(tx *store.Tx) error {
			if err := c.Reauthorize(tx, policy.Accounts); err != nil {
				return err
			}
			if request.Plan != "" { // compared in this transaction, so that no change can come in between
				if err := applyRows(tx, true); err != nil {
					return err
				}
				if report.PlanChanged = report.Plan != request.Plan; report.PlanChanged {
					return errImportRolledBack
				}
			}
			if err := applyRows(tx, false); err != nil {
				return err
			}
			return u.finish(tx, job, report)
		})
		if report.Applied = err == nil; !errors.Is(err, errImportRolledBack) {
			return report, err
		} else if report.PlanChanged {
			return report, nil
		}
	}
	e := c.NewEntry("users.import", organisation, upload)
	e.Reason = core.Cause(fmt.Sprintf("the file has %d problems", report.ProblemCount))
	return report, u.core.Update(ctx, func(tx *store.Tx) error { return u.core.Record(tx, e) })
}

// finish replaces the file with its report, unless a row has a problem.
func (u *userImports) finish(tx *store.Tx, job importJob, report wire.UserImportReport) error {
	if report.ProblemCount > 0 {
		return errImportRolledBack
	}
	report.Applied = true
	text, err := core.EncodeJSON(report)
	if err != nil {
		return err
	}
	if finished, err := tx.Exec(finishUserImport, text, job.upload); err != nil {
		return err
	} else if finished == 0 {
		return problem.New(http.StatusConflict, "the import has been applied by another request", "repeat the request to get its report")
	}
	if _, err := tx.Exec(dropUserImportChunks, job.upload); err != nil {
		return err
	}
	return job.audit(tx, "users.import", fmt.Sprintf("%s: %d rows, %d created", job.upload, report.Users, report.Created))
}

func (u *userImports) listCodes(ctx context.Context, c *core.Caller, in *userImportCodesIn) (out wire.PasswordCodes, err error) {
	err = u.core.View(ctx, func(tx *store.Tx) error {
		if _, _, err := u.find(tx, c, in.Import); err != nil {
			return err
		}
		codes, err := store.All(tx, listUserImportCodes, []any{in.Import, cleanText(in.After, 254), in.Limit}, func(row store.Row) (code wire.PasswordCode, err error) {
			var expires int64
			err = row.Scan(&code.Email, &code.Code, &expires)
			code.Code, code.Expires = u.codes.Format(accounts.ResetCode, code.Code), store.Time(expires)
			return code, err
		})
		out.Codes = append([]wire.PasswordCode{}, codes...)
		return err
	})
	return out, u.core.ReportError(ctx, err)
}
