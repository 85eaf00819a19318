package strength

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// maxSequenceStep is the largest distance between the characters of a sequence such as 2468.
	maxSequenceStep = 5
	// minYearGuesses is the lowest cost of a year, however near it is to the present.
	minYearGuesses = 20
	maxYear        = 2050
	dateSeparators = " \t/\\_.-"
)

// matchRepeats finds a unit that occurs several times in a row.
func (e estimator) matchRepeats(text []rune, parts partCosts) {
	for start := range text {
		for size := 1; start+2*size <= len(text); size++ {
			unit := text[start : start+size]
			for end := start + 2*size; end <= len(text) && slices.Equal(text[end-size:end], unit); end += size {
				parts.add(start, end, e.estimate(unit)*float64((end-start)/size))
			}
		}
	}
}

// matchSequences finds characters at equal distances, such as abc or 9753.
func matchSequences(text []rune, parts partCosts) {
	for start := 0; start+1 < len(text); start++ {
		step := text[start+1] - text[start]
		if step == 0 || max(step, -step) > maxSequenceStep {
			continue
		}
		starts := 26.0
		if strings.ContainsRune("aAzZ019", text[start]) {
			starts = 4
		} else if isDigit(text[start]) {
			starts = 10
		}
		if step < 0 {
			starts *= 2
		}
		for end := start + 2; end <= len(text) && text[end-1]-text[end-2] == step; end++ {
			if end-start > 2 || max(step, -step) == 1 {
				parts.add(start, end, starts*float64(end-start))
			}
		}
	}
}

func isDigit(r rune) bool { return '0' <= r && r <= '9' }

// matchDates finds years, and dates with the year first or last, with or without a separator.
func matchDates(text []rune, parts partCosts) {
	now := time.Now().Year()
	countYears := func(year int) float64 { return float64(max(year-now, now-year, minYearGuesses)) }
	for start := range text {
		for end := start + 4; end <= min(start+10, len(text)) && isDigit(text[start]); end++ {
			part := string(text[start:end])
			if year, ok := parseNumber(part, 4); ok && year >= 1900 && year <= maxYear {
				parts.add(start, end, countYears(year))
			}
			addDate := func(first, middle, last string, formats float64) {
				for _, year := range listDateYears(first, middle, last) {
					parts.add(start, end, countYears(year)*365*formats)
				}
			}
			if i := strings.IndexAny(part, dateSeparators); i >= 0 {
				if fields := strings.Split(part, part[i:i+1]); len(fields) == 3 && len(part) >= 6 {
					addDate(fields[0], fields[1], fields[2], 4)
				}
				continue
			}
			for i := 1; i < len(part) && len(part) <= 8; i++ {
				for j := i + 1; j < len(part); j++ {
					addDate(part[:i], part[i:j], part[j:], 1)
				}
			}
		}
	}
}

// listDateYears returns the year of each reading of three numbers as a date.
func listDateYears(first, middle, last string) (years []int) {
	a, okFirst := parseNumber(first, 4)
	b, okMiddle := parseNumber(middle, 2)
	c, okLast := parseNumber(last, 4)
	if !okFirst || !okMiddle || !okLast || b == 0 {
		return nil
	}
	for _, reading := range [][2]int{{a, c}, {c, a}} {
		switch year, other := reading[0], reading[1]; {
		case max(b, other) > 31 || min(b, other) > 12:
		case year <= maxYear%100:
			years = append(years, 2000+year)
		case year <= 99:
			years = append(years, 1900+year)
		case year >= 1000 && year <= maxYear:
			years = append(years, year)
		}
	}
	return years
}

func parseNumber(text string, maxDigits int) (int, bool) {
	if len(text) > maxDigits || strings.ContainsFunc(text, func(r rune) bool { return !isDigit(r) }) {
		return 0, false
	}
	n, err := strconv.Atoi(text)
	return n, err == nil
}
