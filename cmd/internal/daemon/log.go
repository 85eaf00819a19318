package daemon

import (
	"io"
	"log/slog"
	"os"
	"strings"
)

// A service reads no configuration file, so the variables of the [log] section configure its log.
const (
	LogFormatVariable = "SOTTO_LOG_FORMAT"
	LogLevelVariable  = "SOTTO_LOG_LEVEL"
)

// WantsJSON reports whether the environment asks for all output as JSON.
func WantsJSON() bool {
	return strings.EqualFold(strings.TrimSpace(os.Getenv(LogFormatVariable)), "json")
}

// PrintJSON writes one record of a start-up banner in the format of the JSON log.
func PrintJSON(w io.Writer, message string, attributes ...any) {
	slog.New(slog.NewJSONHandler(w, nil)).Info(message, attributes...)
}
