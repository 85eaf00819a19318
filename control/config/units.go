package config

import (
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// unit is the unit of an integer key, which follows from the key's name.
type unit struct {
	form  string                             // how a value is written
	parse func(text string) (*big.Rat, bool) // reads an amount with a unit; nil: the key has no unit
}

const day = 24 * time.Hour

func findUnit(key string) unit {
	switch key = "_" + strings.ReplaceAll(key, ".", "_"); {
	case strings.HasSuffix(key, "_bytes_per_second"):
		return unit{`a whole number of bytes per second, or a rate such as "2MB/s" or "16Mbit/s"`, parseRate}
	case strings.HasSuffix(key, "_bytes"), strings.HasSuffix(key, "_buffer"):
		return unit{`a whole number of bytes, or a size such as "500MB" or "50GiB"`, parseSize}
	case strings.HasSuffix(key, "_ms"):
		return newDurationUnit("milliseconds", `250 or "250ms"`, time.Millisecond)
	case strings.HasSuffix(key, "_seconds"):
		return newDurationUnit("seconds", `120 or "2m"`, time.Second)
	case strings.HasSuffix(key, "_minutes"):
		return newDurationUnit("minutes", `120 or "2h"`, time.Minute)
	case strings.HasSuffix(key, "_hours"):
		return newDurationUnit("hours", `1, "6h" or "2d"`, time.Hour)
	case strings.HasSuffix(key, "_days"):
		return newDurationUnit("days", `30, "30d" or "2w"`, day)
	}
	return unit{form: "a whole number"}
}

// parseAmount reads a decimal integer, or an amount that is a whole multiple of the unit. It never
// rounds.
func (u unit) parseAmount(text string) (int, error) {
	clean := strings.TrimSpace(toASCII(text))
	if n, err := strconv.Atoi(clean); err == nil {
		return n, nil
	}
	if u.parse != nil && len(clean) <= 64 {
		if amount, ok := u.parse(clean); ok && amount.IsInt() && amount.Num().Cmp(big.NewInt(math.MaxInt)) <= 0 {
			return int(amount.Num().Int64()), nil
		}
	}
	return 0, fmt.Errorf("%q: want %s", text, u.form)
}

// amountPattern matches a number and its unit. Three decimals are not accepted, because "1.500 MB"
// is 1500 MB in many countries.
var amountPattern = regexp.MustCompile(`^(\d+(?:\.\d\d?)?) *([A-Za-z/]+) *`)

// cutAmount splits the first number and unit from text.
func cutAmount(text string) (number *big.Rat, symbol, rest string, ok bool) {
	m := amountPattern.FindStringSubmatch(text)
	if m == nil {
		return nil, "", "", false
	}
	number, ok = new(big.Rat).SetString(m[1])
	return number, m[2], text[len(m[0]):], ok
}

// sizePrefixes are the SI and IEC prefixes. A prefix without a B, as in "4M", is not accepted:
// programs disagree on whether it is decimal or binary.
var sizePrefixes = map[string]int64{
	"": 1, "k": 1e3, "m": 1e6, "g": 1e9, "t": 1e12, "p": 1e15, "ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30, "ti": 1 << 40, "pi": 1 << 50,
}

func parseSize(text string) (*big.Rat, bool) {
	number, symbol, rest, ok := cutAmount(text)
	symbol = strings.Replace(strings.ToLower(symbol), "bytes", "b", 1)
	prefix, hasB := strings.CutSuffix(symbol, "b")
	factor, known := sizePrefixes[prefix]
	if !ok || rest != "" || !known || !hasB && !strings.HasSuffix(prefix, "i") {
		return nil, false
	}
	return number.Mul(number, big.NewRat(factor, 1)), true
}

// parseRate reads bytes ("MB/s") or bits ("Mbit/s", "Mbps") per second. It refuses "mb/s", which may
// mean either.
func parseRate(text string) (*big.Rat, bool) {
	text = strings.TrimSuffix(text, "/s")
	for _, bits := range []string{"bit", "bps"} {
		if amount, ok := strings.CutSuffix(text, bits); ok {
			size, ok := parseSize(amount + "B")
			if ok {
				size.Mul(size, big.NewRat(1, 8))
			}
			return size, ok
		}
	}
	if strings.HasSuffix(text, "b") {
		return nil, false
	}
	return parseSize(text)
}

var durationSymbols = map[string]time.Duration{
	"ms": time.Millisecond, "millisecond": time.Millisecond, "s": time.Second, "sec": time.Second, "second": time.Second,
	"m": time.Minute, "min": time.Minute, "minute": time.Minute, "h": time.Hour, "hr": time.Hour, "hour": time.Hour,
	"d": day, "day": day, "w": 7 * day, "week": 7 * day, "y": 365 * day, "year": 365 * day,
}

func newDurationUnit(name, examples string, length time.Duration) unit {
	return unit{"a whole number of " + name + ", such as " + examples, func(text string) (*big.Rat, bool) {
		sum := new(big.Rat)
		for {
			number, symbol, rest, ok := cutAmount(text)
			factor, known := durationSymbols[strings.ToLower(symbol)]
			if !known {
				factor, known = durationSymbols[strings.TrimSuffix(strings.ToLower(symbol), "s")]
			}
			if !ok || !known || symbol == "M" { // months or minutes
				return nil, false
			}
			sum.Add(sum, number.Mul(number, big.NewRat(int64(factor), int64(length))))
			if text = rest; text == "" {
				return sum, true
			}
		}
	}}
}
