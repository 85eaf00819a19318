package config

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/sotto-edge/sotto/internal/format/textfile"
)

// describeType says how a value of the key is written.
func describeType(t target) string {
	switch t.value.Kind() {
	case reflect.String:
		return "a string in quotes"
	case reflect.Bool:
		return "true or false"
	case reflect.Int:
		return findUnit(t.key).form
	case reflect.Float64:
		return "a number"
	case reflect.Struct:
		return "a section with keys below it"
	}
	if isTableList(t.value.Type()) {
		return "a list of tables, as [[" + t.key + "]] sections or [{ key = value }]"
	}
	return `a list, such as ["a", "b"]`
}

// setScalar stores a TOML value of the given kind, whose text has no quotes.
func setScalar(t target, kind unstable.Kind, text string) error {
	switch want := t.value.Kind(); {
	case want == reflect.String && (kind == unstable.String || kind == unstable.Integer):
		t.value.SetString(text)
		return nil
	case want == reflect.Bool && kind == unstable.Bool:
		return setText(t, text)
	case want == reflect.Bool && (kind == unstable.String || kind == unstable.Integer):
		if value, ok := parseBool(text); ok {
			return fmt.Errorf("want true or false, without quotes: %s = %t", t.name, value)
		}
	case want == reflect.Int && kind == unstable.Integer:
		n, err := strconv.ParseInt(text, 0, strconv.IntSize)
		if err != nil {
			return fmt.Errorf("%s is out of range", text)
		}
		t.value.SetInt(n)
		return nil
	case want == reflect.Int && kind == unstable.Float:
		if f, err := strconv.ParseFloat(strings.ReplaceAll(text, "_", ""), 64); err == nil && f == math.Trunc(f) && math.Abs(f) < 1<<53 {
			return setText(t, strconv.FormatInt(int64(f), 10))
		}
	case want == reflect.Int && kind == unstable.String:
		if n, err := strconv.Atoi(text); err == nil && findUnit(t.key).parse == nil {
			return fmt.Errorf("want a number without quotes: %s = %d", t.name, n)
		}
		return setText(t, text)
	case want == reflect.Float64 && (kind == unstable.Float || kind == unstable.Integer):
		return setText(t, strings.ReplaceAll(text, "_", ""))
	}
	return errors.New("want " + describeType(t))
}

// setText stores a value that has no TOML type, such as that of an environment variable. The items
// of a list are separated by commas or line feeds.
func setText(t target, text string) error {
	switch t.value.Kind() {
	case reflect.String:
		t.value.SetString(text)
		return nil
	case reflect.Bool:
		if value, ok := parseBool(text); ok {
			t.value.SetBool(value)
			return nil
		}
	case reflect.Int:
		n, err := findUnit(t.key).parseAmount(text)
		if err == nil {
			t.value.SetInt(int64(n))
		}
		return err
	case reflect.Float64:
		if f, err := strconv.ParseFloat(strings.TrimSpace(text), 64); err == nil && !math.IsNaN(f) && !math.IsInf(f, 0) {
			t.value.SetFloat(f)
			return nil
		}
	case reflect.Slice:
		if isSecret(t.tag) && strings.Contains(text, ",") {
			return errors.New(`a comma may separate items or be part of a secret: write the list as ["a", "b"]`)
		}
		if !isTableList(t.value.Type()) || text == "" {
			return setLines(t, strings.ReplaceAll(text, ",", "\n"))
		}
	}
	return errors.New("want " + describeType(t))
}

// setLines stores the lines of text that are not empty as a list.
func setLines(t target, text string) error {
	list, item := reflect.MakeSlice(t.value.Type(), 0, 0), t
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		item.value = reflect.New(list.Type().Elem()).Elem()
		if err := setText(item, line); err != nil {
			return err
		}
		list = reflect.Append(list, item.value)
	}
	t.value.Set(list)
	return nil
}

// setFromFile stores the secret in a file; a list has one item on each line. An empty path changes
// nothing.
func (d *decoder) setFromFile(t target, path string) error {
	if path == "" {
		return nil
	}
	text, err := d.readSecret(path)
	if err != nil {
		return err
	}
	if t.value.Kind() == reflect.Slice {
		return setLines(t, text)
	}
	return setText(t, text)
}

func (d *decoder) readSecret(path string) (string, error) {
	if content, ok := d.staged[filepath.Clean(path)]; ok {
		return decodeSecret(path, content)
	}
	return ReadSecret(path)
}

// ReadSecret returns the text of a secret file as UTF-8, without the white space around it. An
// empty file is an error, because a secret that failed to mount must not select a default.
func ReadSecret(path string) (string, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	content, err := readLimited(path)
	if err != nil {
		return "", err
	}
	return decodeSecret(path, content)
}

func decodeSecret(path string, content []byte) (string, error) {
	text, err := textfile.DecodeSecret(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	if text = strings.TrimSpace(text); text == "" {
		return "", fmt.Errorf("%s is empty", path)
	}
	return text, nil
}

func parseBool(text string) (value, ok bool) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "yes", "on", "1":
		return true, true
	case "false", "no", "off", "0":
		return false, true
	}
	return false, false
}
