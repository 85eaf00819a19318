package envelope

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
)

// decodePlaintext decodes what members write as the web client does: names are case-sensitive, the
// last of two equal names counts, and a malformed member other than the text is ignored. Otherwise a
// sender could show browsers a text that search, DLP and eDiscovery do not see.
func decodePlaintext(plaintext []byte, content any) error {
	switch content.(type) {
	case *Message, *Title, *Reactions:
	default:
		return json.Unmarshal(plaintext, content)
	}
	var value any
	err := json.Unmarshal(plaintext, &value)
	if _, overflow := errors.AsType[*json.UnmarshalTypeError](err); err != nil && !overflow { // only the number is lost
		return err
	}
	members, isObject := value.(map[string]any)
	text, hasText := members["text"]
	if _, isString := text.(string); !isObject || hasText && !isString {
		return errors.New("want an object whose text is a string")
	}
	assignValue(reflect.ValueOf(content).Elem(), members)
	return nil
}

// assignValue copies a decoded JSON value, and skips the parts that do not fit the target's type.
func assignValue(target reflect.Value, value any) {
	members, isObject := value.(map[string]any)
	items, isArray := value.([]any)
	switch kind := target.Kind(); {
	case kind == reflect.Pointer && isObject:
		target.Set(reflect.New(target.Type().Elem()))
		assignValue(target.Elem(), value)
	case kind == reflect.Struct && isObject:
		for _, field := range reflect.VisibleFields(target.Type()) {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if member, ok := members[name]; ok && name != "" && name != "-" {
				assignValue(target.FieldByIndex(field.Index), member)
			}
		}
	case kind == reflect.Slice && isArray:
		target.Set(reflect.MakeSlice(target.Type(), len(items), len(items)))
		for i, item := range items {
			assignValue(target.Index(i), item)
		}
	case kind != reflect.Pointer:
		encoded, _ := json.Marshal(value) // it has been decoded from JSON
		_ = json.Unmarshal(encoded, target.Addr().Interface())
	}
}
