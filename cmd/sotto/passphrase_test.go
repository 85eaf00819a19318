package main

import (
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Version 1.2.0 made this backup with a passphrase file that had a byte order mark.
func TestReleasedBackupOpensWithTheRetypedPassphrase(t *testing.T) {
	suite.SkipIfShort(t)
	for _, saved := range []string{"\ufeffcorrect horse 合言葉\r\n", "correct horse 合言葉"} {
		code, out, errs := shell(t, "restore", "--verify", "--data", t.TempDir(), "--from", "testdata/marked-passphrase.age", "--passphrase-file", write(t, "passphrase", saved))
		if code != 0 {
			t.Errorf("%q: exit status %d\n%s%s", saved, code, out, errs)
		}
	}
}
