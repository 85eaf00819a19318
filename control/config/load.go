package config

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/textfile"
)

// maxFileBytes limits a configuration file and a secret file.
const maxFileBytes = 64 << 20

// Problem is one error or warning about a configuration.
type Problem struct {
	Line int    // 0: not about a line of the file
	Key  string // empty: not about a key
	What string // the fault and its remedy
}

// Invalid is the error of a configuration that was refused: all its problems, in order of line.
type Invalid struct {
	File     string
	Problems []Problem
}

// Error has one line for each problem, in the form that editors jump to.
func (e *Invalid) Error() string {
	lines := make([]string, len(e.Problems))
	for i, p := range e.Problems {
		lines[i] = p.format(e.File, "")
	}
	return strings.Join(lines, "\n")
}

func (p Problem) format(file, severity string) string {
	if p.Line > 0 {
		file = fmt.Sprintf("%s:%d", file, p.Line)
	}
	return strings.Join(slices.DeleteFunc([]string{file, severity, p.Key, p.What}, func(s string) bool { return s == "" }), ": ")
}

// Report is the result of reading a configuration from a file and the environment.
type Report struct {
	File string
	// Config may be used only if there are no Problems. A key with an unreadable value keeps its default.
	Config Config
	// Problems make the configuration invalid. Warnings are about valid settings that are unlikely
	// to do what was intended. Both are in order of line.
	Problems, Warnings []Problem

	origins map[string]origin // by key, for the keys that were set
}

// origin says where a key was set.
type origin struct {
	line       int    // in the file; 0 for a variable
	variable   string // the environment variable
	secretFile string // the file that the line or the variable names
	stored     bool   // set in the console
}

// Read reads and validates a file, which may be unnamed, and the SOTTO_ variables of environ, which
// override it. It fails only if the file cannot be read: call [Report.Err] for the validation.
func Read(file string, environ []string) (*Report, error) {
	var document []byte
	if file != "" {
		var err error
		if document, err = readLimited(file); err != nil {
			return nil, fmt.Errorf("config: %w", err)
		}
	}
	return newReport(file, document, environ), nil
}

// Load reads and validates a document, without the environment; name is the file that it came from.
// The error of a document that is refused is an *Invalid.
func Load(name string, document []byte) (Config, error) { return LoadStaged(name, document, nil) }

// LoadStaged is Load for an installer that has not written its files yet. It takes a secret file from
// files, by its cleaned path, and reads only the others from disk.
func LoadStaged(name string, document []byte, files map[string][]byte) (Config, error) {
	r := newStagedReport(name, document, nil, files)
	if err := r.Err(); err != nil {
		return Config{}, err
	}
	return r.Config, nil
}

func newReport(file string, document []byte, environ []string) *Report {
	return newStagedReport(file, document, environ, nil)
}

func newStagedReport(file string, document []byte, environ []string, staged map[string][]byte) *Report {
	r := &Report{File: file, Config: Default(), origins: map[string]origin{}}
	d := newDecoder(r)
	d.staged = staged
	d.decodeDocument(r.repairSyntax(string(textfile.Decode(document))))
	d.decodeEnvironment(environ)
	r.validateValues()
	return r
}

// validateValues normalizes and validates the decoded configuration.
func (r *Report) validateValues() {
	r.warnAboutValues()
	normalize(&r.Config)
	if _, set := r.origins[connectorKey]; !set {
		r.Config.Recording.Connector = deriveConnector(r.Config.Static)
	}
	r.Refuse(maskSecrets(r.Config, r.Config.validate())...)
	if len(r.Problems) == 0 { // Warnings assumes validated values
		r.Warn(r.Config.TURN.Warnings()...)
	}
}

// maskSecrets replaces a secret that a problem quotes by its position in the key's value.
func maskSecrets(c Config, problems []Problem) []Problem {
	for i := range problems {
		for e := range entries(c) {
			if e.key != problems[i].Key {
				continue
			}
			position := 0
			visitStrings(e.value, e.tag, func(v reflect.Value, tag reflect.StructTag) {
				if !isSecret(tag) || v.String() == "" {
					return
				}
				position++
				mask := `"********"`
				if e.value.Kind() == reflect.Slice && isSecret(e.tag) {
					mask = fmt.Sprintf("entry %d", position)
				}
				problems[i].What = strings.ReplaceAll(problems[i].What, strconv.Quote(v.String()), mask)
			})
		}
	}
	return problems
}

// Err returns the problems as an *Invalid, or nil if there are none.
func (r *Report) Err() error {
	if len(r.Problems) == 0 {
		return nil
	}
	return &Invalid{File: r.File, Problems: r.Problems}
}

// IsSet reports whether a key, such as "kms.domain", was given a value instead of its default.
func (r *Report) IsSet(key string) bool {
	_, set := r.origins[key]
	return set
}

// Refuse adds problems, and locates those without a line by their key.
func (r *Report) Refuse(problems ...Problem) { r.Problems = r.locate(r.Problems, problems) }

// Warn adds warnings, and locates those without a line by their key.
func (r *Report) Warn(warnings ...Problem) { r.Warnings = r.locate(r.Warnings, warnings) }

func (r *Report) locate(list, added []Problem) []Problem {
	for _, p := range added {
		if o, ok := r.origins[p.Key]; ok && p.Line == 0 {
			if p.Line = o.line; o.variable != "" {
				p.What += " (set by " + o.variable + ")"
			}
		}
		list = append(list, p)
	}
	slices.SortStableFunc(list, func(a, b Problem) int { return cmp.Compare(a.Line, b.Line) })
	return list
}

// WriteWarnings writes one line for each warning, in the form of [Invalid.Error].
func (r *Report) WriteWarnings(w io.Writer) {
	for _, p := range r.Warnings {
		fmt.Fprintln(w, p.format(r.File, "warning"))
	}
}

// CheckFiles adds a problem for each key with the tag file:"read" whose file cannot be read.
func (r *Report) CheckFiles() {
	for e := range entries(&r.Config) {
		visitStrings(e.value, e.tag, func(path reflect.Value, tag reflect.StructTag) {
			if tag.Get("file") != "read" || path.String() == "" {
				return
			}
			if _, err := readLimited(path.String()); err != nil {
				r.Refuse(Problem{Key: e.key, What: err.Error()})
			}
		})
	}
}

func readLimited(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if len(content) > maxFileBytes {
		return nil, fmt.Errorf("%s is larger than %d MiB", name, maxFileBytes>>20)
	}
	return content, err
}
