package config

import (
	"iter"
	"reflect"
	"slices"
)

// Fields have these tags:
//
//	toml:"name"    the key; an integer key accepts the units that its name implies (see findUnit)
//	doc:"text"     its description
//	secret:"true"  the value is never printed, and can be read from a file named by name_file
//	file:"read"    the value is the path of a file that the server must be able to read
//	reload:"true"  SIGHUP applies the key, although its table is static
//	console:"true" the console can store the key, so a hostile appliance chooses its value (see WithStored)
//	console:"live" the same, for a key that the server reads at each use

// section is a table of the document.
type section struct {
	name, doc string
	live      bool
	value     reflect.Value
}

// entry is a key of the document.
type entry struct {
	key   string // with its section: server.listen
	doc   string
	tag   reflect.StructTag
	value reflect.Value
}

func isSecret(tag reflect.StructTag) bool { return tag.Get("secret") == "true" }

// listFields returns the keys of a table. Those of an embedded struct belong to the same table.
func listFields(table reflect.Type) []reflect.StructField {
	return slices.DeleteFunc(reflect.VisibleFields(table), func(f reflect.StructField) bool {
		return f.Anonymous && f.Tag.Get("toml") == "" || !f.IsExported()
	})
}

// sections yields the tables of a Config, or of one of its two parts, in their order. The values
// can be set if the argument is a pointer.
func sections(of any) iter.Seq[section] {
	return func(yield func(section) bool) {
		v := reflect.Indirect(reflect.ValueOf(of))
		for _, f := range listFields(v.Type()) {
			_, live := reflect.TypeFor[Live]().FieldByName(f.Name)
			if !yield(section{name: f.Tag.Get("toml"), doc: f.Tag.Get("doc"), live: live, value: v.FieldByIndex(f.Index)}) {
				return
			}
		}
	}
}

func (s section) entries() iter.Seq[entry] {
	return func(yield func(entry) bool) {
		for _, f := range listFields(s.value.Type()) {
			if !yield(entry{key: s.name + "." + f.Tag.Get("toml"), doc: f.Tag.Get("doc"), tag: f.Tag, value: s.value.FieldByIndex(f.Index)}) {
				return
			}
		}
	}
}

func entries(of any) iter.Seq[entry] {
	return func(yield func(entry) bool) {
		for s := range sections(of) {
			for e := range s.entries() {
				if !yield(e) {
					return
				}
			}
		}
	}
}

// visitStrings calls visit for every string in a value, with the tag of its field.
func visitStrings(v reflect.Value, tag reflect.StructTag, visit func(reflect.Value, reflect.StructTag)) {
	switch v.Kind() {
	case reflect.String:
		visit(v, tag)
	case reflect.Slice:
		for i := range v.Len() {
			visitStrings(v.Index(i), tag, visit)
		}
	case reflect.Struct:
		for _, f := range listFields(v.Type()) {
			visitStrings(v.FieldByIndex(f.Index), f.Tag, visit)
		}
	}
}

// IsReloaded reports whether SIGHUP applies a key.
func IsReloaded(key string) bool {
	for s := range sections(Config{}) {
		for e := range s.entries() {
			if e.key == key || isSecret(e.tag) && e.key+"_file" == key {
				return s.live || e.tag.Get("reload") == "true"
			}
		}
	}
	return false
}

// WithReloaded returns the settings that are in effect after a reload. Realms are matched by name, and
// keep what selects them.
func (s Static) WithReloaded(next Static) Static {
	wanted := map[string]reflect.Value{}
	for e := range entries(next) {
		wanted[e.key] = e.value
	}
	for e := range entries(&s) {
		if e.tag.Get("reload") == "true" {
			e.value.Set(wanted[e.key])
		}
	}
	s.TURN.Realms = slices.Clone(s.TURN.Realms)
	for i, running := range s.TURN.Realms {
		if j := slices.IndexFunc(next.TURN.Realms, func(r Realm) bool { return r.Name == running.Name }); j >= 0 {
			s.TURN.Realms[i] = next.TURN.Realms[j]
			s.TURN.Realms[i].Serves = running.Serves
		}
	}
	return s
}
