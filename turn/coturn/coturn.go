// Package coturn converts coturn's turnserver.conf to a Sotto configuration.
//
// Call [Convert]. It guarantees that:
//   - every option is either carried over or named in a [Note];
//   - each port that only one of the two servers opens is named in a [Note];
//   - notes and errors never repeat a password or a secret;
//   - it reads no other file and resolves no host name.
package coturn

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"slices"
)

// Kind says what became of an option.
type Kind string

// The kinds of notes.
const (
	NotCarriedOver Kind = "not carried over"
	Differs        Kind = "differs"
	NotNeeded      Kind = "not needed"
	Assumed        Kind = "assumed" // the outcome depends on coturn's version
	PortOpens      Kind = "port opens"
	PortCloses     Kind = "port closes"
)

// OwnPeers is the Option of the note that asks for the media ports.
const OwnPeers = "peers on this machine"

// VersionOption is the Option of the note that says whose defaults apply.
const VersionOption = "version"

// Options is what the file does not say.
type Options struct {
	// MediaPorts are the UDP ports or ranges of media servers on the relay's machine, or "none".
	MediaPorts []string
	// Version is that of the coturn that ran with the file.
	Version Version
}

// Note describes an option that has no exact equivalent.
type Note struct {
	Line   int // 0: the note is about a default of coturn
	Option string
	Kind   Kind
	Reason string
}

// Format returns the note as one line that starts with the name of the file.
func (n Note) Format(file string) string {
	if n.Line > 0 {
		file = fmt.Sprintf("%s:%d", file, n.Line)
	}
	return fmt.Sprintf("%s: %s: %s: %s", file, n.Option, n.Kind, n.Reason)
}

// Result is a converted configuration.
type Result struct {
	TOML  string
	Notes []Note // in the order of their lines

	files []Note // the reason of each is the path of a file that the result needs
}

// Limits that keep the result, and the report on a file of another format, small.
const (
	maxOptions  = 10000
	maxNetworks = 4096
)

// Convert converts a file. name is used in errors, which have one line for each invalid value.
func Convert(name string, file []byte, opts Options) (Result, error) {
	options, err := parse(file)
	if err == nil && len(options) > maxOptions {
		err = fmt.Errorf("the file has more than %d options", maxOptions)
	}
	if err == nil && !slices.ContainsFunc(options, isKnown) {
		err = errors.New("the file sets no coturn option")
	}
	if err != nil {
		return Result{}, fmt.Errorf("%s: %w", name, err)
	}
	s := &settings{
		numbers: map[string]int{}, flags: map[string]bool{}, texts: map[string]string{}, lines: map[string]int{}, omitted: map[string]option{},
		mediaPorts: opts.MediaPorts, version: opts.Version,
	}
	var errs []error
	for _, o := range options {
		if err := s.read(o); err != nil {
			errs = append(errs, fmt.Errorf("%s:%d: %s: %w", name, o.line, o.name, err))
		}
	}
	if len(errs) > 0 {
		return Result{}, errors.Join(errs...)
	}
	document, err := s.write()
	if err != nil {
		return Result{}, fmt.Errorf("%s: %w", name, err)
	}
	slices.SortStableFunc(s.notes, func(a, b Note) int { return cmp.Compare(a.Line, b.Line) })
	return Result{TOML: document, Notes: s.notes, files: s.files}, nil
}

// NoteMissingFiles adds a note if this machine lacks the certificate or its key.
func (r *Result) NoteMissingFiles() {
	for _, n := range r.files {
		if _, err := os.Stat(n.Reason); errors.Is(err, fs.ErrNotExist) {
			n.Reason += " does not exist here. coturn then runs without TLS, but this relay does not start: " +
				`supply the file, or remove the table [tls] and the keys for TLS and DTLS, and set turn.tls_listen = ""`
			r.Notes = append(r.Notes, n)
			return
		}
	}
}

// settings is what coturn would run with. Of an option that takes one value, the last line counts.
type settings struct {
	numbers map[string]int
	flags   map[string]bool
	texts   map[string]string
	lines   map[string]int    // the last line of each option
	omitted map[string]option // the options that are not carried over
	version Version

	listen, relay, private []netip.Addr // private: the local halves of external-ip
	public                 []string
	auxiliary, alternates  []string
	tlsAlternates          []string
	allow, deny            []netip.Prefix
	users                  []option
	secrets                []string
	mediaPorts             []string
	hasUnpairedExternal    bool // an external-ip has no private half

	// What has been decided or written for Sotto.
	answersClassicSTUN bool
	listeners          struct{ plain, secure, disabled []string }

	notes, files []Note
}

// note adds a note on the latest line of an option.
func (s *settings) note(name string, kind Kind, format string, args ...any) {
	s.notes = append(s.notes, Note{Line: s.lines[name], Option: name, Kind: kind, Reason: fmt.Sprintf(format, args...)})
}
