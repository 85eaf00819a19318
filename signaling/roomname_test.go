package signaling

import (
	"encoding/json"
	"testing"
)

// Stored settings are compared as text. The expected values are those of version 1.2.0.
func TestRoomSettingsEncodingIsStable(t *testing.T) {
	const all = `"lobby":true,"admitColleagues":true,"encryption":"required","zeroTrust":true,"guarded":true,"space":"s","unlisted":true,"hideHistory":true`
	for body, want := range map[string]string{
		`{"roomName":"a","until":1}`:           `{}`,
		`{"roomName":"a","guarded":false}`:     `{}`,
		`{"roomName":"a",` + all + `}`:         `{` + all + `}`,
		"{\"space\":\"<&>\u2028\u2029\"}":      `{"space":"\u003c\u0026\u003e\u2028\u2029"}`,
		"{\"space\":\"\xff\xe3\x81 \\ud800\"}": "{\"space\":\"\ufffd\ufffd\ufffd \ufffd\"}",
	} {
		var room namedRoom
		if err := json.Unmarshal([]byte(body), &room.request); err != nil {
			t.Fatal(err)
		}
		if got := room.encodeSettings(); got != want {
			t.Errorf("%q: got %q, want %q", body, got, want)
		}
	}
}
