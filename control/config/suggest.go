package config

import (
	"fmt"
	"strings"
)

// suggestion returns the end of the message about an unknown key: the closest known key, if any.
func suggestion(key string) string {
	if best := findClosestKey(key); best != "" {
		return "; did you mean " + best + "?"
	}
	return "; `sotto config` lists all keys"
}

// suggestForLine is suggestion for a line of a file, which may stand below the wrong header.
func suggestForLine(key string) string {
	table, name := splitLast(key)
	switch section, known := splitLast(findClosestKey(key)); {
	case known != name || section == "":
		return suggestion(key)
	case strings.HasPrefix(table, section+"."):
		return fmt.Sprintf("; move the line into [%s]", section)
	default:
		return fmt.Sprintf("%s Then move the line into [%s]", suggestion(key), section)
	}
}

func findClosestKey(key string) string {
	best, distance := "", len(key)/3+1
	consider := func(known string) {
		if d := editDistance(key, known); d < distance {
			best, distance = known, d
		}
	}
	_, last := splitLast(key)
	for s := range sections(Default()) {
		consider(s.name)
		for e := range s.entries() {
			consider(e.key)
			// The right key under the wrong section is a common slip too.
			if _, name := splitLast(e.key); name == last && strings.HasPrefix(key, s.name+".") {
				return e.key
			} else if name == last && distance > 1 {
				best, distance = e.key, 1
			}
		}
	}
	return best
}

func suggestForConsole(key string) string {
	for s := range sections(Default()) {
		for e := range s.entries() {
			if e.key == key {
				return "; set it in the configuration file"
			}
		}
	}
	return suggestion(key)
}

func splitLast(key string) (before, last string) {
	i := strings.LastIndexByte(key, '.')
	return key[:max(i, 0)], key[i+1:]
}

// editDistance counts the characters to insert, remove or replace.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replace := diagonal
			if a[i] != b[j] {
				replace++
			}
			diagonal = row[j+1]
			row[j+1] = min(replace, row[j+1]+1, row[j]+1)
		}
	}
	return row[len(b)]
}
