package e2eeformat

import (
	"strings"
	"testing"
)

func TestCredentialNamesAreCaseSensitive(t *testing.T) {
	c, err := ParseCredential([]byte(`{"participant":"a","Participant":"b","name":"x\u202e\ny","future":1}`))
	if err != nil || c.Participant != "a" || c.Name != "x y" {
		t.Errorf("credential = %+v, %v", c, err)
	}
}

func TestSanitizeLimitsMarks(t *testing.T) {
	if got := Sanitize("a" + strings.Repeat("\u0301\x00", 20) + "b\u0301"); got != "a"+strings.Repeat("\u0301", maxMarks)+"b\u0301" {
		t.Errorf("Sanitize = %+q", got)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(NewGroupID(GroupSettings{"room", PinZeroTrust, 7}))
	f.Add([]byte(`{"participant":"a","name":"b"}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if settings, err := ParseGroupID(data); err == nil {
			if again, err := ParseGroupID(NewGroupID(settings)); err != nil || again != settings {
				t.Errorf("%+v becomes %+v, %v", settings, again, err)
			}
		}
		if c, err := ParseCredential(data); err == nil && (c.Participant == "" || c.Name != SanitizeName(c.Name)) {
			t.Errorf("accepted %+v", c)
		}
	})
}
