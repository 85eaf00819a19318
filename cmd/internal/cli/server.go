package cli

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/internal/version"
)

// jsonLogError is the error of a server whose configuration selects the JSON log.
type jsonLogError struct{ error }

func (e jsonLogError) Unwrap() error { return e.error }

// RunServer loads the configuration, logs its warnings, and calls serve. Libraries that use the
// default logger follow the configured format.
func (l Location) RunServer(env Environment, serve func(daemon.Options) error) error {
	log, control := obs.NewLogger(env.Err)
	slog.SetDefault(log)
	var format string
	var base atomic.Pointer[config.Report]
	var loading sync.Mutex
	load := func() (config.Config, string, error) {
		loading.Lock()
		defer loading.Unlock()
		report, err := l.readReport(env)
		if err != nil {
			return config.Config{}, "", err
		}
		if report.Err() == nil {
			base.Store(report)
		}
		report = l.addStored(env, report)
		if report.Err() == nil || format == "" { // a refused reload changes nothing
			format = report.Config.Log.Format
			if control.Set(format, report.Config.Log.Level) != nil {
				_ = control.Set(format, "info") // the report has the problem
			}
		}
		for _, w := range report.Warnings {
			log.Warn("configuration warning", "key", w.Key, "problem", w.What, "file", l.Config, "line", w.Line)
		}
		return l.resolve(env, report)
	}
	cfg, dir, err := load()
	if err == nil {
		err = serve(daemon.Options{
			Edition: env.Edition, Config: cfg, Base: base.Load, ConfigFile: l.Config, DataDir: dir, Version: version.String(), Stdout: env.Out, Stderr: env.Err,
			Reload: func() (config.Config, error) {
				cfg, _, err := load()
				return cfg, err
			},
		})
	}
	if err != nil && format == "json" {
		return jsonLogError{err}
	}
	return err
}

// printError reports the error that ends a command. A server with a JSON log writes it as a record;
// the appliance does that for its children.
func printError(env Environment, command string, err error) {
	message := env.Edition.RenameCommands(err.Error())
	_, isJSON := errors.AsType[jsonLogError](err)
	isServer := strings.HasSuffix(command, "serve") || command == "turn" || strings.HasPrefix(command, "unit ")
	if !isJSON && (!isServer || !daemon.WantsJSON() || run.Supervised()) {
		fmt.Fprintf(env.Err, "%s: %s\n", env.Edition, message)
		return
	}
	slog.New(slog.NewJSONHandler(env.Err, nil)).Error("exiting", "err", message)
}
