package config

import (
	"strings"
	"testing"
)

func TestConnectorIsOnUnlessTurnedOff(t *testing.T) {
	const enabled = "[recording]\nenabled = true\n"
	for document, want := range map[string]bool{
		"":                                 false,
		enabled:                            true,
		enabled + "connector = false\n":    false,
		enabled + "[kms]\ndomain = \"\"\n": false,
		enabled + "[kms]\nsocket = \"/run/kms.sock\"\n":  false, // the child could not trust that KMS
		enabled + "connector_socket = \"/run/r.sock\"\n": true,
	} {
		if c, err := Load("test", []byte(document)); err != nil || c.Recording.Connector != want {
			t.Errorf("%q: connector = %v, %v", document, c.Recording.Connector, err)
		}
	}
	if r := newReport("test", []byte(enabled), []string{"SOTTO_RECORDING_CONNECTOR=false"}); r.Config.Recording.Connector {
		t.Error("the environment did not turn the connector off")
	}
	before, after, _ := strings.Cut(Document(Default()), "[recording]\n")
	edited := before + "[recording]\n" + strings.Replace(after, "enabled = false", "enabled = true", 1)
	if c, err := Load("test", []byte(edited)); err != nil || !c.Recording.Connector {
		t.Errorf("the annotated file with recording enabled has no connector; error %v", err)
	}
}
