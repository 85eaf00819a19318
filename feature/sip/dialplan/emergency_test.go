package dialplan

import (
	"regexp"
	"strings"
	"testing"
)

func TestEmergencyPatternAgreesWithParser(t *testing.T) {
	extra := []string{"5555"}
	for _, region := range []string{"", "US", "JP", "GB", "FR", "TA"} {
		pattern := regexp.MustCompile(FormatEmergencyPattern(region, "8", extra))
		for _, dialed := range strings.Fields("911 911# 911## 9911 8110 118 999 15 5555 186119 +1911 +81119 +911 201 9 1100 *67911 8*67911 *678911# #31#112 *67201 *82911 9*67911 *31#112 1840110 0186110") {
			if _, want := ParseEmergency(dialed, region, "8", extra); pattern.MatchString(dialed) != want {
				t.Errorf("%s in %q: the parser says %v, unlike %s", dialed, region, want, pattern)
			}
		}
	}
}

func TestServiceURNHasEmergencyNumber(t *testing.T) {
	for _, tt := range []struct{ service, region, want string }{
		{"sos", "US", "911"},
		{"sos.fire", "CA", "911"},
		{"sos", "MX", "911"},
		{"sos", "DE", "112"},
		{"sos", "", "112"},
		{"sos.fire", "BA", "123"},
		{"sos", "PE", "105"},
		{"sos", "CN", "110"},
		{"sos.fire", "SG", "995"},
		{"sos", "AU", "000"},
		{"sos", "NZ", "111"},
		{"sos", "JP", "110"},
		{"sos.ambulance", "JP", "119"},
		{"sos.marine", "JP", "118"},
	} {
		if got, _ := ParseEmergency(FindEmergencyNumber(tt.service, tt.region, []string{"933", "105"}), tt.region, "", nil); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestServiceNumbersAreInLibphonenumber(t *testing.T) {
	for _, row := range serviceNumbers {
		for _, number := range []string{row.police, row.ambulance, row.fire} {
			if !findPlan(row.region).patterns().emergency.MatchString(number) {
				t.Errorf("%s is not an emergency number of %s", number, row.region)
			}
		}
	}
}
