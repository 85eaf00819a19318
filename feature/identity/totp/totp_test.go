package totp

import (
	"testing"
	"time"
)

var rfcKey = Key("12345678901234567890")

// The SHA-1 vectors of RFC 6238 Appendix B have eight digits, of which a code is the last six.
func TestRFC6238Vectors(t *testing.T) {
	for seconds, want := range map[int64]string{
		59: "94287082", 1111111109: "07081804", 1111111111: "14050471",
		1234567890: "89005924", 2000000000: "69279037", 20000000000: "65353130",
	} {
		if got := rfcKey.Code(time.Unix(seconds, 0)); got != want[2:] {
			t.Errorf("at %d: %s, want %s", seconds, got, want[2:])
		}
	}
}

func TestVerifyWindow(t *testing.T) {
	issued := time.Unix(1111111111, 0)
	for steps, want := range map[time.Duration]bool{-2: false, -1: true, 0: true, 1: true, 2: false} {
		step, ok := rfcKey.Verify("050471", issued.Add(steps*30*time.Second))
		if ok != want || ok && step != 0x23523ED {
			t.Errorf("%d steps later: step %#x, %t", steps, step, ok)
		}
	}
	for _, code := range []string{"", "50471", "14050471"} {
		if _, ok := rfcKey.Verify(code, issued); ok {
			t.Errorf("accepted %q", code)
		}
	}
}

func TestURI(t *testing.T) {
	const want = "otpauth://totp/A%20%26%20B:x%2By%40example.org?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=A%20%26%20B"
	if got := rfcKey.URI("A & B", "x+y@example.org"); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestParseKey(t *testing.T) {
	for _, text := range []string{rfcKey.Base32(), "\ufeffgezd gnbv gy3t qojq gezd gnbv gy3t qojq\r\n"} {
		if key, err := ParseKey(text); err != nil || string(key) != string(rfcKey) {
			t.Errorf("%q: %q, %v", text, key, err)
		}
	}
	for _, text := range []string{"", "\n", "otpauth://totp/x", "123456"} {
		if _, err := ParseKey(text); err == nil {
			t.Errorf("accepted %q", text)
		}
	}
}
