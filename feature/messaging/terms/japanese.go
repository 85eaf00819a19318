package terms

import (
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/ikawaha/kagome-dict/ipa"
	"github.com/ikawaha/kagome/v2/tokenizer"

	"github.com/sotto-edge/sotto/internal/format/spelling"
)

const (
	longVowel = 'ー'
	// minLoanwordLength is the number of characters from which long vowel marks are optional. Shorter
	// words differ by them, as ビル and ビール do.
	minLoanwordLength = 4
	// maxKatakanaRun bounds the time of the tokenizer, which is quadratic in consecutive katakana.
	maxKatakanaRun = 32
	// maxContext is the number of characters before a match that are tokenized again.
	maxContext = 8
)

var loadTokenizer = sync.OnceValue(func() *tokenizer.Tokenizer {
	t, err := tokenizer.New(ipa.Dict(), tokenizer.OmitBosEos())
	if err != nil {
		panic(err) // the dictionary is embedded
	}
	return t
})

// LoadDictionary loads the Japanese dictionary, so that the first Japanese text need not wait for it.
func LoadDictionary() { loadTokenizer() }

// morpheme is a content word of a run.
type morpheme struct {
	span
	base     string // the folded base form of a verb or an adjective; empty for other words
	katakana bool
}

func isKanji(r rune) bool { return r >= 0x3005 && unicode.Is(unicode.Han, r) }

func isKatakana(r rune) bool { return r == longVowel || unicode.Is(unicode.Katakana, r) }

func isJapanese(r rune) bool {
	return r >= 0x3005 && (isKatakana(r) || unicode.In(r, unicode.Hiragana, unicode.Han))
}

// analyzeJapanese analyzes a run of kanji and kana, which may also be Chinese.
func analyzeJapanese(text string) *run {
	r := &run{characters: splitCharacters(text)}
	standard := make([]rune, len(r.characters)) // the dictionary needs standard kanji, but the kana as written
	hasKana, hasUnknown := false, false
	for i, c := range r.characters {
		if standard[i] = c.folded; !isKanji(c.folded) {
			standard[i], _ = utf8.DecodeRuneInString(text[c.start:])
			hasKana = true
		}
		r.characters[i].standard = standard[i]
	}
	for _, t := range tokenizeRunes(standard) {
		r.addMorpheme(t)
		hasUnknown = hasUnknown || t.Class != tokenizer.KNOWN
	}
	if hasUnknown && !hasKana { // the dictionary's word boundaries mean nothing in Chinese
		for i := range r.characters {
			r.characters[i].inner = false
		}
	}
	r.characters = foldSequences(r.characters)
	return r
}

func tokenizeRunes(text []rune) (tokens []tokenizer.Token) {
	start, katakana := 0, 0
	for i, r := range text {
		if katakana++; !isKatakana(r) {
			katakana = 0
		}
		if katakana < maxKatakanaRun && i < len(text)-1 {
			continue
		}
		for _, t := range loadTokenizer().Analyze(string(text[start:i+1]), tokenizer.Search) {
			t.Start, t.End = t.Start+start, t.End+start
			tokens = append(tokens, t)
		}
		start, katakana = i+1, 0
	}
	return tokens
}

