package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/textfile"
)

// FormatMasked returns a configuration as a TOML file with its secrets masked.
func FormatMasked(c Config) string {
	var b strings.Builder
	for s := range sections(c) {
		fmt.Fprintf(&b, "[%s]\n", s.name)
		for e := range s.entries() {
			fmt.Fprintf(&b, "%s = %s\n", e.tag.Get("toml"), literal(e.value, e.tag, true))
		}
		b.WriteByte('\n')
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// Preview validates a document from a remote user as a replacement for the running configuration.
// It opens no file. A secret that is masked, or that would be read from a file, is validated with its
// running value. Afterwards all secrets that are set in both configurations have their running
// values, so that comparing the two cannot confirm a guess.
func Preview(document []byte, running Config) *Report {
	r := &Report{Config: Default(), origins: map[string]origin{}}
	d := newDecoder(r)
	d.sandboxed = true
	d.decodeDocument(r.repairSyntax(string(textfile.Decode(document))))

	// Validation normalizes lists in place, so it must not share them with the running configuration.
	current := &Report{Config: Default(), origins: map[string]origin{}}
	newDecoder(current).decodeDocument(Document(running))
	runningEntries := slices.Collect(entries(&current.Config))
	newEntries := slices.Collect(entries(&r.Config))
	for i, e := range newEntries {
		old := runningEntries[i]
		if r.origins[e.key].secretFile != "" || literal(e.value, e.tag, false) == literal(old.value, old.tag, true) {
			e.value.Set(old.value)
			// Validation reports two equal database URLs, which would confirm a guess under another key.
			if strings.HasSuffix(e.key, ".database") && e.value.String() != "" {
				e.value.SetString("postgres://localhost/" + e.key)
			}
		}
	}
	if !r.IsSet("kms.domain") && running.KMS.Domain != "" && running.KMS.Domain == running.Identity.Domain {
		r.Config.KMS.Domain = running.KMS.Domain // a start inherits it from identity.domain
	}
	r.validateValues()
	runningEntries = slices.Collect(entries(running))
	for i, e := range newEntries {
		if old := runningEntries[i]; literal(e.value, e.tag, true) == literal(old.value, old.tag, true) {
			e.value.Set(old.value)
		}
	}
	return r
}
