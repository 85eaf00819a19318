// Package oneline formats joined errors for places that hold one line: logs, tables and status lines.
package oneline

import (
	"strings"
)

// Format returns the text of an error with its line breaks replaced by semicolons.
func Format(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }
