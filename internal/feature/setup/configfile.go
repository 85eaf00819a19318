package setup

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"slices"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/settings"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	packagedHeader = "# Replace <host name> and <email domain>, then run: systemctl enable --now sotto\n"
	header         = "# A key in this file overrides the console. After a change, run `sotto config check` and restart Sotto.\n"
	newConfig      = header + "# `sotto config` prints every key with its default.\n\n[server]\n\n[media]\nmax_participants = 200\n"
)

// configFile is a configuration that is being edited. It keeps the errors of all edits.
type configFile struct {
	*tomledit.Document
	exists bool
	err    error
}

func readConfigFile(name string) (*configFile, error) {
	text, err := os.ReadFile(name)
	f := &configFile{exists: err == nil}
	if errors.Is(err, fs.ErrNotExist) {
		text = []byte(newConfig)
	} else if err != nil {
		return nil, err
	}
	if f.Document, err = tomledit.Parse(bytes.Replace(text, []byte(packagedHeader), []byte(header), 1)); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return f, nil
}

// getString returns "" for a placeholder of the package.
func (f *configFile) getString(key string) string {
	value, _ := f.Get(key).(string)
	if value == "https://<host name>" || value == "<email domain>" {
		return ""
	}
	return value
}

func (f *configFile) setValue(key string, value any) { f.err = errors.Join(f.err, f.Set(key, value)) }

// setText sets a key of any type.
func (f *configFile) setText(key, text string) { f.setValue(key, settings.ParseOverride(key, text)) }

// addItem adds an item to a list, which the file may give as a single value.
func (f *configFile) addItem(key, item string) {
	list, isList := f.Get(key).([]any)
	if single := f.getString(key); !isList && single != "" {
		list = []any{single}
	}
	if !slices.Contains(list, any(item)) {
		f.setValue(key, append(slices.Clone(list), item))
	}
}

// setURL also moves the listeners to the URL's port, unless the operator has chosen others.
func (f *configFile) setURL(u *url.URL) {
	before, port := "443", cmp.Or(u.Port(), "443")
	if earlier, err := url.Parse(f.getString("server.url")); err == nil {
		before = cmp.Or(earlier.Port(), before)
	}
	f.setValue("server.url", u.String())
	for key, prefix := range map[string]string{"server.listen": ":", "media.port": ""} {
		if value := f.Get(key); value == nil || fmt.Sprint(value) == prefix+before {
			f.setText(key, prefix+port)
		}
	}
}

// readReport validates the text with the environment, as if it were the named file.
func (f *configFile) readReport(name string) (*config.Report, error) {
	staged, err := os.CreateTemp("", "sotto-setup-")
	if err != nil {
		return nil, err
	}
	defer os.Remove(staged.Name())
	_, err = staged.Write(f.Bytes())
	if err := errors.Join(f.err, err, staged.Close()); err != nil {
		return nil, err
	}
	report, err := config.Read(staged.Name(), systemd.AddEnvironment(name, os.Environ()))
	if err != nil {
		return nil, err
	}
	report.File = name
	for i := range report.Problems {
		report.Problems[i].Line = 0 // the operator cannot see this text
	}
	return report, report.Err()
}
