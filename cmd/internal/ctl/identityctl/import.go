package identityctl

import (
	"encoding/base64"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

type usersImport struct {
	organisationFlag
	File      string `arg:"" type:"existingfile" help:"CSV file with the columns email and, optionally, name, roles, groups, state, externalId and userName."`
	DryRun    bool   `help:"Show what would change, and change nothing."`
	Encoding  string `placeholder:"NAME" help:"Encoding of a file that is not UTF-8 and has no byte order mark, such as shift_jis, euc-kr, gbk or windows-1252."`
	Directory string `placeholder:"NAME" help:"CSV directory in which to record the users, for single sign-on."`
	Codes     string `placeholder:"FILE" help:"Write a code for setting a password for each new account to this new CSV file."`
}

// Run imports a file. It fails if a row has a problem.
func (v usersImport) Run(c *Client) (err error) {
	request := wire.UserImportRequest{DryRun: v.DryRun, Encoding: v.Encoding, PasswordCodes: v.Codes != "" && !v.DryRun}
	if v.Directory != "" {
		d, err := directoryArg{v.organisationFlag, v.Directory}.find(c)
		if err != nil {
			return err
		}
		request.Directory = d.ID
	}
	path, err := v.upload(c, &request)
	if err != nil {
		return err
	}
	var report wire.UserImportReport
	var codes *os.File
	if request.PasswordCodes { // before the import, which must not succeed without it
		if codes, err = os.OpenFile(v.Codes, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
			return fmt.Errorf("ctl: --codes: %w", err)
		}
		defer func() {
			if err = errors.Join(err, codes.Close()); !report.Applied {
				err = errors.Join(err, os.Remove(v.Codes))
			}
		}()
	}
	service, err := c.Connect()
	if err != nil {
		return err
	}
	service.Timeout = 5 * time.Minute
	response, err := service.Do(http.MethodPost, "/v1"+path+"/run", request)
	if err == nil {
		err = json.Unmarshal(response, &report)
	}
	if err != nil {
		return err
	}
	if report.NeedsEncoding {
		err = errors.New("ctl: the file cannot be decoded, so nothing was changed; save it as CSV UTF-8, or name its encoding, as in --encoding shift_jis")
	} else if report.ProblemCount > 0 {
		err = errors.New("ctl: the file has problems, so nothing was changed")
	} else if codes != nil {
		err = writePasswordCodes(c, path, codes)
	}
	return errors.Join(err, c.printResult(report, func(w io.Writer) { showImportReport(w, report) }))
}

// upload sends the file, sets request.Chunks and returns the path of the import.
func (v usersImport) upload(c *Client, request *wire.UserImportRequest) (string, error) {
	var upload wire.UserImport
	if err := c.queryIdentity(http.MethodPost, "/user-imports"+v.query(), nil, &upload); err != nil {
		return "", err
	}
	file, err := os.Open(v.File)
	if err != nil {
		return "", err
	}
	defer file.Close()
	limit := upload.ChunkBytes * upload.MaxChunks
	data, err := io.ReadAll(io.LimitReader(file, int64(limit)+1))
	if err != nil {
		return "", err
	} else if len(data) == 0 || len(data) > limit {
		return "", fmt.Errorf("ctl: %s must have 1 to %d bytes", v.File, limit)
	}
	path := "/user-imports/" + upload.ID
	for chunk := range slices.Chunk(data, upload.ChunkBytes) {
		body := wire.UserImportChunk{Data: base64.StdEncoding.EncodeToString(chunk)}
		if err := c.queryIdentity(http.MethodPut, fmt.Sprintf("%s/chunks/%d", path, request.Chunks), body, nil); err != nil {
			return "", err
		}
		request.Chunks++
	}
	return path, nil
}

func showImportReport(w io.Writer, r wire.UserImportReport) {
	fmt.Fprintf(w, "applied\t%t\n", r.Applied)
	if r.Encoding != "" {
		fmt.Fprintf(w, "encoding\t%s\n", r.Encoding)
	}
	if len(r.IgnoredColumns) > 0 {
		fmt.Fprintf(w, "ignored columns\t%q\n", r.IgnoredColumns)
	}
	if r.ProblemCount > 0 { // the changes would hide the problems
		r.ProvisioningReport = wire.ProvisioningReport{Users: r.Users, ProblemCount: r.ProblemCount, Problems: r.Problems}
	}
	showProvisioningReport(w, r.ProvisioningReport)
}

func writePasswordCodes(c *Client, path string, file io.Writer) error {
	rows := [][]string{{"email", "code", "expires"}}
	for after := ""; ; {
		var page wire.PasswordCodes
		if err := c.queryIdentity(http.MethodGet, path+"/codes?after="+url.QueryEscape(after), nil, &page); err != nil {
			return err
		}
		if len(page.Codes) == 0 {
			return csv.NewWriter(file).WriteAll(rows)
		}
		for _, code := range page.Codes {
			if after = code.Email; strings.ContainsAny(code.Email[:1], "=+-@") { // a spreadsheet would evaluate it
				code.Email = "'" + code.Email
			}
			rows = append(rows, []string{code.Email, code.Code, code.Expires.Format(time.RFC3339)})
		}
	}
}
