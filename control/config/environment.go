package config

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// variableName returns the environment variable of a key: SOTTO_SERVER_URL for server.url.
func variableName(key string) string {
	return "SOTTO_" + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
}

var (
	// serviceLink matches the variables that Kubernetes derives from a Service. One that is named
	// sotto-media yields SOTTO_MEDIA_PORT=tcp://…, which is not a setting.
	serviceLink = lazyregexp.New(`^\w+_(PORT=(tcp|udp|sctp)://|PORT_\d+_|SERVICE_(HOST|PORT))`)
	// tomlValue matches the start of a TOML array or inline table, but not of [::]:3478.
	tomlValue = lazyregexp.New(`^\s*(\{|\[\s*(["'{\]]|[\d\s,]+\]\s*$))`)
)

// decodeEnvironment applies the variables that name a key, and warns about those that name a
// section but none of its keys.
func (d *decoder) decodeEnvironment(environ []string) {
	variables := map[string]string{}
	for _, pair := range environ {
		if name, value, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "SOTTO_") && !serviceLink().MatchString(pair) {
			variables[name] = value
		}
	}
	keys := map[string]bool{}
	for e := range entries(&d.report.Config) {
		keys[e.key] = true
	}
	for e := range entries(&d.report.Config) {
		name := variableName(e.key)
		t := target{key: e.key, name: name, value: e.value, tag: e.tag}
		text, isSet := variables[name]
		delete(variables, name)
		path := ""
		if isSecret(e.tag) && !keys[e.key+"_file"] {
			path = variables[name+"_FILE"]
			delete(variables, name+"_FILE")
		}
		if path != "" {
			d.decodeFileVariable(t, path, text)
		} else if isSet {
			d.decodeVariable(t, text)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		for s := range sections(Default()) {
			if key, ok := strings.CutPrefix(name, variableName(s.name)+"_"); ok {
				d.report.Warn(Problem{What: name + " is ignored, because it names no key" + suggestion(s.name+"."+strings.ToLower(key))})
			}
		}
	}
}

func (d *decoder) decodeFileVariable(t target, path, direct string) {
	d.variable = t.name + "_FILE"
	if direct != "" {
		d.refuse(0, t.key, t.name+" is also set; remove one")
	} else if err := d.setFromFile(t, path); err != nil {
		d.refuse(0, t.key, err.Error())
	}
	d.report.origins[t.key] = origin{variable: d.variable, secretFile: path}
}

func (d *decoder) decodeVariable(t target, text string) {
	d.variable = t.name
	text = strings.TrimRight(text, "\r\n") // of an environment file, or a secret made with echo
	if earlier, ok := d.report.origins[t.key]; ok && text == "" && !t.value.IsZero() {
		d.report.Warn(Problem{Line: earlier.line, Key: t.key, What: t.name + " is set but empty, and overrides this line"})
	}
	d.report.origins[t.key] = origin{variable: t.name}
	if t.value.Kind() != reflect.Slice || !tomlValue().MatchString(text) {
		if err := setText(t, text); err != nil {
			d.refuse(0, t.key, err.Error())
		}
		return
	}
	document := []byte("value = " + strings.TrimSpace(text))
	var p unstable.Parser
	p.Reset(document)
	var parsed map[string]any
	if toml.Unmarshal(document, &parsed) != nil || len(parsed) != 1 || !p.NextExpression() {
		d.refuse(0, t.key, "not valid TOML: want "+describeType(t))
		return
	}
	d.decodeValue(t, 0, p.Expression().Value())
}
