package httpserver

import (
	"log/slog"
	"strings"
)

// errorLog receives the messages of net/http. They are mostly TLS handshakes aborted by scanners or
// by browsers that reject the certificate, so only a handler's panic is logged as an error.
type errorLog struct{ log *slog.Logger }

// Write implements io.Writer. p is one message.
func (l errorLog) Write(p []byte) (int, error) {
	message := strings.TrimSuffix(string(p), "\n")
	if strings.HasPrefix(message, "http: panic serving ") || strings.HasPrefix(message, "http2: panic serving ") {
		summary, _, _ := strings.Cut(message, "\n") // the stack follows
		l.log.Error("HTTP handler panicked", "err", summary)
	}
	l.log.Debug(message)
	return len(p), nil
}
