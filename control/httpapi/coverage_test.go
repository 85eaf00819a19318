package httpapi

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// unversioned lists the PUT and PATCH operations without If-Match, by the reason why they need none.
var unversioned = map[string]string{
	"It turns one state on, and carries nothing that was read.": `start-recording start-stream start-drain start-turn-drain archive-space
		appoint-moderator add-group-member add-open-space pin-message add-favorite hide-space confirm-wipe enroll-device`,
	"It sets only what the caller has chosen, and keeps the rest.": `set-encryption change-bot change-integration put-sip-block
		change-members change-call change-phone-call configure-space mark-thread follow-group set-space-retention set-title set-agenda`,
	"It sets a value that belongs to the caller alone.": `rename-me set-my-photo set-device-nickname set-status set-reactions edit-message
		connect-calendar subscribe-push set-xmpp-contact`,
	"It sets a secret, which cannot be read.":   `change-password set-password set-pin`,
	"It carries the epoch in which it applies.": `copy-roles`,
	"It uploads a file or a part of one.":       `start-upload put-chunk put-user-import-chunk`,
	"It creates, and refuses to replace.":       `place-hold link-user`,
}

func TestEveryReplacementSupportsIfMatch(t *testing.T) {
	type parameter struct{ Name string }
	listed := map[string]bool{}
	for _, operations := range unversioned {
		for id := range strings.FieldsSeq(operations) {
			listed[id] = true
		}
	}
	files, _ := filepath.Glob("../../docs/*-openapi.json") // the pattern is valid
	for _, file := range files {
		var api struct {
			Paths map[string]map[string]struct {
				OperationID string
				Parameters  []parameter
			}
		}
		text, err := os.ReadFile(file)
		if err == nil {
			err = json.Unmarshal(text, &api)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, methods := range api.Paths {
			for method, op := range methods {
				if method != "put" && method != "patch" {
					continue
				}
				if slices.Contains(op.Parameters, parameter{"If-Match"}) == listed[op.OperationID] {
					t.Errorf("%s must either embed httpapi.Precondition or be listed in unversioned", op.OperationID)
				}
				delete(listed, op.OperationID)
			}
		}
	}
	for id := range listed {
		t.Errorf("%s is listed in unversioned, but no API has it", id)
	}
}
