package strength

import (
	_ "embed"
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode"
)

// wordList has one line "word rank" for each common password, name and English word, in lower case
// and in byte order. CREDITS names its sources.
//
//go:embed words.txt
var wordList string

// findListedWord returns the rank of a word, or 0, and reports whether any word starts with it.
func findListedWord(word string) (rank int, isPrefix bool) {
	readLine := func(offset int) string {
		line, _, _ := strings.Cut(wordList[strings.LastIndexByte(wordList[:offset], '\n')+1:], "\n")
		return line
	}
	line := readLine(sort.Search(len(wordList), func(offset int) bool { return readLine(offset) >= word }))
	listed, number, _ := strings.Cut(line, " ")
	if listed == word {
		rank, _ = strconv.Atoi(number) // a test reads every line
	}
	return rank, strings.HasPrefix(listed, word)
}

// findWord is findListedWord with the known words.
func (e estimator) findWord(word string) (rank int, isPrefix bool) {
	rank, isPrefix = findListedWord(word)
	for i, known := range e.known {
		if known == word && (rank == 0 || i < rank) {
			rank = i + 1
		}
		isPrefix = isPrefix || strings.HasPrefix(known, word)
	}
	return rank, isPrefix
}

// listReplacedLetters returns the letters that a digit or symbol commonly replaces.
func listReplacedLetters(r rune) string {
	const symbols, letters = "4@8({[<369!0$5+%2", "aabcccceggiosstxz"
	switch i := strings.IndexRune(symbols, r); {
	case i >= 0:
		return letters[i : i+1]
	case r == '1', r == '|':
		return "il"
	case r == '7':
		return "lt"
	}
	return ""
}

// matchWords finds words in any case: as they are, with substitutions, and reversed.
func (e estimator) matchWords(text []rune, parts partCosts) {
	reversed := slices.Clone(text)
	slices.Reverse(reversed)
	for start := range text {
		e.extendWord(text[start:], nil, true, func(length int, guesses float64) { parts.add(start, start+length, guesses) })
		end := len(text) - start
		e.extendWord(reversed[start:], nil, false, func(length int, guesses float64) { parts.add(end-length, end, 2*guesses) })
	}
}

// extendWord reports the words at the start of text whose first letters are prefix.
func (e estimator) extendWord(text, prefix []rune, substitute bool, report func(length int, guesses float64)) {
	if len(prefix) == len(text) {
		return
	}
	next := text[len(prefix)]
	letters := string(unicode.ToLower(next))
	if substitute {
		letters += listReplacedLetters(next)
	}
	for _, letter := range letters {
		word := append(prefix, letter)
		rank, isPrefix := e.findWord(string(word))
		if typed := text[:len(word)]; rank > 0 {
			report(len(word), float64(rank)*countCapitalizations(typed)*countSubstitutions(typed, word))
		}
		if isPrefix {
			e.extendWord(text, word, substitute, report)
		}
	}
}

// countCapitalizations returns the factor by which ASCII capitals increase the guesses for a word.
func countCapitalizations(typed []rune) float64 {
	isCapital := func(r rune) bool { return 'A' <= r && r <= 'Z' }
	var capitals, small int
	for _, r := range typed {
		if isCapital(r) {
			capitals++
		} else if 'a' <= r && r <= 'z' {
			small++
		}
	}
	if capitals == 1 && (isCapital(typed[0]) || isCapital(typed[len(typed)-1])) {
		return 2
	}
	return countMixtures(capitals, small)
}

// countSubstitutions returns the factor by which substitutions increase the guesses for a word.
func countSubstitutions(typed, word []rune) float64 {
	factor := 1.0
	for i, symbol := range typed {
		if unicode.ToLower(symbol) == word[i] || slices.Index(typed, symbol) < i {
			continue
		}
		var replaced, kept int
		for _, r := range typed {
			if r == symbol {
				replaced++
			} else if unicode.ToLower(r) == word[i] {
				kept++
			}
		}
		factor *= countMixtures(replaced, kept)
	}
	return factor
}
