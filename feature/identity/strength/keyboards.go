package strength

import (
	"math"
	"strings"
)

// keyboard is a layout of keys. A space is a position without a key.
type keyboard struct {
	rows, shiftedRows [5]string
	// staggered says that each row is half a key to the right of the one above, so that a key has
	// six neighbors and not eight.
	staggered bool
	// characters is the number of characters at which a walk can start, and neighbors the average
	// number of keys next to one.
	characters, neighbors float64
}

var keyboards = [...]keyboard{
	{ // QWERTY
		rows:        [5]string{"`1234567890-=", ` qwertyuiop[]\`, " asdfghjkl;'", " zxcvbnm,./"},
		shiftedRows: [5]string{"~!@#$%^&*()_+", " QWERTYUIOP{}|", ` ASDFGHJKL:"`, " ZXCVBNM<>?"},
		staggered:   true, characters: 94, neighbors: 4.59,
	},
	{ // Dvorak
		rows:        [5]string{"`1234567890[]", ` ',.pyfgcrl/=\`, " aoeuidhtns-", " ;qjkxbmwvz"},
		shiftedRows: [5]string{"~!@#$%^&*(){}", ` "<>PYFGCRL?+|`, " AOEUIDHTNS_", " :QJKXBMWVZ"},
		staggered:   true, characters: 94, neighbors: 4.59,
	},
	{rows: [5]string{" /*-", "789+", "456", "123", " 0."}, characters: 15, neighbors: 5.06},  // keypad
	{rows: [5]string{" =/*", "789-", "456+", "123", " 0."}, characters: 15, neighbors: 5.06}, // Mac keypad
}

// key is the position of a character on a keyboard.
type key struct {
	x, y           int
	shifted, found bool
}

func (k *keyboard) findKey(r rune) key {
	for y := 0; y < len(k.rows) && r != ' '; y++ {
		plain, shifted := strings.IndexRune(k.rows[y], r), strings.IndexRune(k.shiftedRows[y], r)
		if plain >= 0 || shifted >= 0 {
			return key{x: max(plain, shifted), y: y, shifted: shifted >= 0, found: true}
		}
	}
	return key{}
}

// findDirection returns the step from one key to another, and reports whether they are neighbors.
func (k *keyboard) findDirection(from, to key) (step [2]int, adjacent bool) {
	dx, dy := to.x-from.x, to.y-from.y
	return [2]int{dx, dy}, from.found && to.found && max(dx, -dx, dy, -dy) == 1 && (!k.staggered || dx != dy)
}

// countWalks returns the number of walks up to a length with up to a number of straight segments.
func (k *keyboard) countWalks(length, segments int) float64 {
	sum := 0.0
	for n := 1; n <= segments; n++ {
		sum += (binomial(length, n) - 1) * k.characters * math.Pow(k.neighbors, float64(n))
	}
	return sum
}

// matchKeyboardWalks finds three or more characters on adjacent keys.
func matchKeyboardWalks(text []rune, parts partCosts) {
	keys := make([]key, len(text))
	for _, k := range keyboards {
		for i, r := range text {
			keys[i] = k.findKey(r)
		}
		for start := range keys {
			var direction [2]int
			var segments, shifted int
			for i := start; i < len(keys); i++ {
				if i > start {
					step, adjacent := k.findDirection(keys[i-1], keys[i])
					if !adjacent {
						break
					} else if step != direction {
						direction, segments = step, segments+1
					}
				}
				if keys[i].shifted {
					shifted++
				}
				if length := i + 1 - start; length >= 3 {
					parts.add(start, i+1, k.countWalks(length, segments)*countMixtures(shifted, length-shifted))
				}
			}
		}
	}
}
