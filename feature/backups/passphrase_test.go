package backups

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func writeTemporary(t *testing.T, content string) string {
	name := filepath.Join(t.TempDir(), "secret")
	must.Succeed(t, os.WriteFile(name, []byte(content), 0o600))
	return name
}

// saveInEveryForm returns the files that editors make of an ASCII text.
func saveInEveryForm(text string) (files []string) {
	for _, ending := range []string{"", "\n", "\r\n"} {
		spaced := strings.Join(strings.Split(text+ending, ""), "\x00")
		files = append(files, text+ending, "\ufeff"+text+ending, "\xff\xfe"+spaced+"\x00", "\xfe\xff\x00"+spaced)
	}
	return files
}

func TestBackupsOfUndecodedPassphrasesOpen(t *testing.T) {
	for _, files := range [][]string{saveInEveryForm("short one"), {"\x9c\x00\xff binary key\n\x01"}, {"n\x00o\x00 \x00m\x00a\x00r\x00k\x00"}} {
		for _, saved := range files {
			line, _, _ := strings.Cut(saved, "\n") // as version 1.2.0 read it
			recipient := must.Get(age.NewScryptRecipient(strings.TrimRight(line, "\r")))(t)
			recipient.SetWorkFactor(1)
			var backup bytes.Buffer
			must.Succeed(t, must.Get(age.Encrypt(&backup, recipient))(t).Close())
			for _, file := range []string{saved, files[0], files[len(files)-1], "another passphrase"} {
				identities := must.Get(Secret{PassphraseFile: writeTemporary(t, file)}.identities())(t)
				if _, err := age.Decrypt(bytes.NewReader(backup.Bytes()), identities...); (err == nil) == (file == "another passphrase") {
					t.Errorf("made with %q, opened with %q: %v", saved, file, err)
				}
			}
		}
	}
}

func TestANewBackupRefusesAPassphraseInAnotherEncoding(t *testing.T) {
	const shiftJIS = "\x8d\x87\x8c\xbe\x97\x74 correct horse\r\n"
	if _, err := (Secret{PassphraseFile: writeTemporary(t, shiftJIS)}).recipients(); err == nil || !strings.Contains(err.Error(), "save the file as UTF-8") {
		t.Errorf("got %v", err)
	}
}

func TestSecretFilesInEveryForm(t *testing.T) {
	const passphrase = "correct horse battery"
	for _, saved := range saveInEveryForm(passphrase) {
		recipient := must.Get(Secret{PassphraseFile: writeTemporary(t, saved)}.recipients())(t)[0].(*age.ScryptRecipient)
		recipient.SetWorkFactor(1)
		var backup bytes.Buffer
		must.Succeed(t, must.Get(age.Encrypt(&backup, recipient))(t).Close())
		if _, err := age.Decrypt(&backup, must.Get(age.NewScryptIdentity(passphrase))(t)); err != nil {
			t.Errorf("age cannot open a backup that was made with %q: %v", saved, err)
		}
		if got, err := (Schedule{Credentials: writeTemporary(t, saved)}).readCredentials(); got != passphrase {
			t.Errorf("the credentials %q are read as %q, %v", saved, got, err)
		}
	}
	for _, saved := range saveInEveryForm(must.Get(age.GenerateX25519Identity())(t).String()) {
		must.Get(Secret{KeyFile: writeTemporary(t, saved)}.identities())(t)
	}
}
