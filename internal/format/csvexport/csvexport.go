// Package csvexport writes CSV (RFC 4180) in which a spreadsheet evaluates no cell as a formula.
//
// Call [NewWriter], write the rows, and check the error of [Writer.Flush].
package csvexport

import (
	"encoding/csv"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"
)

const formulaPrefixes = "=+-@＝＋－＠"

// SetHeaders sets the HTTP headers of a download.
func SetHeaders(set func(name, value string), filename string) {
	set("Content-Type", "text/csv; charset=utf-8")
	set("Content-Disposition", `attachment; filename="`+filename+`"`)
}

// Writer writes rows.
type Writer struct {
	csv *csv.Writer
	row []string
}

// NewWriter returns a Writer that ends rows with CRLF.
func NewWriter(out io.Writer) *Writer {
	w := &Writer{csv: csv.NewWriter(out)}
	w.csv.UseCRLF = true
	return w
}

// WriteRow buffers a row. Flush reports any error.
func (w *Writer) WriteRow(values ...any) {
	w.row = w.row[:0]
	for _, value := range values {
		w.row = append(w.row, FormatCell(value))
	}
	_ = w.csv.Write(w.row) // the buffer keeps the error
}

// Flush writes the buffered rows and returns the first error so far.
func (w *Writer) Flush() error {
	w.csv.Flush()
	return w.csv.Error()
}

// FormatCell puts an apostrophe before text that a spreadsheet would evaluate as a formula. An E.164
// number is harmless and stays as it is.
func FormatCell(value any) string {
	switch v := value.(type) {
	case time.Time:
		if v.IsZero() {
			return ""
		}
		return v.UTC().Format("2006-01-02T15:04:05.000Z")
	case float64:
		return fmt.Sprintf("%.6f", v)
	case string:
		isNumber := strings.Trim(strings.TrimPrefix(v, "+"), "0123456789") == ""
		if !isNumber && strings.IndexAny(strings.TrimSpace(v), formulaPrefixes) == 0 {
			v = "'" + v
		}
		return escapeAfterSeparators(v)
	}
	return fmt.Sprint(value)
}

// escapeAfterSeparators puts an apostrophe before a formula that follows a semicolon, a tab or a line
// break, where a spreadsheet that is set to another separator begins a cell.
func escapeAfterSeparators(text string) string {
	const separators = ";\t\r\n"
	if !strings.ContainsAny(text, separators) {
		return text
	}
	var out strings.Builder
	atStart := false
	for _, r := range text {
		if atStart && strings.ContainsRune(formulaPrefixes, r) {
			out.WriteByte('\'')
		}
		out.WriteRune(r)
		atStart = strings.ContainsRune(separators, r) || atStart && (r == '"' || unicode.IsSpace(r) || !unicode.IsGraphic(r))
	}
	return out.String()
}
