// Package pionlog is the logger that the server gives to the pion libraries. It discards
// everything, so that a client sending garbage cannot fill the log; client errors are counted
// instead.
//
// It has no state and does not allocate. Do not use it in tests that diagnose a fault, or in
// Sotto's own code, which logs with log/slog.
package pionlog

import "github.com/pion/logging"

// Logger discards what it is given. It is a logger and the factory of itself.
type Logger struct{}

// NewLogger implements logging.LoggerFactory.
func (Logger) NewLogger(string) logging.LeveledLogger { return Logger{} }

// Trace implements logging.LeveledLogger, as all below.
func (Logger) Trace(string) {}

// Tracef discards.
func (Logger) Tracef(string, ...any) {}

// Debug discards.
func (Logger) Debug(string) {}

// Debugf discards.
func (Logger) Debugf(string, ...any) {}

// Info discards.
func (Logger) Info(string) {}

// Infof discards.
func (Logger) Infof(string, ...any) {}

// Warn discards.
func (Logger) Warn(string) {}

// Warnf discards.
func (Logger) Warnf(string, ...any) {}

// Error discards.
func (Logger) Error(string) {}

// Errorf discards.
func (Logger) Errorf(string, ...any) {}
