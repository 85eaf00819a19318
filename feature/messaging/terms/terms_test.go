package terms_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/messaging/terms"
)

func TestMatch(t *testing.T) {
	for _, c := range []struct {
		query, text string
		want        []string
	}{
		{"cancel meeting", "Meetings were CANCELLED.", []string{"CANCELLED", "Meetings"}},
		{"send", "I sent it, and I'm sending more", []string{"sending", "sent"}},
		{"child", "the children’s room", []string{"children’s"}},
		{"thoughts", "a thought", []string{"thought"}},
		{"cafe", "**Café**", []string{"Café"}},
		{"ＡＰＩ v2", "the api/v2 route", []string{"api", "v2"}},
		{"ПРИВЕТ", "привет, мир", []string{"привет"}},
		{"cancel meeting", "the meeting is on", nil},
		{"meet", "meter", nil},
		{"alice", "thanks <@u_alice@example.org>", nil},
		{"送る", "資料を送りました", []string{"送り"}},
		{"送った", "明日送ります", []string{"送り"}},
		{"高い", "値段が高かった", []string{"高かっ"}},
		{"確認しました", "確認できますか", []string{"確認"}},
		{"空港", "関西国際空港に着いた", []string{"空港"}},
		{"京都", "東京都に住む", nil},
		{"サーバー", "ファイルサーバを再起動", []string{"サーバ"}},
		{"ﾃﾞｰﾀ", "データベース", []string{"データ"}},
		{"カメラ", "カメとメラニン", nil},
		{"deploy 完了", "Buildではなくdeployingが完了", []string{"deploying", "完了"}},
		{"の", "私の本", []string{"の"}},
		{`"red team`, "a red door for the Red Team", []string{"Red Team"}},
		{`"red team"`, "the **red** team", []string{"red", "team"}},
		{"pointer 👍", "NullPointerException 👍🏽", []string{"NullPointerException", "👍🏽"}},
		{"打合せ", "明日の打ち合わせは", []string{"打ち合わせ"}},
		{"行なう 終わる", "会議を行う前に終りました", []string{"終り", "行う"}},
		{"見る", "山が見える", nil},
		{"データ 送る", strings.Repeat("ア", 9599) + "データを送った", []string{"データ", "送っ"}},
		{`"branch main of" example.org`, "to [[x] branch main](https://example.org/a_(b)) of Ops", []string{"branch main of", "example.org"}},
		{`"資料を確認"`, "[資料](https://example.org)を確認", []string{"資料を確認"}},
		{`"裏金です" 口止め`, "これは**裏金**です。口**止め**料", []string{"口止め", "裏金です"}},
		{"京都", "本社は東京都です。本社東京都港区、住所東京都、昨日東京都庁へ、株式会社東京都民銀行", nil},
		{"日本", "会議本日本社、明日本人に", nil},
		{"wifi e-mail", "Wi-Fi, wifi and emails", []string{"Wi-Fi", "emails", "wifi"}},
		{"?!", "what?!", nil},
	} {
		if got := terms.ParseQuery(c.query).Match(terms.Analyze(c.text)); !slices.Equal(got, c.want) {
			t.Errorf("%q in %q: got %q, want %q", c.query, c.text, got, c.want)
		}
	}
}

func TestQueryWithoutRequiredWords(t *testing.T) {
	for query, want := range map[string]bool{"*": true, "-memo": true, "* -draft": false, "": false, ".*": false, `-""`: false, "-@kim": false} {
		q := terms.ParseQuery(query)
		q.AddAliases("-@kim", []string{"<@u_k@example.org>"})
		if got := q.Match(terms.Analyze("a draft for <@u_k@example.org>")); (got != nil) != want {
			t.Errorf("%s: got %#v", query, got)
		}
	}
}

func TestExpressionMatches(t *testing.T) {
	const text = "The women sent a price-fixing memo about PostgreSQL to 東京都庁, for $$$ or less. 支店長野口さん、口**止め**料"
	for query, want := range map[string]bool{
		"": true, "gres": true, "send": true, "*SQL": true, "p*sql": true, "wom?n": true, "wo?n": false, "memo*sql": false,
		`"price fix*"`: true, `"price fix"`: false, `"fixing price"`: false, `"gres"`: false, `"$$$"`: true, `"or"`: true,
		"京都": false, "*京都*": true, "東?都": true, "庁*東": false, "bribe OR memo": true, "bribe OR gift": false,
		"野口": true, `"野口"`: true, "口?め料": true,
		"memo AND bribe": false, "bribe gift OR memo": true, "bribe (gift OR memo)": false, "（gift　ＯＲ　memo）price": true,
	} {
		if e, err := terms.ParseExpression(query); err != nil || e.Match(text) != want {
			t.Errorf("%s: want %t; error %v", query, want, err)
		}
	}
}

func TestWildcardKeepsPunctuation(t *testing.T) {
	for _, query := range []string{"*@example.org", "bob@*"} {
		e, err := terms.ParseExpression(query)
		if err != nil || !e.Match("write to Bob@example.org") || e.Match("Bob pushed to https://git.example.org") {
			t.Errorf("%s: wrong matches, or error %v", query, err)
		}
	}
}

// Read as plain words, such a query would leave out evidence.
func TestOtherSyntaxIsRefused(t *testing.T) {
	for _, query := range []string{
		"do NOT send", "memo or draft", "memo -draft", "from:bob", `5" memo`, "memo :)", "memo & draft", "memo|draft", "memo OR",
		"memo <@u_a@example.org>", "(資料", "memo *",
		"...", "*", `""`, "<@u_a@example.org>", strings.Repeat("a ", 33),
	} {
		if _, err := terms.ParseExpression(query); err == nil {
			t.Errorf("%s is accepted", query)
		}
	}
}

func TestExpressionNamesSyntaxProblems(t *testing.T) {
	for want, queries := range map[string][]string{
		"is missing":               {"OR", "a OR", "a OR OR b", "AND a", "a AND", "()"},
		"is not closed":            {"(a OR b", `"a b`, `a"`},
		"no opening one":           {"a)"},
		"nothing to search for":    {"*", "a ??", `""`},
		"no searchable word":       {"..."},
		"in capitals":              {"a or b"},
		"only OR":                  {"gift, bribery", "高橋 または 会議"},
		"mentions":                 {"<@u_a@example.org>"},
		"not a supported operator": {"a NOT b", "a -b", `a -"b c"`, "a NEAR/3 b", "a w/5 b", "a|b", "a || b", `"a b"~3`, "from:bob"},
		"at most":                  {strings.Repeat("a ", 33), strings.Repeat("(", 9) + "a" + strings.Repeat(")", 9)},
	} {
		for _, query := range queries {
			if _, err := terms.ParseExpression(query); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s: got %v, want %q", query, err, want)
			}
		}
	}
}

// An alternative never loses a match.
func FuzzParseExpression(f *testing.F) {
	for _, seed := range []string{`(a OR "b c*") AND d?`, "main() 見積*", `"`, "\xff(", `\*a`} {
		f.Add(seed, "a b c de main 見積書")
	}
	f.Fuzz(func(t *testing.T, query, text string) {
		narrow, err := terms.ParseExpression(query)
		if err != nil || !narrow.Match(text) {
			return
		}
		if wide, err := terms.ParseExpression("other OR " + query); err == nil && !wide.Match(text) {
			t.Errorf("%q matches %q only without an alternative", query, text)
		}
	})
}
