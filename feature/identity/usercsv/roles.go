package usercsv

import (
	"cmp"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// rolesByLabel maps the console's names of roles, in lower case, to the roles.
var rolesByLabel = map[string]string{
	"administrator":      "admin",
	"security officer":   "security",
	"compliance officer": "compliance",
	"メンバー":               "member",
	"モデレーター":             "moderator",
	"管理者":                "admin",
	"セキュリティ担当者":          "security",
	"コンプライアンス担当者":        "compliance",
	"サポート担当者":            "support",
	"オペレーター":             "operator",
}

// parseRoles returns the roles in a cell. Spaces also separate them, except within a label. It
// returns an unknown word unchanged.
func parseRoles(cell string) (roles []string) {
	words := splitList(strings.ToLower(norm.NFKC.String(cell)), ",;|、 \n")
	for i := 0; i < len(words); i++ {
		label := words[i]
		if i+1 < len(words) && rolesByLabel[label+" "+words[i+1]] != "" {
			i++
			label += " " + words[i]
		}
		roles = append(roles, cmp.Or(rolesByLabel[label], label))
	}
	return roles
}
