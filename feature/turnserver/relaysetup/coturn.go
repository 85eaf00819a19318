package relaysetup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/turn/coturn"
)

const (
	coturnUnit = "coturn.service"
	// Disabling the unit would not be enough: package upgrades and certificate hooks restart it. Masking
	// it would make them fail.
	coturnOverride = "/etc/systemd/system/coturn.service.d/sotto-turn.conf"
	overrideText   = "# sotto-turn has replaced coturn. `sotto-turn setup undo` removes this file.\n" +
		"[Unit]\nConditionPathExists=!" + systemd.RelayConfigFile + "\n"
	wasRunningMark = "# coturn was running.\n"
)

func isCoturnInstalled(ctx context.Context) bool {
	return systemd.ReadProperty(ctx, coturnUnit, "LoadState") == "loaded"
}

// offerImport returns coturn's converted configuration, or nil if the relay gets a new one.
func (p *plan) offerImport(ctx context.Context) ([]byte, error) {
	if p.replacesCoturn = isCoturnInstalled(ctx); p.Coturn == "replace" || p.Coturn == "" && !p.replacesCoturn {
		return nil, nil
	}
	const alternative = "--coturn=replace for a new configuration and secret"
	command := systemd.ReadProperty(ctx, coturnUnit, "ExecStart")
	file, ignored := parseCommandLine(command)
	if p.CoturnVersion == (coturn.Version{}) {
		p.CoturnVersion = coturn.DetectVersion(ctx, findProgram(command))
	}
	text, err := os.ReadFile(file)
	var result coturn.Result
	if err == nil {
		result, err = coturn.Convert(file, text, coturn.Options{Version: p.CoturnVersion})
	}
	if err != nil {
		return nil, fmt.Errorf("import coturn's configuration: %w\nCorrect the file, or pass %s", err, alternative)
	}
	p.report("coturn", "configured in %s", file)
	result.NoteMissingFiles()
	for _, note := range result.Notes {
		if note.Option == "static-auth-secret" && note.Kind == coturn.NotCarriedOver {
			p.hasShortSecret = true
		}
		if note.Kind != coturn.NotNeeded && note.Option != coturn.OwnPeers { // selectPeers reports those
			p.report("", "%s", edition.TURN.RenameCommands(note.Format(filepath.Base(file))))
		}
	}
	if len(ignored) > 0 {
		p.report("", "%s: %s: %s: only the file is imported", coturnUnit, strings.Join(ignored, ", "), coturn.NotCarriedOver)
	}
	p.reportImportedEngine()
	if p.Coturn == "" && (p.Confirm == nil || !p.Confirm("Import this configuration and stop coturn, which interrupts its calls?")) {
		return nil, errors.New("nothing was changed; pass --coturn=import to take over from coturn, or " + alternative)
	}
	p.isImported = true
	_, settings, _ := strings.Cut(result.TOML, "\n")
	return []byte(header + settings), nil
}

// findProgram returns coturn's program in its ExecStart property. It never returns a wrapper, which might
// start the server when it is asked for the version.
func findProgram(property string) string {
	for word := range strings.FieldsSeq(property) {
		if path, ok := strings.CutPrefix(word, "path="); ok && filepath.Base(path) == "turnserver" {
			return path
		}
	}
	return "turnserver"
}

// parseCommandLine returns the configuration file in coturn's ExecStart property, and the names of the
// options that add to it. It omits their values, which may be secrets.
func parseCommandLine(property string) (file string, options []string) {
	_, command, _ := strings.Cut(property, "argv[]=")
	command, _, _ = strings.Cut(command, " ;")
	file = "/etc/turnserver.conf"
	args := strings.Fields(command)
	for i, arg := range args {
		switch name, _, _ := strings.Cut(arg, "="); {
		case arg == "-c" && i+1 < len(args):
			file = args[i+1]
		case name == "--pidfile" || name == "--daemon" || name == "-o":
		case strings.HasPrefix(name, "--") || strings.HasPrefix(name, "$"):
			options = append(options, name)
		case len(name) > 1 && name[0] == '-':
			options = append(options, name[:2])
		}
	}
	return file, options
}

// overrideCoturn keeps coturn from starting once the relay has a configuration. Call it before writing that,
// so that the run after a kill knows that it must stop coturn.
func overrideCoturn(ctx context.Context) error {
	text := overrideText
	if isActive(ctx, coturnUnit) || wasCoturnRunning() {
		text += wasRunningMark
	}
	if err := errors.Join(systemd.CreatePublicDir(filepath.Dir(coturnOverride)), atomicfile.Put(coturnOverride, []byte(text), 0o644)); err != nil {
		return err
	}
	return systemd.Control(ctx, "daemon-reload")
}

func wasCoturnRunning() bool {
	text, _ := os.ReadFile(coturnOverride) // absent unless coturn is suspended
	return strings.HasSuffix(string(text), wasRunningMark)
}

// resumeCoturn removes the override, and starts coturn if it was running.
func (c Config) resumeCoturn(ctx context.Context) error {
	mustStart := wasCoturnRunning() && isCoturnInstalled(ctx)
	if mustStart && !exists(systemd.RelayConfigFile) {
		// The override has no effect now, and keeps its mark in case this process is killed.
		if err := systemd.Control(ctx, "start", coturnUnit); err != nil {
			return errors.Join(err, removeOverride(ctx))
		}
	}
	if err := removeOverride(ctx); err != nil || !mustStart {
		return err
	}
	if err := systemd.Control(ctx, "start", coturnUnit); err != nil {
		return err
	}
	c.report("coturn", "running again")
	return nil
}

func removeOverride(ctx context.Context) error {
	if err := os.RemoveAll(coturnOverride); err != nil {
		return err
	}
	_ = os.Remove(filepath.Dir(coturnOverride)) // fails if the operator has files in it
	return systemd.Control(ctx, "daemon-reload")
}
