package dialplan

import "testing"

func TestCutPrivacyPrefix(t *testing.T) {
	for _, tt := range []struct{ input, region, outside, want string }{
		{"*67+14155550188", "US", "", "+14155550188"},
		{"*6794155550188", "US", "9", "94155550188"},
		{"9*674155550188,1", "US", "9", "94155550188,1"},
		{"#31#030123456", "DE", "", "030123456"},
		{"01840312345678,1", "JP", "0", "00312345678,1"},
		{"18409012345678", "JP", "", "09012345678"},
		{"0184221234", "JP", "0", "0184221234"},
		{"184009023456789", "JP", "0", "009023456789"},
		{"0186221234", "JP", "0", "0186221234"},
		{"184+819023456789", "JP", "", "+819023456789"},
		{"184+14155550188,1", "JP", "0", "+14155550188,1"},
		{"184+", "JP", "", "184+"},
		{"1840", "JP", "", "1840"},
		{"18405550188", "US", "", "18405550188"},
		{"*67", "US", "", "*67"},
	} {
		if got, withheld := CutPrivacyPrefix(tt.input, tt.region, tt.outside); got != tt.want || withheld != (tt.want != tt.input) {
			t.Errorf("%+v: got %q, %v", tt, got, withheld)
		}
	}
}

func TestPrefixShowsCallerID(t *testing.T) {
	for _, code := range []string{"186", "*82", "*31#"} {
		if got, withheld := CutPrivacyPrefix(code+"09023456789", "JP", ""); got != "09023456789" || withheld {
			t.Errorf("%s: got %q, %v", code, got, withheld)
		}
	}
}

func TestRemovePrivacyCode(t *testing.T) {
	for prefix, want := range map[string]string{
		"": "", "184": "", "0184": "0", "1840": "0", "555*184": "555*", "9*67": "9", "*679": "9", "551845": "551845", "55184": "55184", "141": "141",
	} {
		if got := RemovePrivacyCode(prefix, "JP"); got != want {
			t.Errorf("%q: got %q, want %q", prefix, got, want)
		}
	}
}

func FuzzCutPrivacyPrefix(f *testing.F) {
	f.Add("9*67110")
	f.Fuzz(func(t *testing.T, input string) {
		if got, withheld := CutPrivacyPrefix(input, "JP", "9"); withheld && got == input || got == "" && input != "" {
			t.Errorf("got %q, %v", got, withheld)
		}
	})
}
