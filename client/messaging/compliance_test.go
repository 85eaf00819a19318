package messaging

import (
	"encoding/json"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestRecordIsExportedWithItsWhiteboard(t *testing.T) {
	page := wire.Records{Records: []wire.Record{{Space: "s", Sequence: 7, Text: "Plan", Whiteboard: "w"}}}
	got, want := must.Get(json.Marshal(convertRecords("ediscovery", page).Records))(t), must.Get(json.Marshal(page.Records))(t)
	if string(got) != string(want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