func (r *run) addMorpheme(t tokenizer.Token) {
	word, pos := r.characters[t.Start:t.End], t.POS()
	if len(word) == 0 || len(pos) < 2 {
		return
	}
	m := morpheme{span: span{word[0].start, word[len(word)-1].end}, katakana: strings.TrimFunc(t.Surface, isKatakana) == ""}
	base, _ := t.BaseForm()
	if t.Class == tokenizer.KNOWN && !m.katakana {
		form, _ := t.InflectionalForm()
		nominal := pos[0] == "名詞" || pos[0] == "動詞" && form == "連用形"
		hasKanji := func(c character) bool { return isKanji(c.folded) }
		for i, written := range []rune(t.Surface) {
			word[i].inner, word[i].properNoun = i > 0, pos[1] == "固有名詞"
			word[i].okurigana = unicode.Is(unicode.Hiragana, written) && i > 0 && (hasKanji(word[i-1]) || word[i-1].okurigana) &&
				(nominal || slices.ContainsFunc(word[i:], hasKanji))
		}
		if pos[0] == "動詞" || pos[0] == "形容詞" {
			m.base = removeInnerOkurigana(spelling.FoldText(base))
		}
	}
	isHonorific := pos[0] == "接頭詞" && strings.Contains("お ご 御", t.Surface)
	if m.katakana || !isHonorific && !isFunctionWord(pos, base) {
		r.morphemes = append(r.morphemes, m)
	}
}

// removeInnerOkurigana turns 申し込む into 申込む.
func removeInnerOkurigana(base string) string {
	first, last := strings.IndexFunc(base, isKanji), strings.LastIndexFunc(base, isKanji)
	if first == last {
		return base
	}
	return base[:first] + strings.Join(splitRuns(base[first:last], isKanji), "") + base[last:]
}

// splitRuns returns the maximal runs of the runes that belong.
func splitRuns(text string, belongs func(rune) bool) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return !belongs(r) })
}

// foldSequences removes the differences that depend on a neighbor: 々, ヴァ and バ, and ヶ月 and か月.
func foldSequences(text characters) characters {
	folded := text[:0]
	for i := 0; i < len(text); i++ {
		c, next := text[i], character{}
		if i+1 < len(text) {
			next = text[i+1]
		}
		switch {
		case c.folded == '々' && len(folded) > 0 && isKanji(folded[len(folded)-1].folded):
			c.folded = folded[len(folded)-1].folded
		case c.folded == 'け' && !c.okurigana && strings.ContainsRune("月所国年", next.folded):
			c.folded = 'か'
		case c.folded == 'ゔ':
			c.folded = 'ぶ'
			if vowel := slices.Index([]rune("あいえお"), next.folded); vowel >= 0 {
				c.folded, c.end = []rune("ばびべぼ")[vowel], next.end
				i++
			}
		}
		folded = append(folded, c)
	}
	return folded
}

// isFunctionWord reports whether a token only inflects or connects, by its IPADIC part of speech.
func isFunctionWord(pos []string, base string) bool {
	if len(pos) < 2 {
		return false
	}
	switch pos[0] {
	case "助詞", "助動詞", "記号", "フィラー":
		return true
	case "動詞":
		return base == "する" || pos[1] != "自立"
	}
	return false
}

// matchSpellingVariant returns the length of the prefix of a text that differs from the query only by
// abbreviated okurigana or by long vowel marks, or 0.
func matchSpellingVariant(query, text characters) int {
	kanji := 0
	for _, c := range query {
		if isKanji(c.folded) {
			kanji++
		}
	}
	q, t := 0, 0
	for q < len(query) {
		if t == len(text) || query[q].folded != text[t].folded {
			return 0
		}
		afterKanji := isKanji(query[q].folded)
		q, t = q+1, t+1
		takeOptional := func(rest characters) characters {
			for i, c := range rest {
				optional := afterKanji && kanji > 1 && c.okurigana || c.folded == longVowel && q > 1 && len(query) >= minLoanwordLength
				if !optional {
					return rest[:i]
				}
			}
			return rest
		}
		a, b := takeOptional(query[q:]), takeOptional(text[t:])
		if !strings.HasSuffix(a.String(), b.String()) && !strings.HasSuffix(b.String(), a.String()) {
			return 0
		}
		q, t = q+len(a), t+len(b)
	}
	return t
}

// straddlesWords reports whether the first characters of a text are accidental neighbors: they begin
// inside a word and leave it, and that word is a name (京都 in 東京都) or they end inside another.
func straddlesWords(text characters, length int) bool {
	leaves := text[0].inner && slices.ContainsFunc(text[:length], func(c character) bool { return !c.inner })
	return leaves && (text[0].properNoun || length < len(text) && text[length].inner && !text[length].okurigana)
}

