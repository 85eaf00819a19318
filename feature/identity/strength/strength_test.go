package strength

import (
	"math"
	"strconv"
	"strings"
	"testing"
)

// threshold is the number of guesses that package password requires.
const threshold = 1e8

func TestEstimateGuesses(t *testing.T) {
	known := []string{"Zyxowski", "山田太郎山川花子一"}
	for _, c := range []struct {
		kind      string
		strong    bool
		passwords []string
	}{
		{"common", false, []string{"password123", "1234567890", "baseballdragon", "Basketball1"}},
		{"substitutions", false, []string{"P@ssw0rd2026!", "f00tb@llm0nk3y", "5up3rm4n1234", "e1ephan7s!"}},
		{"reversed", false, []string{"nogardllabesab", "ytisrevinu"}},
		{"keyboard walks", false, []string{"mnbvcxzasdf", `}{POIUYTRE`, "snthdiueoa", "7896321478"}},
		{"repeats", false, []string{"zq7zq7zq7zq7", "xkvjwxkvjw", strings.Repeat("a", 64), "ねこねこねこねこねこ"}},
		{"sequences", false, []string{"hijklmnopqr", "ZXVTRPNLJH", "acegikm97531", "αβγδεζηθικ"}},
		{"dates", false, []string{"27.08.1987", "1987-08-27", "qx19870827", "8/27/87jane"}},
		{"known words", false, []string{"zyxowski1987", "Zyx0w$ki!!", "ikswoxyz12", "山田太郎山川花子一1"}},
		{"invalid UTF-8", false, []string{"lamp violin \xff thursday"}},
		{"passphrases", true, []string{"lamp violin thursday gravel", "correcthorsebatterystaple", "カエルが池に飛び込む", "さ山ここねくきつそくてと"}},
		{"random", true, []string{"tsu7Qm2pzk", "8305729461", "zyxowsky1x87"}},
	} {
		for _, password := range c.passwords {
			if guesses := EstimateGuesses(password, known); (guesses >= threshold) != c.strong {
				t.Errorf("%s: %q needs %.3g guesses", c.kind, password, guesses)
			}
		}
	}
}

// The search in place needs a sorted list, and must find its first and last line.
func TestWordList(t *testing.T) {
	lines := strings.Split(strings.TrimSuffix(wordList, "\n"), "\n")
	if len(lines) < 90_000 {
		t.Fatalf("%d words", len(lines))
	}
	for i, line := range lines {
		word, number, _ := strings.Cut(line, " ")
		want, err := strconv.Atoi(number)
		if err != nil || want < 1 || word != strings.ToLower(word) || i > 0 && line <= lines[i-1] {
			t.Fatalf("line %d is malformed or out of order: %q", i+1, line)
		}
		if rank, isPrefix := findListedWord(word); rank != want || !isPrefix {
			t.Fatalf("%q: rank %d, prefix %t, want rank %d", word, rank, isPrefix, want)
		}
	}
	for word, want := range map[string]bool{"mississipp": true, "baseballq": false, "password 2": false, "\x01": false, "猫": false} {
		if rank, isPrefix := findListedWord(word); rank != 0 || isPrefix != want {
			t.Errorf("%q: rank %d, prefix %t", word, rank, isPrefix)
		}
	}
}

// maxLength is the number of characters that package password passes.
const maxLength = 64

// Any text has an estimate, which is finite and at most that of brute force.
func FuzzEstimateGuesses(f *testing.F) {
	for _, unit := range []string{"1", "1|7", "a", "12", "1/1/", "qw", "İ", "\x00", "\n", "password ", "猫", "\U0010ffff", "1i11i1i11i11i1i11i1i1"} {
		f.Add(strings.Repeat(unit, maxLength), strings.Repeat(unit, 8)+" il1 ")
	}
	f.Add("", "")
	f.Fuzz(func(t *testing.T, password, known string) {
		text := []rune(password)
		text = text[:min(len(text), maxLength)]
		guesses := EstimateGuesses(string(text), strings.Split(known, " "))
		if bruteForce := math.Pow(guessesPerCharacter, float64(len(text))); !(guesses >= 1 && guesses <= bruteForce) {
			t.Errorf("%q needs %g guesses", string(text), guesses)
		}
	})
}
