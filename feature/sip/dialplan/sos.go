package dialplan

// serviceNumbers lists regions whose emergency services are not all at the default of FindEmergencyNumber.
// libphonenumber has each number as an emergency number, but does not name its service. The services agree
// with Android's emergency number database (eccdata.txt, revision 2), which has no ambulance for KR.
var serviceNumbers = [...]struct{ region, police, ambulance, fire string }{
	{"AE", "999", "998", "997"},
	{"AU", "000", "000", "000"},
	{"BA", "122", "124", "123"},
	{"BD", "999", "999", "999"},
	{"BF", "17", "18", "18"},
	{"BH", "999", "999", "999"},
	{"BN", "993", "991", "995"},
	{"BO", "110", "118", "119"},
	{"BR", "190", "192", "193"},
	{"CF", "117", "117", "117"},
	{"CK", "999", "999", "999"},
	{"CL", "133", "131", "132"},
	{"CN", "110", "120", "119"},
	{"CO", "123", "123", "123"},
	{"CR", "911", "911", "911"},
	{"CU", "106", "104", "105"},
	{"CV", "132", "130", "131"},
	{"DJ", "17", "18", "18"},
	{"EC", "911", "911", "911"},
	{"EG", "122", "123", "180"},
	{"FK", "999", "999", "999"},
	{"GF", "17", "15", "18"},
	{"GH", "191", "193", "192"},
	{"GP", "17", "15", "18"},
	{"GT", "120", "123", "123"},
	{"GW", "117", "113", "118"},
	{"HK", "999", "999", "999"},
	{"IL", "100", "101", "102"},
	{"JO", "911", "911", "911"},
	{"JP", "110", "119", "119"},
	{"KE", "999", "999", "999"},
	{"KG", "102", "103", "101"},
	{"KH", "117", "119", "118"},
	{"KI", "192", "194", "193"},
	{"KR", "112", "119", "119"},
	{"MG", "117", "117", "118"},
	{"ML", "17", "15", "18"},
	{"MN", "102", "103", "101"},
	{"MO", "999", "999", "999"},
	{"MU", "999", "114", "115"},
	{"MV", "119", "102", "118"},
	{"MW", "997", "998", "999"},
	{"MY", "999", "999", "999"},
	{"MZ", "119", "117", "198"},
	{"NC", "17", "15", "18"},
	{"NE", "17", "15", "18"},
	{"NG", "199", "199", "199"},
	{"NI", "118", "128", "115"},
	{"NO", "112", "113", "110"},
	{"NU", "999", "999", "999"},
	{"NZ", "111", "111", "111"},
	{"OM", "9999", "9999", "9999"},
	{"PF", "17", "15", "18"},
	{"PH", "911", "911", "911"},
	{"PK", "15", "115", "16"},
	{"PM", "17", "15", "18"},
	{"PS", "100", "101", "102"},
	{"QA", "999", "999", "999"},
	{"SC", "999", "999", "999"},
	{"SG", "999", "995", "995"},
	{"SL", "019", "999", "999"},
	{"SM", "113", "118", "115"},
	{"SO", "888", "888", "888"},
	{"SR", "115", "115", "115"},
	{"SS", "999", "999", "999"},
	{"TH", "191", "1669", "199"},
	{"TN", "197", "190", "198"},
	{"TT", "999", "990", "990"},
	{"TW", "110", "119", "119"},
	{"UG", "999", "999", "999"},
	{"VE", "911", "911", "911"},
	{"VN", "113", "115", "114"},
	{"WF", "17", "15", "18"},
	{"YE", "199", "199", "199"},
}

// FindEmergencyNumber returns a region's number for an RFC 5031 service such as "sos" or "sos.fire". The
// police take the calls for a service without a number of its own. The default is 112 or 911. In a region
// that has neither, it is the first configured number that the region has, so never a carrier's test number.
func FindEmergencyNumber(service, region string, configured []string) string {
	for _, numbers := range serviceNumbers {
		switch {
		case numbers.region != region:
		case service == "sos.ambulance":
			return numbers.ambulance
		case service == "sos.fire":
			return numbers.fire
		case service == "sos.marine" && region == "JP":
			return "118"
		default:
			return numbers.police
		}
	}
	if home := findPlan(region); home != nil {
		if home.callingCode == "1" {
			return "911"
		}
		for _, number := range append([]string{"112", "911"}, configured...) {
			if home.patterns().emergency.MatchString(number) {
				return number
			}
		}
	}
	return "112"
}
