package dialplan

import (
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/nyaruka/phonenumbers/v2"
)

func TestParse(t *testing.T) {
	for _, c := range []struct {
		input, region string
		want          Number
		premium       bool
	}{
		{"+1 (650) 253-0000", "", Number{"+16502530000", "US", Ordinary}, false},
		{"1-650-253-0000", "US", Number{"+16502530000", "US", Ordinary}, false},
		{"\u202a+44 (0)20 7946 0123\u202c", "US", Number{"+442079460123", "GB", Ordinary}, false},
		{"011 44 20 7946 0123", "US", Number{"+442079460123", "GB", Ordinary}, false},
		{"tel:+44-20-7946-0123", "", Number{"+442079460123", "GB", Ordinary}, false},
		{"０３－１２３４－５６７８", "JP", Number{"+81312345678", "JP", Ordinary}, false},
		{"＋81 90ー1234ー5678", "", Number{"+819012345678", "JP", Ordinary}, false},
		{"02 1234 5678", "IT", Number{"+390212345678", "IT", Ordinary}, false}, // the zero is significant
		{"011 15-2345-6789", "AR", Number{"+5491123456789", "AR", Ordinary}, false},
		{"876 523 0123", "US", Number{"+18765230123", "JM", Ordinary}, false}, // looks domestic
		{"800 234 5678", "US", Number{"+18002345678", "US", TollFree}, false},
		{"900 234 5678", "US", Number{"+19002345678", "US", PremiumRate}, true},
		{"+44 70 1234 5678", "", Number{"+447012345678", "GB", Personal}, true},
		{"+881 6 1234 5678", "", Number{"+881612345678", NonGeographic, Ordinary}, true},
	} {
		got, err := Parse(c.input, c.region)
		if err != nil || got != c.want || got.IsPremium() != c.premium {
			t.Errorf("Parse(%q, %q) = %v, %v; want %v, premium %t", c.input, c.region, got, err, c.want, c.premium)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	for _, c := range []struct {
		input, region string
		want          error
	}{
		{"", "US", ErrInvalid},
		{"+", "US", ErrInvalid},
		{"650 253 0000", "", ErrInvalid},
		{"0044 20 7946 0123", "US", ErrInvalid},
		{"+1 650 253 000", "", ErrInvalid},
		{"+1 650 253 0000@example.org", "", ErrInvalid},
		{"+1 650 253 0000\r\nVia: 1", "", ErrInvalid},
		{"1+650 253 0000", "US", ErrInvalid},
		{"+1 650 253 0000" + strings.Repeat(" ", 200), "", ErrInvalid},
		{"911", "", ErrEmergency},
		{"110", "JP", ErrEmergency},
		{"999", "GB", ErrEmergency},
	} {
		if got, err := Parse(c.input, c.region); !errors.Is(err, c.want) {
			t.Errorf("Parse(%q, %q) = %v, %v; want %v", c.input, c.region, got, err, c.want)
		}
	}
}

func TestNormalize(t *testing.T) {
	for _, c := range [][3]string{
		{"442079460123", "", "+442079460123"},
		{"442079460123", "GB", "+442079460123"},
		{"02079460123", "GB", "+442079460123"},
		{"+1 555 000 1111", "", "+15550001111"},
		{"6502530000", "", "6502530000"},
		{"1000", "US", "1000"},
		{"anonymous", "US", "anonymous"},
	} {
		if got := Normalize(c[0], c[1]); got != c[2] {
			t.Errorf("Normalize(%q, %q) = %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestFormat(t *testing.T) {
	for _, c := range [][3]string{
		{FormatE164, "GB", "+442079460123"},
		{FormatDigits, "GB", "442079460123"},
		{FormatNational, "GB", "02079460123"},
		{FormatNational, "US", "011442079460123"},
		{FormatNational, "JP", "010442079460123"},
	} {
		if got := (Number{E164: "+442079460123"}).Format(c[0], c[1]); got != c[2] {
			t.Errorf("Format(%q, %q) = %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

var libraryTypes = map[phonenumbers.PhoneNumberType]Type{
	phonenumbers.FIXED_LINE: Ordinary, phonenumbers.MOBILE: Ordinary, phonenumbers.FIXED_LINE_OR_MOBILE: Ordinary,
	phonenumbers.TOLL_FREE: TollFree, phonenumbers.PREMIUM_RATE: PremiumRate, phonenumbers.SHARED_COST: SharedCost,
	phonenumbers.VOIP: VoIP, phonenumbers.PERSONAL_NUMBER: Personal, phonenumbers.PAGER: Pager,
	phonenumbers.UAN: Universal, phonenumbers.VOICEMAIL: Voicemail,
}

// TestAgreesWithLibrary compares the example number of every region and type, and random variations
// of each, in international format, and the examples also in national format.
func TestAgreesWithLibrary(t *testing.T) {
	collection, err := phonenumbers.MetadataCollection()
	if err != nil {
		t.Fatal(err)
	}
	random, valid := rand.New(rand.NewPCG(1, 2)), 0
	compare := func(input, region string) *phonenumbers.PhoneNumber {
		var want Number
		reference, err := phonenumbers.Parse(input, region)
		if err == nil && phonenumbers.IsValidNumber(reference) {
			valid++
			want = Number{
				phonenumbers.Format(reference, phonenumbers.E164), phonenumbers.GetRegionCodeForNumber(reference),
				libraryTypes[phonenumbers.GetNumberType(reference)],
			}
		}
		if got, _ := Parse(input, region); got != want {
			t.Errorf("Parse(%q, %q) = %v, want %v", input, region, got, want)
		}
		return reference
	}
	for _, m := range collection.GetMetadata() {
		for _, d := range []*phonenumbers.PhoneNumberDesc{
			m.GetFixedLine(), m.GetMobile(), m.GetPremiumRate(), m.GetTollFree(), m.GetSharedCost(),
			m.GetVoip(), m.GetPersonalNumber(), m.GetPager(), m.GetUan(), m.GetVoicemail(),
		} {
			for i := 0; i < 20 && d.GetExampleNumber() != ""; i++ {
				national := []byte(d.GetExampleNumber())
				if i > 0 {
					national[random.IntN(4)] = byte('0' + random.IntN(10))
					national = append(national, '7')[:len(national)+[]int{0, 0, 1, -1}[i%4]]
				}
				input := "+" + strconv.Itoa(int(m.GetCountryCode())) + string(national)
				if reference := compare(input, ""); i == 0 && m.GetId() != NonGeographic {
					compare(phonenumbers.Format(reference, phonenumbers.NATIONAL), m.GetId())
				}
			}
		}
	}
	if valid < 5000 {
		t.Errorf("only %d valid numbers were compared", valid)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("+44 (0)20 7946 0123", "US")
	f.Add("０３－１２３４－５６７８", "JP")
	f.Add("011 15-2345-6789", "AR")
	f.Fuzz(func(t *testing.T, input, region string) {
		Normalize(input, region)
		n, err := Parse(input, region)
		if err != nil {
			return
		}
		if n.E164[0] != '+' || strings.Trim(n.E164[1:], "0123456789") != "" || n.Type == "" {
			t.Fatalf("Parse(%q, %q) = %v", input, region, n)
		}
		if _, err := Parse(n.E164, ""); err != nil {
			t.Fatalf("Parse(%q, %q) = %v, which does not parse: %v", input, region, n, err)
		}
	})
}
