package csvexport

import (
	"strings"
	"testing"
	"time"
)

func TestFormulasStayText(t *testing.T) {
	var out strings.Builder
	w := NewWriter(&out)
	w.WriteRow("=1+1", "\t@SUM(A1)", "-2+3", "＝1", "+81312345678", `a,"b"`, -5, time.Time{})
	if want := "'=1+1,'\t'@SUM(A1),'-2+3,'＝1,+81312345678,\"a,\"\"b\"\"\",-5,\r\n"; w.Flush() != nil || out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestFormulasAfterOtherSeparatorsStayText(t *testing.T) {
	for text, want := range map[string]string{
		"x;=1+1":                      "x;'=1+1",
		"x\t @A1\n-1":                 "x\t '@A1\n'-1",
		`x;"=1`:                       `x;"'=1`,
		"sip:+8131234@pbx;user=phone": "sip:+8131234@pbx;user=phone",
	} {
		if got := FormatCell(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
