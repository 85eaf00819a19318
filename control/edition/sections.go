package edition

import (
	"regexp"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
)

// sections lists the tables of the configuration that each small program reads.
var sections = map[Edition][]string{
	Edge: strings.Fields("server acme media encryption store cluster turn console activity history tracing webhooks tls log"),
	TURN: strings.Fields("server acme media turn tls log"),
}

// Reads reports whether the program reads the section of a key.
func (e Edition) Reads(key string) bool {
	section, _, _ := strings.Cut(key, ".")
	return e == Full || slices.Contains(sections[e], section)
}

// FormatDefaults returns the annotated default configuration, with the sections that the program reads.
func (e Edition) FormatDefaults() string {
	cfg := config.Default()
	cfg.TURN.Enabled = e == TURN
	document := config.Document(cfg)
	headers := regexp.MustCompile(`(?m)^\n(?:#.*\n)+\[(\w+)\]$`).FindAllStringSubmatchIndex(document, -1)
	for end := len(document); len(headers) > 0; headers = headers[:len(headers)-1] {
		header := headers[len(headers)-1]
		if !e.Reads(document[header[2]:header[3]]) {
			document = document[:header[0]] + document[end:]
		}
		end = header[0]
	}
	return document
}