// completesPreviousWord takes the text before a match that begins inside a word, and reports whether
// the start of that word can belong to the previous one instead. The dictionary splits 支店長野口 into
// 支店, 長野 and 口, but reads 長 as a suffix in 支店長.
func completesPreviousWord(before characters) bool {
	var context []rune
	wordStart := 0
	for i, c := range before[max(len(before)-maxContext, 0):] {
		if context = append(context, c.standard); !c.inner {
			wordStart = i
		}
	}
	if wordStart == 0 {
		return false
	}
	tokens := tokenizeRunes(context)
	last := tokens[len(tokens)-1]
	return last.Class == tokenizer.KNOWN && (last.Start < wordStart || last.Start == wordStart && slices.Contains(last.POS(), "接尾"))
}

// keyword is a content word of a query. It has at least one of its fields.
type keyword struct {
	spelling characters
	bases    []string
}

// lookUpReading returns the folded reading of one word of the dictionary, or "".
func lookUpReading(word string) (reading string) {
	if tokens := tokenizeRunes([]rune(word)); len(tokens) == 1 {
		reading, _ = tokens[0].Reading()
	}
	return spelling.FoldText(reading)
}

// listBaseSpellings returns a base form and, if it has one kanji, the words with the same reading and
// other okurigana, such as 行なう for 行う.
func listBaseSpellings(base string) (spellings []string) {
	if base == "" {
		return nil
	}
	spellings = []string{base}
	first, size := utf8.DecodeRuneInString(base)
	if !isKanji(first) || strings.ContainsFunc(base[size:], isKanji) {
		return spellings
	}
	reading := lookUpReading(base)
	for i := range reading {
		if variant := base[:size] + reading[i:]; variant != base && lookUpReading(variant) == reading {
			spellings = append(spellings, variant)
		}
	}
	return spellings
}

// listKeywords returns the words that a text must have if it lacks the run as a whole. An affix stays
// with its noun, and katakana stay together because no dictionary splits their compounds reliably.
func (r *run) listKeywords() (keywords []keyword) {
	if len(r.characters) < 4 && strings.TrimFunc(r.characters.String(), isKanji) == "" && r.characters[0].folded != '御' {
		return nil
	}
	var previous morpheme
	for _, m := range r.morphemes {
		spelling := slices.DeleteFunc(slices.Clone(r.characters), func(c character) bool { return c.start < m.start || c.start >= m.end })
		last := len(keywords) - 1
		switch {
		case last >= 0 && previous.end == m.start && previous.base+m.base == "" &&
			(previous.katakana && m.katakana || len(spelling) == 1 || len(keywords[last].spelling) == 1):
			keywords[last].spelling = append(keywords[last].spelling, spelling...)
		case strings.Trim(spelling.String(), string(longVowel)) == "":
			continue
		case m.base != "" && (len(spelling) == 1 || !isKanji(spelling[0].folded)): // the stem occurs in unrelated words
			keywords = append(keywords, keyword{bases: listBaseSpellings(m.base)})
		default:
			keywords = append(keywords, keyword{spelling, listBaseSpellings(m.base)})
		}
		previous = m
	}
	return keywords
}

func (k keyword) findIn(text *run) (found []span) {
	if k.spelling != nil {
		found = k.spelling.findIn(text.characters, false)
	}
	for _, m := range text.morphemes {
		if slices.Contains(k.bases, m.base) {
			found = append(found, m.span)
		}
	}
	return found
}

func (k keyword) buildCondition() Condition {
	either := Condition{Operator: HasAny}
	if k.spelling != nil {
		either.Operands = append(either.Operands, k.spelling.buildCondition())
	}
	for _, base := range k.bases {
		either.Operands = append(either.Operands, Condition{Term: base})
	}
	return either
}
