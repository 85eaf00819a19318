package strictapi

import (
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"io"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// CheckFields refuses a JSON body that has, at any depth, a repeated field or one that its type lacks.
// Names are case-sensitive. Errors of syntax and of types are left to the decoder.
func CheckFields(body []byte, t reflect.Type) *Refusal {
	if refusal := CheckRepetition(body); refusal != nil {
		return refusal
	}
	var value any
	_ = json.Unmarshal(body, &value) // after a number that is out of range, the rest is still decoded
	return checkValue(value, t, "")
}

// CheckRepetition refuses a JSON body in which an object has the same name twice (RFC 8259 §4).
func CheckRepetition(body []byte) *Refusal {
	err := jsontext.NewEncoder(io.Discard, jsontext.AllowInvalidUTF8(true)).WriteValue(body)
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok && errors.Is(err, jsontext.ErrDuplicateName) {
		return refuse(&fields, "the field "+quoteName(strings.Join(slices.Collect(syntax.JSONPointer.Tokens()), "."))+" is repeated", repetitionRemedy)
	}
	return nil
}

const repetitionRemedy = "send each field once"

// IsRepetition reports whether a message is the text of a refusal by [CheckRepetition].
func IsRepetition(message string) bool { return strings.HasSuffix(message, "; "+repetitionRemedy) }

// RefuseFields returns the refusal of unknown fields that a validator has found. path locates their
// object in the body, as in "members[0].roles", and known lists the fields that it may have.
func RefuseFields(path string, unknown, known []string) *Refusal {
	return refuseUnknown(&fields, "field", path, unknown, known)
}

func checkValue(value any, t reflect.Type, path string) *Refusal {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch value := value.(type) {
	case []any:
		if t.Kind() != reflect.Slice && t.Kind() != reflect.Array {
			return nil
		}
		for i, item := range value {
			if refusal := checkValue(item, t.Elem(), path+"["+strconv.Itoa(i)+"]"); refusal != nil {
				return refusal
			}
		}
	case map[string]any:
		return checkObject(value, t, path)
	}
	return nil
}

func checkObject(object map[string]any, t reflect.Type, path string) *Refusal {
	names := slices.Sorted(maps.Keys(object))
	var findType func(name string) reflect.Type
	switch t.Kind() {
	case reflect.Map:
		findType = func(string) reflect.Type { return t.Elem() }
	case reflect.Struct:
		known := map[string]reflect.Type{}
		collectFields(t, known)
		if unknown := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return known[name] != nil }); len(unknown) > 0 {
			return RefuseFields(path, unknown, slices.Sorted(maps.Keys(known)))
		}
		findType = func(name string) reflect.Type { return known[name] }
	default:
		return nil
	}
	for _, name := range names {
		if refusal := checkValue(object[name], findType(name), joinPath(path, name)); refusal != nil {
			return refusal
		}
	}
	return nil
}

// collectFields adds the JSON names of a struct, and those of the structs that it embeds.
func collectFields(t reflect.Type, known map[string]reflect.Type) {
	for field := range t.Fields() {
		tag := field.Tag.Get("json")
		switch name, _, _ := strings.Cut(tag, ","); {
		case tag == "-":
		case field.Anonymous && name == "" && field.Type.Kind() == reflect.Struct:
			collectFields(field.Type, known)
		case field.IsExported():
			known[cmp.Or(name, field.Name)] = field.Type
		}
	}
}
