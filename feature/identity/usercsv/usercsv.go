// Package usercsv parses lists of users in CSV (RFC 4180), as spreadsheets save them. Start with
// [Parse].
//
// It detects the delimiter and the header row. Where a file is ambiguous, it returns an
// error that names the line instead of guessing.
package usercsv

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

const (
	// MaxRows is the number of users that one file can hold.
	MaxRows = 20_000

	maxTitleRows = 20
	maxColumns   = 256
)

// Row is one user. Empty fields were not given.
type Row struct {
	Line                 int
	Email, Name          string
	ExternalID, UserName string
	Roles, Groups        []string
	State                string // active or disabled
	Problem              string // why the row cannot be used
}

// File is a parsed file.
type File struct {
	Encoding       string
	IgnoredColumns []string
	Rows           []Row
}

// Error is a defect that makes the whole file unusable. Line is 0 if it has no position.
type Error struct {
	Line    int
	Message string
	// NeedsEncoding reports whether the name of another encoding may help.
	NeedsEncoding bool
}

// Error implements error.
func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Message) }

// findColumn returns the field that a header stands for, or "".
func findColumn(header string) string {
	key := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, norm.NFKC.String(header))
	switch key {
	case "email", "emailaddress", "mail", "mailaddress", "emailadresse", "primaryemail", "メール", "メールアドレス", "eメール", "eメールアドレス", "電子メール":
		return "email"
	case "name", "displayname", "fullname", "氏名", "名前", "表示名":
		return "name"
	case "givenname", "firstname", "名":
		return "givenName"
	case "familyname", "lastname", "surname", "姓":
		return "familyName"
	case "role", "roles", "ロール":
		return "roles"
	case "group", "groups", "グループ":
		return "groups"
	case "state", "status", "active", "enabled", "accountenabled", "状態", "ステータス", "有効":
		return "state"
	case "externalid", "objectid", "外部id":
		return "externalId"
	case "username", "userprincipalname", "ユーザー名":
		return "userName"
	}
	return ""
}

// Parse parses a file. An empty encoding is UTF-8. Its error is an *Error.
func Parse(data []byte, encoding string) (out File, err error) {
	var text string
	if text, out.Encoding, err = decode(data, encoding); err != nil {
		return out, err
	}
	header, delimiter, headerLine, body := findHeader(text)
	if header == nil {
		return out, &Error{Message: `no header row with an "email" column was found; the first row must name the columns, such as email,name`}
	}
	columns := map[string]int{}
	for i, name := range header {
		field := findColumn(name)
		if other, repeated := columns[field]; repeated {
			return out, &Error{Line: headerLine, Message: fmt.Sprintf("the columns %.40q and %.40q both hold the %s; remove one", header[other], name, field)}
		} else if field != "" {
			columns[field] = i
		} else if name = trimCell(name); name != "" {
			out.IgnoredColumns = append(out.IgnoredColumns, fmt.Sprintf("%.40s", name))
		}
	}
	for reader := newReader(body, delimiter); ; {
		record, err := reader.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if syntax := (*csv.ParseError)(nil); errors.As(err, &syntax) {
			return out, &Error{Line: headerLine + syntax.StartLine, Message: `misplaced or unclosed quotation mark; enclose the cell in "…" and double each " inside it`}
		}
		if !slices.ContainsFunc(record, isFilled) || isHeader(record) {
			continue
		}
		line, _ := reader.FieldPos(0)
		if len(out.Rows) == MaxRows {
			return out, &Error{Line: headerLine + line, Message: fmt.Sprintf("a file can hold %d users; split it", MaxRows)}
		}
		row := parseRow(record, columns)
		if row.Line = headerLine + line; len(record) > len(header) && slices.ContainsFunc(record[len(header):], isFilled) {
			row.Problem = fmt.Sprintf("the row has %d cells, but the header has %d; quote cells that contain %q", len(record), len(header), delimiter)
		}
		out.Rows = append(out.Rows, row)
	}
	if len(out.Rows) == 0 {
		return out, &Error{Line: headerLine, Message: "the file has no users below its header"}
	}
	return out, nil
}

func newReader(text string, delimiter rune) *csv.Reader {
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma, reader.FieldsPerRecord, reader.TrimLeadingSpace = delimiter, -1, delimiter != '\t'
	return reader
}

func isHeader(record []string) bool {
	return slices.ContainsFunc(record, func(cell string) bool { return !strings.Contains(cell, "@") && findColumn(cell) == "email" })
}

// findHeader returns the first row with an email column, skipping titles and Excel's "sep=" line.
func findHeader(text string) (header []string, delimiter rune, line int, body string) {
	for line = 1; line <= maxTitleRows && text != ""; line++ {
		var row string
		row, text, _ = strings.Cut(text, "\n")
		for _, candidate := range ",;\t|" {
			record, err := newReader(row, candidate).Read()
			if err == nil && len(record) > len(header) && len(record) <= maxColumns && isHeader(record) {
				header, delimiter = record, candidate
			}
		}
		if header != nil {
			break
		}
	}
	return header, delimiter, line, text
}

func trimCell(cell string) string {
	return strings.TrimFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

func isFilled(cell string) bool { return trimCell(cell) != "" }

// collapseSpaces replaces each run of white space, including U+3000 and line breaks, with one space.
func collapseSpaces(text string) string { return strings.Join(strings.Fields(text), " ") }

func splitList(cell, separators string) (out []string) {
	for _, item := range strings.FieldsFunc(cell, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
		if item = collapseSpaces(item); item != "" {
			out = append(out, item)
		}
	}
	return out
}

// isFormattedNumber reports whether a cell has the form 1001.0 or 1.23457E+15.
func isFormattedNumber(cell string) bool {
	return strings.Trim(cell, "0123456789.,E+") == "" && (strings.Contains(cell, "E+") || strings.HasSuffix(cell, ".0"))
}

func parseRow(record []string, columns map[string]int) Row {
	cell := func(field string) string {
		if i, ok := columns[field]; ok && i < len(record) {
			return trimCell(record[i])
		}
		return ""
	}
	first, last := cell("givenName"), cell("familyName")
	if strings.ContainsFunc(last, func(r rune) bool { return unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Hangul) }) {
		first, last = last, first
	}
	row := Row{
		Email: strings.TrimPrefix(norm.NFKC.String(cell("email")), "mailto:"), Name: collapseSpaces(cmp.Or(cell("name"), first+" "+last)),
		ExternalID: cell("externalId"), UserName: cell("userName"),
		Roles: parseRoles(cell("roles")), Groups: splitList(cell("groups"), ",;|、，；\n"),
	}
	if isFormattedNumber(row.ExternalID) {
		row.Problem = fmt.Sprintf("externalId: %.40q looks like a number that the spreadsheet has changed; format the column as text", row.ExternalID)
	}
	switch state := cell("state"); strings.ToLower(norm.NFKC.String(state)) {
	case "":
	case "active", "enabled", "true", "yes", "1", "有効", "はい":
		row.State = "active"
	case "disabled", "inactive", "suspended", "false", "no", "0", "無効", "いいえ":
		row.State = "disabled"
	default:
		row.Problem = fmt.Sprintf("state: %.40q is neither active nor disabled", state)
	}
	return row
}
