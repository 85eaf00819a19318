package terms

import (
	"strings"
	"sync"
	"unicode"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/english"
	"golang.org/x/text/unicode/norm"
)

// irregularForms lists the base form and the inflections that a suffix stemmer cannot relate to it.
const irregularForms = `be am is are was were been, have has had, do does did done, go goes went gone, become became,
	begin began begun, break broke broken, bring brought, build built, buy bought, catch caught, choose chose chosen,
	come came, deal dealt, draw drew drawn, drink drank drunk, drive drove driven, eat ate eaten, fall fell fallen,
	feel felt, find found, fly flew flown, forget forgot forgotten, freeze froze frozen, get got gotten, give gave given,
	grow grew grown, hear heard, hide hid hidden, hold held, keep kept, know knew known, lead led, lend lent, lose lost,
	make made, mean meant, meet met, pay paid, ride rode ridden, rise risen, run ran, say said, see saw seen, seek sought,
	sell sold, send sent, show shown, sing sang sung, sit sat, sleep slept, speak spoke spoken, spend spent, stand stood,
	steal stole stolen, take took taken, teach taught, tell told, think thought, throw threw thrown, understand understood,
	wake woke woken, wear wore worn, win won, withdraw withdrew withdrawn, write wrote written,
	analysis analyses, child children, criterion criteria, foot feet, index indices, man men, mouse mice, person people,
	tooth teeth, woman women`

var loadBaseForms = sync.OnceValue(func() map[string]string {
	bases := map[string]string{}
	for group := range strings.SplitSeq(irregularForms, ",") {
		forms := strings.Fields(group)
		for _, form := range forms[1:] {
			bases[form] = forms[0]
		}
	}
	return bases
})

// stemWord folds case and Latin diacritics, and applies the Snowball English stemmer. Words of other
// scripts pass through it unchanged.
func stemWord(word string) string {
	latin := false
	word = strings.Map(func(r rune) rune {
		switch {
		case r == '’':
			return '\''
		case !unicode.Is(unicode.Mn, r):
			latin = unicode.Is(unicode.Latin, r)
		case latin:
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFD.String(word))
	word = strings.TrimSuffix(word, "'s")
	if base, irregular := loadBaseForms()[word]; irregular {
		word = base
	} else if base, irregular := loadBaseForms()[strings.TrimSuffix(word, "s")]; irregular && len(word) > 4 { // "thoughts"
		word = base
	}
	env := snowballstem.NewEnv(word)
	english.Stem(env)
	return env.Current()
}
