// Package strength estimates how many guesses an attacker needs for a password.
//
// It follows the method of zxcvbn (Wheeler, USENIX Security 2016): find the patterns in a password,
// give each the number of guesses that enumerates it, and take the cheapest way to cover the
// password with patterns and brute force.
//
// The word list is searched in place in the executable. The package has no state, allocates nothing
// at initialization, and retains nothing after an estimate.
package strength

import (
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	// guessesPerCharacter is the cost of brute force. It is far below the size of the alphabet,
	// because a password may contain patterns that this package does not know.
	guessesPerCharacter = 10
	// minPartGuesses is the lowest cost of a pattern of several characters within a longer password.
	minPartGuesses = 50
	// guessesPerPart is how many guesses an attacker spends before trying one more part.
	guessesPerPart = 10_000
)

// EstimateGuesses returns the number of guesses that find a password, for an attacker who also
// knows the given words. It returns 0 for invalid UTF-8. The time grows with the cube of the
// length, so callers limit it.
func EstimateGuesses(password string, known []string) float64 {
	if !utf8.ValidString(password) {
		return 0
	}
	e := estimator{estimates: map[string]float64{}}
	for _, word := range known {
		e.known = append(e.known, strings.ToLower(word))
	}
	return e.estimate([]rune(password))
}

// estimator holds the state of one call of EstimateGuesses.
type estimator struct {
	known     []string           // in lower case, the most likely first
	estimates map[string]float64 // by text, because the units of repeats recur
}

func (e estimator) estimate(text []rune) float64 {
	guesses, found := e.estimates[string(text)]
	if !found {
		parts := newPartCosts(len(text))
		e.matchWords(text, parts)
		e.matchRepeats(text, parts)
		matchKeyboardWalks(text, parts)
		matchSequences(text, parts)
		matchDates(text, parts)
		guesses = parts.findCheapestCover()
		e.estimates[string(text)] = guesses
	}
	return guesses
}

// partCosts holds, at [start][end], the lowest number of guesses for text[start:end] as one part.
type partCosts [][]float64

// newPartCosts returns the costs of brute force.
func newPartCosts(length int) partCosts {
	p := make(partCosts, length)
	for start := range p {
		p[start] = make([]float64, length+1)
		for end := start + 1; end <= length; end++ {
			p[start][end] = math.Pow(guessesPerCharacter, float64(end-start))
		}
	}
	return p
}

// add records a pattern.
func (p partCosts) add(start, end int, guesses float64) {
	if end-start < len(p) {
		guesses = max(guesses, minPartGuesses)
	}
	p[start][end] = min(p[start][end], guesses)
}

// findCheapestCover returns the lowest cost of dividing the text into n parts: the product of their
// guesses, times the n! orders, plus the guesses that were spent on passwords with fewer parts.
func (p partCosts) findCheapestCover() float64 {
	if len(p) == 0 {
		return 1
	}
	products := slices.Clone(p[0]) // at [end], the lowest product of n parts that cover text[:end]
	best, orders, spent := products[len(p)], 1.0, 1.0
	for n := 2; n <= len(p) && spent < best; n++ {
		for end := len(p); end >= n; end-- {
			products[end] = math.Inf(1)
			for start := n - 1; start < end; start++ {
				products[end] = min(products[end], products[start]*p[start][end])
			}
		}
		orders, spent = orders*float64(n), spent*guessesPerPart
		best = min(best, orders*products[len(p)]+spent)
	}
	return best
}

// countMixtures returns the number of ways to alter some characters, such as by the shift key, up
// to the smaller of the two counts. Altering all of them doubles the guesses.
func countMixtures(altered, plain int) float64 {
	switch {
	case altered == 0:
		return 1
	case plain == 0:
		return 2
	}
	sum := 0.0
	for k := 1; k <= min(altered, plain); k++ {
		sum += binomial(altered+plain, k)
	}
	return sum
}

func binomial(n, k int) float64 {
	result := 1.0
	for i := 1; i <= k; i++ {
		result = result * float64(n-k+i) / float64(i)
	}
	return result
}
