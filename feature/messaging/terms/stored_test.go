package terms_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/messaging/terms"
)

func listDistinctTerms(text string) string {
	var all []string
	for term := range terms.Analyze(text).ListTerms() {
		all = append(all, term)
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), " ")
}

// Indexes store these terms, and releases search each other's indexes. The expected values are those of
// version 1.2.0.
func TestStoredTermsAreStable(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"The children’s meetings were CANCELLED", "be cancel cancelled child children children's childrens meet meetings the were"},
		{"getUserByID ＡＰＩ v2.4 1,000 C++ Wi-Fi 007123", "000 007123 1 1000 2 4 7123 api by byid c++ fi get getuserbyid id user userbyid v v2 wi wifi"},
		{"Müller Straße l'équipe İzmir'de co\u00adoperate", "co cooper cooperate de equip equipe izmir izmir'd izmir'de izmirde l'equip l'equipe lequipe mueller muller oper operate strass strasse"},
		{"Привет Ελλάδας والكتاب שָׁלוֹם हिंदी ١٢٣", "123 ελλάδασ ελλαδασ привет לומ שָׁלוֹם שלומ الكتاب كتاب والكتاب ١٢٣ हिंदी"},
		{"髙橋さんが関西国際空港で資料を送りました", "が さん した た で まし りま を んが 国際 料送 橋関 港資 空港 西国 資料 送 送る 関西 際空 高橋"},
		{"ﾃﾞｰﾀベースの値段が高かった。打ち合わせを行なう", "う かっ が すの せを た たべ ち った でた なう の べす わせ を 値段 合行 打合 段高 行 行なう 高 高い"},
		{"会议记录 회의록을 ประชุม", "ชุ ปร ม ระ ะช ุม 会议 录 议记 记录 록을 을 의록 회의"},
		{"👍🏽 🇯🇵 👩\u200d💻 ❤\ufe0f 🫨", "❤ 🇯🇵 👍 👩💻 🫨"},
		{"<b>R&D</b>\u2028one\xfftwo <@u_a@example.org>", "\x02u_a@example.org b d one r two"},
	} {
		if got := listDistinctTerms(c.text); got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
}
